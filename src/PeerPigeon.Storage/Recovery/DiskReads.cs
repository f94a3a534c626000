using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>Reads files, and tells a bad block from a failure that leaves the file intact, such as a lock or a lost network share.</summary>
internal static class DiskReads
{
    private const int InputOutput = 5, BadMessage = 74, NeedsCleaning = 117;      // errno; the last two are checksum errors on Linux
    private const int Win32 = unchecked((int)0x8007_0000);
    private const int Crc = Win32 | 23, SectorNotFound = Win32 | 27, ReadFault = Win32 | 30, DataChecksum = Win32 | 323;
    private const int DeviceHardware = Win32 | 483, DeviceIo = Win32 | 1117, FileCorrupt = Win32 | 1392;
    private const int Attempts = 5;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    public static bool IsBadBlock(IOException error) => error.HResult
        is InputOutput or BadMessage or NeedsCleaning
        or Crc or SectorNotFound or ReadFault or DataChecksum or DeviceHardware or DeviceIo or FileCorrupt;

    /// <summary>Fills a buffer from a file, with zeros beyond its end.</summary>
    public static void ReadPadded(this SafeFileHandle file, Span<byte> buffer, long offset) =>
        ReadWithRetries(into => ReadOnce(file, into, offset), buffer);

    /// <summary>Repeats a failed read, because a block counts as bad only if it keeps failing.</summary>
    public static void ReadWithRetries(Action<Span<byte>> read, Span<byte> buffer)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                read(buffer);
                return;
            }
            catch (IOException error) when (IsBadBlock(error) && attempt < Attempts)
            {
                Thread.Sleep(RetryPause * attempt);
            }
        }
    }

    /// <summary>Reads a whole file that SQLite does not have open.</summary>
    /// <exception cref="IOException">It fails for another reason, or in every block, as on a disconnected disk.</exception>
    public static bool HasBadBlock(string path)
    {
        if (!File.Exists(path))
            return false;
        using SafeFileHandle file = PrivateFiles.OpenUnlocked(path);
        var block = new byte[SqliteFileOpener.PageBytes];
        long count = (RandomAccess.GetLength(file) + block.Length - 1) / block.Length, bad = 0;
        for (long index = 0; index < count; index++)
        {
            try
            {
                ReadOnce(file, block, index * block.Length);
            }
            catch (IOException error) when (IsBadBlock(error) && bad < count - 1)
            {
                bad++;
            }
        }

        return bad > 0;
    }

    private static void ReadOnce(SafeFileHandle file, Span<byte> buffer, long offset)
    {
        while (!buffer.IsEmpty && RandomAccess.Read(file, buffer, offset) is > 0 and var count)
        {
            buffer = buffer[count..];
            offset += count;
        }

        buffer.Clear();
    }
}
