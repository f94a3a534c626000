using System.Runtime.InteropServices;

namespace PeerPigeon.Transport;

/// <summary>How many files and sockets this process may have open (<c>ulimit -n</c>).</summary>
internal static class OpenFileLimit
{
    /// <summary>The limit; null if there is none, as on Windows.</summary>
    public static int? OfProcess => Read();

    private static int? Read()
    {
        // RLIMIT_NOFILE
        int? resource = OperatingSystem.IsLinux() ? 7 : OperatingSystem.IsMacOS() ? 8 : null;

        // struct rlimit: the soft limit, then the hard one. It has room for 64-bit fields, which musl uses on 32-bit systems too.
        var limits = new nuint[4];
        return resource is { } files && GetLimit(files, limits) == 0 && limits[0] <= int.MaxValue ? (int)limits[0] : null;
    }

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLimit(int resource, [Out] nuint[] limits);
}
