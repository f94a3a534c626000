using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>Recognizes that the process has reached its limit of open files. Windows has none.</summary>
internal static class FileDescriptors
{
    public const string Shortage = "the process has reached its limit of open files";
    public const string Remedy = "raise it with ulimit -n, or LimitNOFILE= in the service, or run fewer meshes in the process";

    private const int TooManyInSystem = 23, TooManyInProcess = 24;      // ENFILE and EMFILE, on Linux and macOS alike

    // A database that fails to open has already closed its file, its log and its directory.
    private const int DatabaseFiles = 4;

    public static bool IsShortage(Exception error) =>
        !OperatingSystem.IsWindows() && error is IOException { HResult: TooManyInSystem or TooManyInProcess };

    /// <summary>Tests whether files can be opened now, because SQLite does not say why it could not open one.</summary>
    public static bool AreExhausted() => !AreFree(DatabaseFiles, below: int.MaxValue);

    /// <summary>Whether this many descriptors below a number are free. The kernel always assigns the lowest one.</summary>
    public static bool AreFree(int count, int below)
    {
        if (OperatingSystem.IsWindows())
            return true;
        List<SafeFileHandle> opened = [];
        try
        {
            while (opened.Count < count)
            {
                opened.Add(File.OpenHandle("/dev/null", share: FileShare.ReadWrite));
                if (opened[^1].DangerousGetHandle() >= below)
                    return false;
            }

            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return !IsShortage(error);
        }
        finally
        {
            opened.ForEach(handle => handle.Dispose());
        }
    }
}
