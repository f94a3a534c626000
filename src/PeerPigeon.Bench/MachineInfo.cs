using System.Runtime.InteropServices;
using PeerPigeon.Cli.Output;

namespace PeerPigeon.Bench;

/// <summary>Describes the hardware, the runtime and the system load, for the benchmark report.</summary>
internal static class MachineInfo
{
    public static string Describe() =>
        $"{Counted.Of(Environment.ProcessorCount, "core")}, {RuntimeInformation.OSDescription}, {RuntimeInformation.ProcessArchitecture}, {RuntimeInformation.FrameworkDescription}";

    /// <summary>The one-minute load average; null on Windows, which has none.</summary>
    public static double? Load() => !OperatingSystem.IsWindows() && GetLoadAverage(out double load, 1) == 1 ? Math.Round(load, 2) : null;

    [DllImport("libc", EntryPoint = "getloadavg")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLoadAverage(out double load, int count);
}
