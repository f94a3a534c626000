namespace PeerPigeon.Storage;

/// <summary>A file that reserves disk space, and releases it in pieces so that deletions can still be written on a full disk.</summary>
/// <param name="path">Its path.</param>
internal sealed class DiskReserve(string path)
{
    // Twice the write-ahead log: once that has been merged into the database, further deletions reuse it.
    private const int Bytes = 8 << 20, PieceBytes = 1 << 20;

    private bool _isFullyAllocated;

    /// <summary>Allocates the whole reserve, so that other writes cannot use the space that deletions need.</summary>
    /// <exception cref="IOException">There is not enough free space.</exception>
    public void Fill()
    {
        if (_isFullyAllocated || (_isFullyAllocated = new FileInfo(path) is { Exists: true, Length: Bytes }))
            return;
        try
        {
            using (FileStream file = PrivateFiles.Create($"{path}.new", FileMode.Create, Bytes))
                file.SetLength(Bytes);
            PrivateFiles.Move($"{path}.new", path, overwrite: true);
            _isFullyAllocated = true;
        }
        catch (IOException error)
        {
            throw new IOException($"the 8 MiB reserve for deletions cannot be allocated ({error.Message}); free some disk space", error);
        }
    }

    /// <returns>False if the reserve is empty.</returns>
    public bool ReleasePiece()
    {
        _isFullyAllocated = false;
        if (new FileInfo(path) is not { Exists: true, Length: > 0 })
            return false;
        using FileStream file = new(path, FileMode.Open, FileAccess.Write);
        file.SetLength(Math.Max(0, file.Length - PieceBytes));
        return true;
    }
}
