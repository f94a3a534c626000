using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>Reads the frames of a SQLite write-ahead log, including those after a damaged one, which SQLite drops without an error.</summary>
/// <remarks>
/// The checksum of a frame continues from that of the frame before, so the chain can be resumed after a damaged frame. A power failure can tear
/// only the last transaction, because the next one begins after the flush. A gap is therefore damage only if another transaction follows it,
/// or if the <see cref="CommitCount"/> includes it.
/// </remarks>
internal sealed class LogFile : IDisposable
{
    private const int HeaderBytes = 32, FrameHeaderBytes = 24, FrameBytes = FrameHeaderBytes + SqliteFileOpener.PageBytes;
    private const uint Magic = 0x377f0682;      // the lowest bit selects the byte order of the checksums

    private readonly SafeFileHandle? _file;
    private readonly List<Frame> _frames = [];

    private LogFile(SafeFileHandle? file) => _file = file;

    /// <summary>A log without frames.</summary>
    public static LogFile None { get; } = new(file: null);

    /// <summary>The frames of the committed transactions, oldest first.</summary>
    public IReadOnlyList<Frame> Frames => _frames;

    /// <summary>The size of the database after the last commit; null if there is none.</summary>
    public uint? PageCount { get; private set; }

    /// <summary>Whether SQLite would drop transactions that were complete.</summary>
    public bool HasGap { get; private set; }

    /// <summary>The number of transactions that SQLite replays.</summary>
    public long Commits { get; private set; }

    /// <summary>Whether frames of an incomplete transaction follow the last commit.</summary>
    public bool HasTail { get; private set; }

    public static string PathOf(string database) => $"{database}-wal";

    /// <param name="database">The path of the database.</param>
    /// <param name="withTail">Whether an incomplete last transaction counts as committed.</param>
    /// <exception cref="IOException">The log exists, but cannot be read.</exception>
    public static LogFile Open(string database, bool withTail = false)
    {
        if (new FileInfo(PathOf(database)) is not { Exists: true, Length: >= HeaderBytes + FrameBytes } file)
            return None;
        LogFile log = new(PrivateFiles.OpenUnlocked(file.FullName));
        try
        {
            log.Scan((file.Length - HeaderBytes) / FrameBytes, withTail);
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <exception cref="IOException">The disk cannot be read.</exception>
    public void Read(Frame frame, Span<byte> page) => _file!.ReadPadded(page, frame.Offset);

    public void Dispose() => _file?.Dispose();

    private static ulong Checksum(ulong seed, ReadOnlySpan<byte> bytes, bool isBigEndian)
    {
        uint first = (uint)(seed >> 32);
        uint second = (uint)seed;
        for (; !bytes.IsEmpty; bytes = bytes[sizeof(ulong)..])
        {
            first += WordOf(bytes) + second;
            second += WordOf(bytes[sizeof(uint)..]) + first;
        }

        return ((ulong)first << 32) | second;

        uint WordOf(ReadOnlySpan<byte> word) =>
            isBigEndian ? BinaryPrimitives.ReadUInt32BigEndian(word) : BinaryPrimitives.ReadUInt32LittleEndian(word);
    }

    private void Scan(long count, bool withTail)
    {
        var bytes = new byte[FrameBytes];
        ReadOrClear(bytes.AsSpan(0, HeaderBytes), offset: 0);
        uint magic = BinaryPrimitives.ReadUInt32BigEndian(bytes);
        bool isBigEndian = (magic & ~1u) == Magic ? magic != Magic : !BitConverter.IsLittleEndian;
        ulong stored = NumberAt(24);
        ulong computed = Checksum(seed: 0, bytes.AsSpan(0, 24), isBigEndian);
        bool hasHeader = (magic & ~1u) == Magic && stored == computed;
        isBigEndian = hasHeader ? isBigEndian : !BitConverter.IsLittleEndian;

        // The salt tells current frames from those that are left of earlier use. It is not covered by a frame's checksum.
        ulong? salt = hasHeader ? NumberAt(16) : null;
        bool isUnbroken = hasHeader;
        bool followsIntact = hasHeader;
        bool followsDroppedCommit = !hasHeader;
        (int Frames, uint? Pages) accepted = default, recoverable = default;
        for (long offset = HeaderBytes; count-- > 0; offset += FrameBytes)
        {
            ReadOrClear(bytes, offset);
            uint page = (uint)(NumberAt(0) >> 32);
            uint pagesAfterCommit = (uint)NumberAt(0);
            ulong expected = ChecksumAfter(stored);
            // If only the stored checksum of the frame before is damaged, this one continues from the computed one, and proves its content.
            bool provesPrevious = computed != stored && ChecksumAfter(computed) == NumberAt(16);
            if (provesPrevious && _frames is [.., var previous] && previous.Offset == offset - SqliteFileOpener.PageBytes)
                _frames[^1] = previous with { IsIntact = true };
            bool isChained = page != 0 && (expected == NumberAt(16) || provesPrevious);
            salt ??= isChained ? NumberAt(8) : null;
            bool isCurrent = salt == NumberAt(8), isIntact = isChained && (isCurrent || followsIntact);
            isUnbroken &= isChained && isCurrent;
            HasGap |= isIntact && followsDroppedCommit;
            if (isIntact || isCurrent)
                _frames.Add(new(page, offset + FrameHeaderBytes, isIntact));
            if (isIntact && pagesAfterCommit > 0)
            {
                recoverable = (_frames.Count, pagesAfterCommit);
                accepted = isUnbroken ? recoverable : accepted;
                Commits += isUnbroken ? 1 : 0;
            }

            followsDroppedCommit = (!hasHeader && salt is null) || (!isUnbroken && pagesAfterCommit > 0 && (isIntact || isCurrent));
            followsIntact = isIntact;
            stored = NumberAt(16);
            computed = isIntact ? NumberAt(16) : expected;
        }

        (int kept, PageCount) = HasGap ? recoverable : accepted;
        HasTail = _frames.Count > kept;
        if (!withTail)
            _frames.RemoveRange(kept, _frames.Count - kept);
        else if (PageCount is { } before)
            PageCount = _frames.Where(frame => frame.IsIntact).Select(frame => frame.Page).Append(before).Max();

        ulong NumberAt(int position) => BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(position));

        ulong ChecksumAfter(ulong seed) => Checksum(Checksum(seed, bytes.AsSpan(0, 8), isBigEndian), bytes.AsSpan(FrameHeaderBytes), isBigEndian);
    }

    // A bad block counts like a zeroed one.
    private void ReadOrClear(Span<byte> bytes, long offset)
    {
        try
        {
            _file!.ReadPadded(bytes, offset);
        }
        catch (IOException error) when (DiskReads.IsBadBlock(error))
        {
            bytes.Clear();
        }
    }

    /// <summary>One version of a page.</summary>
    /// <param name="Page">Its number, which may be wrong unless the frame is intact.</param>
    /// <param name="Offset">Where its content begins in the log.</param>
    /// <param name="IsIntact">Whether its checksum is right.</param>
    internal readonly record struct Frame(uint Page, long Offset, bool IsIntact);
}
