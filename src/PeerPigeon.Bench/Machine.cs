using System.Runtime.InteropServices;
using PeerPigeon.Cli.Output;

namespace PeerPigeon.Bench;

/// <summary>What figures depend on.</summary>
internal static class Machine
{
    public static string Describe() =>
        $"{Counted.Of(Environment.ProcessorCount, "core")}, {RuntimeInformation.OSDescription}, {RuntimeInformation.ProcessArchitecture}, {RuntimeInformation.FrameworkDescription}";

    /// <summary>Mean of runnable threads in the last minute; null on Windows, which has no such figure.</summary>
    public static double? Load() => !OperatingSystem.IsWindows() && GetLoadAverage(out double load, 1) == 1 ? Math.Round(load, 2) : null;

    [DllImport("libc", EntryPoint = "getloadavg")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLoadAverage(out double load, int count);
}
