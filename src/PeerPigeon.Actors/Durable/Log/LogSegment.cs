using System.Buffers;
using System.Runtime.InteropServices;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Up to 64 messages of one selection, in one row. The body has their contents, and the head their entries and progress.</summary>
/// <param name="row">Its row.</param>
/// <param name="id">Its first sequence number, and the id for which its body is sealed.</param>
/// <param name="selection">The selection of its work, or <see cref="To.Subscribers"/> for events.</param>
internal sealed class LogSegment(long row, DurableId id, To selection) : IJournaled
{
    public const int MaxEntries = 64;

    private const int MaxLabelBytes = 1024;

    // An index is never used again, so that a position cannot find another message.
    private readonly List<LogEntry?> _entries = [];

    public long Row => row;

    public RowKind Kind => RowKind.Segment;

    public DurableId Id => id;

    public To Selection => selection;

    public bool IsEvent { get; } = selection.IsForSubscribers;

    public required PeerId From { get; init; }

    public ItemKey Key => new(From, From, id);

    public List<Progress> Consumers { get; } = [];

    /// <summary>The number of entries that it has had.</summary>
    public int Length => _entries.Count;

    /// <summary>The entries that it still has.</summary>
    public ulong Present { get; private set; }

    /// <summary>The entries whose content a job needs.</summary>
    public ulong Needed
    {
        get
        {
            ulong needed = 0;
            foreach (Progress progress in CollectionsMarshal.AsSpan(Consumers))
                needed |= progress.Waiting | progress.Failed;
            return needed;
        }
    }

    /// <summary>Whether its stored body has content that no job needs.</summary>
    public bool IsErasureDue { get; set; }

    /// <summary>Whether its entries have their <see cref="LogEntry.Content"/>.</summary>
    public bool HasBodyInMemory { get; set; }

    /// <summary>The size of the contents in memory.</summary>
    public int BodyBytes { get; private set; }

    /// <summary>The number of references to its jobs that outlast a callback of the actor. They keep it in memory.</summary>
    public int Pins { get; set; }

    public LogEntry this[int index] => _entries[index]!;

    /// <returns>Null if it is malformed.</returns>
    public static LogSegment? Read(long row, ref BinaryFieldReader fields)
    {
        LogSegment segment = new(row, DurableId.Read(ref fields), To.ParseGroup(fields.ReadText(MaxLabelBytes)))
        {
            From = fields.ReadPeer(), IsErasureDue = fields.ReadFlag(), Present = fields.ReadMask(),
        };
        LogEntry? previous = null;
        for (long index = 0, length = fields.ReadNumber(MaxEntries); index < length; index++)
        {
            LogEntry? entry = Bits.Has(segment.Present, (int)index) ? LogEntry.Read(ref fields, previous) : null;
            segment._entries.Add(entry);
            previous = entry ?? previous;
        }

        for (int left = fields.ReadCount(); left > 0 && !fields.HasFailed; left--)
        {
            To consumer = segment.IsEvent ? To.ParseSubscriber(fields.ReadText(Registration.MaxNameBytes)) : segment.Selection;
            segment.AddConsumer(consumer).Read(ref fields);
        }

        return fields.HasFailed ? null : segment;
    }

    /// <returns>The index of the entry.</returns>
    public int Add(LogEntry entry)
    {
        Present |= Bits.Of(_entries.Count);
        BodyBytes += entry.Content.Length;
        _entries.Add(entry);
        return _entries.Count - 1;
    }

    public void Replace(int index, LogEntry entry)
    {
        BodyBytes += entry.Content.Length - this[index].Content.Length;
        _entries[index] = entry;
    }

    public void Remove(int index)
    {
        Erase(index);
        Present &= ~Bits.Of(index);
        _entries[index] = null;
        foreach (Progress progress in Consumers)
            progress.Remove(index);
    }

    /// <summary>Drops the content of an entry from memory.</summary>
    public void Erase(int index)
    {
        BodyBytes -= this[index].Content.Length;
        this[index].Content = default;
    }

    public Progress AddConsumer(To to)
    {
        Consumers.Add(new Progress(this, Consumers.Count, to));
        return Consumers[^1];
    }

    /// <summary>Returns the progress of a consumer, and first adds it if there is none.</summary>
    public Progress GetConsumer(To to)
    {
        foreach (Progress progress in CollectionsMarshal.AsSpan(Consumers))
        {
            if (IsEvent ? progress.To.SubscriberName == to.SubscriberName : progress.To == to)
                return progress;
        }

        return AddConsumer(to);
    }

    /// <summary>The jobs of an entry, including those that are no longer listed.</summary>
    public IEnumerable<Job> JobsOf(int index) => Consumers.Select(progress => new Job(progress, index)).Where(job => job.Exists);

    /// <summary>The state of a message: the first one in <see cref="FanOut.Precedence"/> that any of its jobs has.</summary>
    public QueueState StateOf(int index)
    {
        var hasMarks = false;
        foreach (Progress progress in CollectionsMarshal.AsSpan(Consumers))
        {
            if (Bits.Has(progress.Waiting, index))
                return QueueState.Waiting;
            hasMarks |= Bits.Has(progress.Marked, index);
        }

        return hasMarks ? FindWorstOutcome(index) : QueueState.Handled;
    }

    /// <summary>Whether a job that cannot be evicted needs the content of an entry.</summary>
    public bool IsPinned(int index)
    {
        foreach (Progress progress in CollectionsMarshal.AsSpan(Consumers))
        {
            if (new Job(progress, index) is { HasContent: true, IsEvictable: false })
                return true;
        }

        return false;
    }

    public void Write(ArrayBufferWriter<byte> output)
    {
        id.Write(output);
        output.WriteText(selection.Label);
        output.WritePeer(From);
        output.WriteFlag(IsErasureDue);
        output.WriteMask(Present);
        output.WriteNumber(Length);
        LogEntry? previous = null;
        foreach (int index in Bits.In(Present))
        {
            this[index].Write(output, previous);
            previous = this[index];
        }

        output.WriteNumber(Consumers.Count);
        foreach (Progress progress in Consumers)
        {
            if (IsEvent)
                output.WriteText(progress.To.SubscriberName!);
            progress.Write(output);
        }
    }

    /// <summary>Takes the plaintext of its body, which has an index and a block for each content.</summary>
    public void ReadBody(ReadOnlyMemory<byte> body)
    {
        ulong needed = Needed;
        for (var fields = new BinaryFieldReader(body); !fields.Remaining.IsEmpty && !fields.HasFailed;)
        {
            var index = (int)fields.ReadNumber(MaxEntries - 1);
            ReadOnlyMemory<byte> content = fields.ReadBlock();
            if (!Bits.Has(needed, index))
                continue;
            this[index].Content = content;
            BodyBytes += content.Length;
        }

        HasBodyInMemory = true;
    }

    /// <summary>Writes the plaintext of its body, which must be in memory.</summary>
    public void WriteBody(ArrayBufferWriter<byte> output)
    {
        foreach (int index in Bits.In(Needed))
        {
            output.WriteNumber(index);
            output.WriteBlock(this[index].Content.Span);
        }
    }

    private QueueState FindWorstOutcome(int index) => Array.Find(FanOut.Precedence, state => JobsOf(index).Any(job => job.State == state));
}
