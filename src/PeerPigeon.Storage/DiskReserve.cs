namespace PeerPigeon.Storage;

/// <summary>A file that holds space on the disk, and gives it up when a deletion cannot be written otherwise.</summary>
/// <param name="path">Its path.</param>
internal sealed class DiskReserve(string path)
{
    public const int Bytes = 1 << 20;

    private bool _isHeld;

    /// <summary>Takes the space if it is there.</summary>
    public void Hold()
    {
        if (_isHeld)
            return;
        try
        {
            if (new FileInfo(path) is not { Exists: true, Length: Bytes })
            {
                var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
                if (!OperatingSystem.IsWindows())
                    options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
                using FileStream file = new(path, options);
                file.Write(System.Security.Cryptography.RandomNumberGenerator.GetBytes(Bytes));      // a compressing file system would store no zeros
            }

            _isHeld = true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Release();      // a part of it must not take the last space
        }
    }

    public void Release()
    {
        _isHeld = false;
        try
        {
            File.Delete(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The commit that needed the space reports its own error.
        }
    }
}
