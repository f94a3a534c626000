using Microsoft.Win32.SafeHandles;
using static PeerPigeon.Storage.SqliteFileOpener;

namespace PeerPigeon.Storage;

/// <summary>Reads the pages of a database as of the last commit in its log, without SQLite. Pages are numbered from 1.</summary>
internal sealed class DatabasePages
{
    // SQLite stores nothing in the page at 1 GiB, and on Windows its locks there refuse readers.
    private const uint LockPage = ((1 << 30) / PageBytes) + 1;

    private readonly SafeFileHandle _file;
    private readonly LogFile _log;
    private readonly Dictionary<uint, LogFile.Frame> _latest = [];

    public DatabasePages(SafeFileHandle file, LogFile log)
    {
        _file = file;
        _log = log;
        Count = log.PageCount ?? (uint)((RandomAccess.GetLength(file) + PageBytes - 1) / PageBytes);
        foreach (LogFile.Frame frame in log.Frames.Where(frame => frame.IsIntact))
            _latest[frame.Page] = frame;
    }

    public uint Count { get; }

    /// <exception cref="IOException">The disk cannot be read.</exception>
    public void Read(uint number, Span<byte> page)
    {
        if (_latest.TryGetValue(number, out LogFile.Frame frame))
            _log.Read(frame, page);
        else if (number == LockPage)
            page.Clear();
        else
            _file.ReadPadded(page, (number - 1L) * PageBytes);
    }

    /// <summary>Reads a page; one that is missing or in a bad block consists of zeros.</summary>
    public byte[] ReadOrZeros(uint number) => OrZeros(page =>
    {
        if (number > 0 && number <= Count)
            Read(number, page);
    });

    /// <summary>All pages, the most recently written first. A damaged frame comes in addition to the version that it may have replaced.</summary>
    public IEnumerable<(uint Number, byte[] Content)> NewestFirst()
    {
        foreach (LogFile.Frame frame in _log.Frames.Reverse().Where(frame => frame.Offset >= _latest.GetValueOrDefault(frame.Page).Offset))
        {
            if (frame.Page <= Count || !frame.IsIntact)
                yield return (frame.Page, OrZeros(page => _log.Read(frame, page)));
        }

        for (uint number = 1; number <= Count; number++)
        {
            if (!_latest.ContainsKey(number))
                yield return (number, ReadOrZeros(number));
        }
    }

    private static byte[] OrZeros(Action<byte[]> read)
    {
        var page = new byte[PageBytes];
        try
        {
            read(page);
        }
        catch (IOException error) when (DiskReads.IsBadBlock(error))
        {
            Array.Clear(page);
        }

        return page;
    }
}
