using System.Text;

namespace PeerPigeon.Lab.Report;

/// <summary>A log file of bounded size. A failed write closes it, and is reported once. The caller synchronizes access.</summary>
internal sealed class RotatingLog : IDisposable
{
    /// <summary>The size at which a log replaces its predecessor, <c>NAME.log.1</c>, and starts again.</summary>
    public const long MaxBytes = 8 << 20;

    private readonly string _path;
    private FileStream? _file;
    private bool _isClosed;

    /// <summary>Creates the file, or appends to it.</summary>
    public RotatingLog(string path)
    {
        _path = path;
        Append([]);
    }

    public void WriteLine(string text) => Append(Encoding.UTF8.GetBytes($"{text}\n"));

    public void Dispose()
    {
        _isClosed = true;
        _file?.Dispose();
    }

    private void Append(byte[] bytes)
    {
        if (_isClosed)
            return;
        try
        {
            if (_file?.Position >= MaxBytes)
            {
                _file.Dispose();
                _file = null;
                File.Move(_path, $"{_path}.1", overwrite: true);
            }

            _file ??= new(_path, FileMode.Append, FileAccess.Write, FileShare.Read, bufferSize: 0);
            _file.Write(bytes);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // The pipe must still be read, or the program would block.
            Dispose();
            Console.Error.WriteLine(Printable.Of($"pigeon lab: the rest of {_path} is not saved: {refused.Message}"));
        }
    }
}
