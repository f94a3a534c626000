using Microsoft.Win32.SafeHandles;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>A second handle of an open database. It notices when the file is deleted or replaced, and can still read it for a backup.</summary>
/// <remarks>
/// Unix lets SQLite keep writing to such a file, but the next start would not find those commits. Windows refuses the deletion. On Unix, closing any
/// handle of a file releases the process's locks on it, so dispose this after the connection.
/// </remarks>
internal sealed class OpenFileWatch : IDisposable
{
    private readonly string _file;
    private readonly bool _watchesFile, _watchesLog;
    private SafeFileHandle? _reader;

    public OpenFileWatch(string file)
    {
        _file = file;
        if (OperatingSystem.IsWindows())
            return;
        try
        {
            // A symbolic link has its own time and log, so only what holds now is checked later.
            _watchesFile = IsFileInPlace();
            _watchesLog = Exists(LogFile.PathOf(file));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The database works without the checks, and a snapshot reports the error.
        }
    }

    /// <exception cref="IOException">The file cannot be opened for reading.</exception>
    public SafeFileHandle Reader => _reader ??= PrivateFiles.OpenUnlocked(_file);

    /// <exception cref="IOException">The file or its log is gone. The message has the remedy.</exception>
    public void RequireInPlace()
    {
        Diagnosis? fault = null;
        try
        {
            if (_watchesFile && !IsFileInPlace())
                fault = new("it was deleted or replaced while in use", "back up this peer before it stops, and then restore that backup");
            else if (_watchesLog && !Exists(LogFile.PathOf(_file)))
                fault = new("its log was deleted while in use", "stop this peer normally, which saves the log, and start it again");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A directory that cannot be searched says nothing about its files.
        }

        if (fault is not null)
            throw SqliteFaults.Failure(fault);
    }

    public void Dispose() => _reader?.Dispose();

    // Unlike File.Exists, this throws for every error except a missing file.
    private static bool Exists(string path) => File.GetLastWriteTimeUtc(path) != DateTime.FromFileTimeUtc(0);

    // .NET does not expose inodes, but one file has one modification time. A network file system or touch may change it between two reads.
    private bool IsFileInPlace()
    {
        DateTime before = File.GetLastWriteTimeUtc(Reader), atPath = File.GetLastWriteTimeUtc(_file);
        return atPath == before || File.GetLastWriteTimeUtc(Reader) != before;
    }
}
