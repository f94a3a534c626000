using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace PeerPigeon.Simulation.Tests;

/// <summary>
/// Lowers the priority of this process. Simulations do not depend on real time, unlike the process and browser tests that run in parallel.
/// </summary>
internal static class ProcessPriority
{
    private const int OfThread = 0;
    private const int Nice = 10;

    [ModuleInitializer]
    public static void Lower()
    {
        if (!OperatingSystem.IsLinux())
            return;
        // Priority is per thread, and new threads inherit it from their creator.
        foreach (string thread in Directory.EnumerateDirectories("/proc/self/task"))
            _ = SetPriority(OfThread, uint.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture), Nice);
    }

    [DllImport("libc", EntryPoint = "setpriority")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetPriority(int which, uint who, int priority);
}
