using System.Runtime.InteropServices;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Shell;

/// <summary>
/// Checks, on Unix, whether a standard stream was open when the process started, whether a write to it would block, and who has its terminal.
/// </summary>
internal static class StandardStreams
{
    public const int Input = 0;
    public const int Output = 1;
    public const int Error = 2;

    /// <summary>The <see cref="Exception.HResult"/> of a write to a pipe without a reader: EPIPE, on Linux and macOS alike.</summary>
    public const int BrokenPipe = 32;

    private const int GetFlags = 1;         // F_GETFD, on Linux and macOS alike
    private const int ClosedOnExec = 1;     // FD_CLOEXEC
    private const short Writable = 4;       // POLLOUT

    /// <summary>False if the descriptor was closed at startup. The runtime has then reused its number, so it must not be written to.</summary>
    /// <remarks>An inherited descriptor never has the close-on-exec flag, while descriptors that the runtime opens always do.</remarks>
    public static bool IsInherited(int stream) =>
        OperatingSystem.IsWindows() || (Fcntl(stream, GetFlags) is >= 0 and var flags && (flags & ClosedOnExec) == 0);

    /// <summary>Whether a pipe or socket accepts 4 KiB without blocking. Always false outside Linux, where the guarantee is weaker.</summary>
    public static bool HasRoom(int stream)
    {
        var pollFd = new PollFd { File = stream, Events = Writable };
        return Platform.UsesLinuxFeatures && Poll(ref pollFd, 1, 0) == 1 && pollFd.ReturnedEvents == Writable;
    }

    /// <summary>Whether this process leads the foreground job of the terminal on standard input. Always true on Windows, which has no jobs.</summary>
    /// <remarks>An interactive shell makes each typed command such a job. The commands of a script stay in the script's job.</remarks>
    public static bool LeadsForegroundJob() => OperatingSystem.IsWindows() || GetForegroundGroup(Input) == Environment.ProcessId;

    [DllImport("libc", EntryPoint = "tcgetpgrp")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetForegroundGroup(int terminal);

    [DllImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Poll(ref PollFd pollFd, nuint count, int milliseconds);

    [DllImport("libc", EntryPoint = "fcntl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Fcntl(int file, int command);

    // struct pollfd
    [StructLayout(LayoutKind.Sequential)]
    private struct PollFd
    {
        public int File;
        public short Events;
        public short ReturnedEvents;
    }
}
