namespace PeerPigeon.Storage;

/// <summary>A file that reserves disk space, and releases it in pieces so that deletions can still be written on a full disk.</summary>
internal sealed class DiskReserve(string path)
{
    // Twice the write-ahead log: once that has been merged into the database, further deletions reuse it.
    private const int LogBytes = SqliteFileOpener.LogBytes, Bytes = 2 * LogBytes, PieceBytes = 1 << 20;

    private bool _isFullyAllocated;

    /// <summary>The bytes that it holds now.</summary>
    public long Held => new FileInfo(path) is { Exists: true } file ? file.Length : 0;

    /// <summary>The free bytes on its disk; unlimited if the system does not report them.</summary>
    public long Available => DiskSpace.AvailableIn(Path.GetDirectoryName(path)!) ?? long.MaxValue / 2;

    public static string PathOf(string database) => $"{database}.reserve";

    /// <summary>Allocates the whole reserve, so that other writes cannot use the space that deletions need.</summary>
    /// <param name="credit">Returns the bytes that are free inside the database. They make up for what cannot be allocated.</param>
    /// <exception cref="IOException">There is not enough free space.</exception>
    public void Fill(Func<long> credit)
    {
        if (_isFullyAllocated || (_isFullyAllocated = Held == Bytes))
            return;
        // The log needs room beside the reserve.
        if (Held + credit() >= Bytes && Available < Bytes + LogBytes)
            return;
        try
        {
            // Space can be allocated only for a new file. What is left of the old one counts, but is not given up in vain.
            if (Held + Available >= Bytes)
                File.Delete(path);
            using (FileStream file = PrivateFiles.Create($"{path}.new", FileMode.Create, Bytes))
                file.SetLength(Bytes);
            PrivateFiles.Move($"{path}.new", path, overwrite: true);
            _isFullyAllocated = true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            string detail = $"the 8 MiB reserve for deletions cannot be allocated ({error.Message})";
            throw SqliteFaults.Failure(new(detail, "free some disk space"), error);
        }
    }

    /// <summary>Returns all its space to the disk. The empty file stays, because it proves that the database has existed.</summary>
    public void Release()
    {
        _isFullyAllocated = false;
        try
        {
            using FileStream file = new(path, FileMode.Truncate, FileAccess.Write);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A database that was never written has no reserve, and one that stays costs only space.
        }
    }

    /// <summary>Allocates a released reserve again, before the disk can fill up.</summary>
    /// <inheritdoc cref="Fill" path="/param" />
    public void Restore(Func<long> credit)
    {
        try
        {
            if (File.Exists(path))
                Fill(credit);
        }
        catch (IOException)
        {
            // The database must open on a full disk. The next write tries again, and reports the error.
        }
    }

    /// <returns>False if the reserve is empty.</returns>
    public bool ReleasePiece()
    {
        _isFullyAllocated = false;
        if (Held == 0)
            return false;
        using FileStream file = new(path, FileMode.Open, FileAccess.Write);
        file.SetLength(Math.Max(0, file.Length - PieceBytes));
        return true;
    }
}
