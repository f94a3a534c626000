namespace PeerPigeon.Storage;

/// <summary>The free space of a disk.</summary>
internal static class DiskSpace
{
    /// <summary>Bytes that the current user can still write; null for a network share on Windows, which <see cref="DriveInfo"/> rejects.</summary>
    public static long? AvailableIn(string directory)
    {
        try
        {
            return new DriveInfo(directory).AvailableFreeSpace;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
