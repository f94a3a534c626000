using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Reads and saves segments, and keeps those in use and the latest others in memory.</summary>
/// <remarks>
/// A segment leaves the memory only between two callbacks of the actor, and never with a pin or an uncommitted change. So there is one object
/// for it, which any caller may change.
/// </remarks>
internal sealed class SegmentStore
{
    private const int MaxCachedBytes = 8 << 20;

    // Most segments finish sooner, and their bodies are then deleted instead.
    private static readonly TimeSpan ErasureDelay = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan ReadRetry = TimeSpan.FromSeconds(10);

    private readonly QueueContext _context;
    private readonly Dictionary<long, LogSegment> _cached = [];
    private readonly Queue<LogSegment> _byAge = [];
    private readonly HashSet<long> _rows = [], _erasures = [];
    private readonly Func<IJournaled, byte[]> _seal;
    private bool _isTrimDue, _isErasureDue;

    public SegmentStore(QueueContext context)
    {
        _context = context;
        _seal = segment => Seal(context, (LogSegment)segment);
        context.Journal.Committed += TrimSoon;
    }

    /// <summary>Raised for a segment that leaves the memory.</summary>
    public event Action<LogSegment>? Unloaded;

    public event Action<LogSegment>? Deleted;

    private QueueJournal Journal => _context.Journal;

    /// <returns>Empty if no content is needed.</returns>
    public static byte[] Seal(QueueContext context, LogSegment segment)
    {
        if (segment.Needed == 0)
            return [];
        ArrayBufferWriter<byte> plaintext = context.Scratch(segment.BodyBytes + (LogSegment.MaxEntries * BinaryFieldReader.MaxNumberBytes));
        segment.WriteBody(plaintext);
        return context.Cipher.Seal(segment.Key, context.Mesh.Ports.Key!.PublicKey, plaintext.WrittenSpan);
    }

    /// <summary>Takes a segment of an earlier run.</summary>
    public void Load(LogSegment segment)
    {
        _rows.Add(segment.Row);
        if (segment.IsErasureDue)
            EraseSoon(segment.Row);
        if (Journal.IsPending(segment.Row))
            Cache(segment);
        else
            Unloaded?.Invoke(segment);
    }

    public LogSegment Create(DurableId id, To selection)
    {
        LogSegment segment = new(Journal.NewRow(), id, selection) { From = _context.Self, HasBodyInMemory = true };
        _rows.Add(segment.Row);
        Cache(segment);
        return segment;
    }

    public LogSegment? FindInMemory(long row) => _cached.GetValueOrDefault(row);

    /// <returns>Null if it has been deleted.</returns>
    public LogSegment? Find(long row) => _rows.Contains(row) ? Get(row) : null;

    /// <summary>A segment that exists.</summary>
    public LogSegment Get(long row) => _cached.TryGetValue(row, out LogSegment? segment) ? segment : Cache(Read(row));

    /// <summary>The same for a scan. The result must not be changed, because it may be a copy.</summary>
    public LogSegment Peek(long row) => FindInMemory(row) ?? Read(row);

    /// <returns>Empty if it is damaged.</returns>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public ReadOnlyMemory<byte> ReadContent(LogSegment segment, int index)
    {
        ReadBody(segment);
        return segment[index].Content;
    }

    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public void ReadBody(LogSegment segment)
    {
        if (segment.HasBodyInMemory)
            return;
        byte[]? body = segment.Needed == 0 ? null : Journal.ReadBody(segment.Row);
        segment.ReadBody(_context.Cipher.Open(segment.Key, body, _context.Mesh.Ports.Key!.PublicKey));
        TrimSoon();
    }

    /// <summary>Saves a segment whose head has changed.</summary>
    public void Save(LogSegment segment)
    {
        if (segment.Present != 0)
            Journal.Save(segment);
    }

    /// <summary>Saves a segment whose body is in memory, and has new content.</summary>
    /// <inheritdoc cref="QueueJournal.SaveWithBody" />
    public void SaveWithBody(LogSegment segment, int addedBytes = 0, Action<string>? onRefused = null)
    {
        segment.IsErasureDue = false;
        Journal.SaveWithBody(segment, _seal, addedBytes, onRefused);
    }

    /// <summary>Erases a content that no job needs: from memory at once, and from the disk within a second.</summary>
    public void Erase(LogSegment segment, int index)
    {
        segment.Erase(index);
        if (segment.Needed == 0)
        {
            _erasures.Remove(segment.Row);
            SaveWithBody(segment);
        }
        else if (!segment.IsErasureDue)
        {
            segment.IsErasureDue = true;
            EraseSoon(segment.Row);
        }
    }

    /// <summary>Removes an entry whose content has been erased, and the segment with its last one.</summary>
    public void Remove(LogSegment segment, int index)
    {
        segment.Remove(index);
        if (segment.Present != 0)
        {
            Save(segment);
            return;
        }

        _rows.Remove(segment.Row);
        _cached.Remove(segment.Row);
        _erasures.Remove(segment.Row);
        Journal.Delete(segment.Row, hasBody: true);
        Deleted?.Invoke(segment);
    }

    private LogSegment Read(long row)
    {
        BinaryFieldReader fields = Journal.ReadHead(row);
        return LogSegment.Read(row, ref fields)!;
    }

    private LogSegment Cache(LogSegment segment)
    {
        _cached[segment.Row] = segment;
        _byAge.Enqueue(segment);
        TrimSoon();
        return segment;
    }

    private void TrimSoon()
    {
        if (_isTrimDue || _byAge.Count == 0)
            return;
        _isTrimDue = true;
        _context.Clock.Next(Trim);
    }

    private void Trim()
    {
        _isTrimDue = false;
        long entries = 0;
        long bytes = 0;
        foreach (LogSegment segment in _cached.Values)
            Count(segment, 1);
        for (int left = _byAge.Count; left > 0 && (IsFull() || _byAge.Count > 2 * _cached.Count); left--)
        {
            LogSegment oldest = _byAge.Dequeue();
            if (oldest.Present == 0)
                continue;
            if (!IsFull() || IsInUse(oldest))
            {
                _byAge.Enqueue(oldest);
                continue;
            }

            Count(oldest, -1);
            _cached.Remove(oldest.Row);
            Unloaded?.Invoke(oldest);
        }

        bool IsFull() => entries > _context.Settings.QueueWindow || bytes > MaxCachedBytes;

        // A short segment takes as much memory as several entries, and each costs this method time.
        void Count(LogSegment segment, int sign)
        {
            entries += sign * Math.Max(segment.Length, LogSegment.MaxEntries / 2);
            bytes += sign * segment.BodyBytes;
        }
    }

    private bool IsInUse(LogSegment segment) => segment.Pins > 0 || Journal.IsPending(segment.Row);

    private void EraseSoon(long row)
    {
        _erasures.Add(row);
        if (_isErasureDue)
            return;
        _isErasureDue = true;
        _context.Clock.Once(this, ErasureDelay, EraseSome);
    }

    // Each body stays in memory until its commit.
    private void EraseSome()
    {
        try
        {
            var bytes = 0;
            foreach (long row in _erasures.Take(LogSegment.MaxEntries).ToArray().TakeWhile(_ => bytes < MaxCachedBytes))
                bytes += Rewrite(Get(row));
        }
        catch (IOException)
        {
            _context.Clock.Once(this, ReadRetry, EraseSome);
            return;
        }

        _isErasureDue = _erasures.Count > 0;
        if (_isErasureDue)
            Journal.AfterCommit(() => _context.Clock.Next(EraseSome));
    }

    private int Rewrite(LogSegment segment)
    {
        if (segment.IsErasureDue)
        {
            ReadBody(segment);
            SaveWithBody(segment);
        }

        _erasures.Remove(segment.Row);
        return segment.BodyBytes;
    }
}
