using System.Runtime.InteropServices;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Shell;

/// <summary>
/// Whether whoever started this process gave it standard streams: a shell closes one with <c>&gt;&amp;-</c>, and some supervisors all of them.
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

    /// <summary>
    /// False where the number was free at the start. By now it is a file or a pipe of the runtime's own, and nobody may write there.
    /// </summary>
    /// <remarks>What a process inherits is never marked to be closed on exec, or it would have been; what the runtime opens is.</remarks>
    public static bool IsGiven(int stream) =>
        OperatingSystem.IsWindows() || (Control(stream, GetFlags) is >= 0 and var flags && (flags & ClosedOnExec) == 0);

    /// <summary>Whether a pipe or socket takes 4 KiB at once. Other systems than Linux promise less, and get false.</summary>
    public static bool HasRoom(int stream)
    {
        var question = new Question { File = stream, Wanted = Writable };
        return Platform.UsesLinuxFeatures && Poll(ref question, 1, 0) == 1 && question.Got == Writable;
    }

    [DllImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Poll(ref Question question, nuint count, int milliseconds);

    [DllImport("libc", EntryPoint = "fcntl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Control(int file, int command);

    // struct pollfd
    [StructLayout(LayoutKind.Sequential)]
    private struct Question
    {
        public int File;
        public short Wanted;
        public short Got;
    }
}
