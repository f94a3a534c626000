using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>Counts the completed commits of a write-ahead log in a separate file, to tell damage at the log's end from a torn write.</summary>
/// <remarks>
/// The count is written after each commit and never flushed, so it can be too low, which only weakens the check. It names the
/// <see cref="LogStamp"/> of the database that the log continues, and is void once any program has merged that log.
/// </remarks>
/// <param name="database">The path of the database.</param>
internal sealed class CommitCount(string database) : IDisposable
{
    private const int CountAt = 8, CheckAt = 16, Bytes = 24;

    private FileStream? _file;
    private long? _stamp;
    private long _count;

    public static string PathOf(string database) => $"{database}-confirmed";

    /// <summary>Whether the log of a database that is not open lacks commits that were completed.</summary>
    public static bool Exceeds(string database, LogFile log)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        try
        {
            if (!File.Exists(PathOf(database)))
                return false;
            using SafeFileHandle file = PrivateFiles.OpenUnlocked(PathOf(database));
            file.ReadPadded(bytes, offset: 0);
        }
        catch (IOException)
        {
            return false;
        }

        long stamp = BinaryPrimitives.ReadInt64BigEndian(bytes);
        long count = BinaryPrimitives.ReadInt64BigEndian(bytes[CountAt..]);
        return BinaryPrimitives.ReadInt64BigEndian(bytes[CheckAt..]) == CheckOf(stamp, count)
            && count > log.Commits && LogStamp.NonceIn(database) == stamp;
    }

    /// <summary>Deletes the count of an earlier run, after it has been checked or its log has been merged.</summary>
    public static void Delete(string database) => Try(() => File.Delete(PathOf(database)));

    /// <summary>A log has begun with the commit of its stamp.</summary>
    /// <param name="stamp">The nonce of the stamp before that; null if the log could not be stamped.</param>
    public void Restart(long? stamp)
    {
        _stamp = stamp;
        _count = 1;
    }

    /// <summary>Counts a commit. It never throws, because the commit has happened.</summary>
    public void Increment()
    {
        if (_stamp is not { } stamp)
            return;
        var bytes = new byte[Bytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, stamp);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(CountAt), ++_count);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(CheckAt), CheckOf(stamp, _count));
        Try(() => RandomAccess.Write((_file ??= PrivateFiles.Create(PathOf(database), FileMode.Create)).SafeFileHandle, bytes, fileOffset: 0));
    }

    public void Dispose()
    {
        _file?.Dispose();
        if (!File.Exists(LogFile.PathOf(database)))
            Delete(database);
    }

    private static long CheckOf(long stamp, long count) => stamp ^ ~count;

    private static void Try(Action action)
    {
        try
        {
            action();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A full disk costs only the check.
        }
    }
}
