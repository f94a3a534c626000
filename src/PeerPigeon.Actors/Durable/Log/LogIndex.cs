using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds the messages of the log by id or deduplication key, and scans them. It keeps 16 bytes for each id and each key.</summary>
internal sealed class LogIndex
{
    // The bits of a summary: one for each state, one for evictable jobs, and a Bloom filter of the consumers with their states.
    private const int EvictableBit = (int)QueueState.Dead + 1, FirstConsumerBit = EvictableBit + 1;

    private readonly SegmentStore _segments;
    private readonly ConsumerTable _consumers;

    // The "row" of a position is a slot: the row of the segment and the index of the entry.
    private readonly RowIndex<ValueTuple> _byId = new(), _byKey = new();

    // A scan reads only those segments from the disk that may have what it wants.
    private readonly Dictionary<long, ulong> _summaries = [];

    public LogIndex(SegmentStore segments, ConsumerTable consumers)
    {
        _segments = segments;
        _consumers = consumers;
        segments.Unloaded += segment => _summaries[segment.Row] = Summarize(segment);
        segments.Deleted += segment => _summaries.Remove(segment.Row);
    }

    /// <summary>The filter of a <see cref="Scan"/> for jobs that the quota may evict.</summary>
    public static ulong Evictable => Bits.Of(EvictableBit);

    /// <summary>The filter of a <see cref="Scan"/> for the listed jobs in some states.</summary>
    /// <param name="consumer">Null for any.</param>
    /// <param name="states">The states.</param>
    public static ulong FilterOf(Consumer? consumer, params ReadOnlySpan<QueueState> states)
    {
        ulong filter = 0;
        foreach (int state in states)
            filter |= Bits.Of(consumer is null ? state : FirstConsumerBit + (((consumer.Number * EvictableBit) + state) % (64 - FirstConsumerBit)));
        return filter;
    }

    /// <summary>Indexes an entry that was added (1), or forgets one that is about to be removed (-1).</summary>
    public void Count(LogSegment segment, int index, int sign)
    {
        Count(_byId, segment[index].Id.Sequence, segment, index, sign);
        CountKey(segment, index, sign);
    }

    /// <summary>The same for the deduplication key alone.</summary>
    public void CountKey(LogSegment segment, int index, int sign)
    {
        if (segment[index].KeyHash != 0)
            Count(_byKey, KeyArchive.TagOf(segment[index].KeyHash), segment, index, sign);
    }

    /// <summary>The same for the further ids that the mark of a job has.</summary>
    public void CountIds(Job job, int sign)
    {
        if (job.Mark?.RetryId is { } retry)
            Count(_byId, retry.Sequence, job.Segment, job.Index, sign);
        if (job.Mark?.PartId is { } part)
            Count(_byId, part.Sequence, job.Segment, job.Index, sign);
    }

    /// <summary>Finds work or an event by the id that applications see.</summary>
    public LogMessage? FindMessage(DurableId id) =>
        Load(_byId, id.Sequence).Where(message => message.Entry.Id == id).Select(message => (LogMessage?)message).FirstOrDefault();

    /// <summary>Finds a listed job by either of its ids.</summary>
    public Job? FindJob(DurableId id)
    {
        // The outcome of every named message is looked up here too.
        if (!_byId.HasSequence(id.Sequence))
            return null;
        foreach (Job job in Load(_byId, id.Sequence).SelectMany(static message => message.Listed))
        {
            if (job.MessageId == id || job.Id == id)
                return job;
        }

        return null;
    }

    /// <summary>The messages with a deduplication key, even if it has ended.</summary>
    public IEnumerable<LogMessage> WithKey(UInt128 hash) => _byKey.HasSequence(KeyArchive.TagOf(hash))
        ? Load(_byKey, KeyArchive.TagOf(hash)).Where(message => message.Entry.KeyHash == hash)
        : [];

    /// <summary>Listed jobs in the order of their ids. They must not be changed: see <see cref="SegmentStore.Peek"/>.</summary>
    /// <param name="sequence">The first sequence number.</param>
    /// <param name="filter">All jobs that pass it are returned, and possibly others.</param>
    public IEnumerable<Job> Scan(long sequence, ulong filter)
    {
        // The segments of different selections interleave.
        TwoGenerationDictionary<long, LogSegment?> recent = new(LogSegment.MaxEntries);
        RowPosition last = default;
        foreach (RowPosition position in _byId.After(new RowPosition(sequence, 0)).Select(entry => entry.Position))
        {
            long row = position.Row / LogSegment.MaxEntries;
            if (!recent.TryPromote(row, out LogSegment? segment))
            {
                segment = MayPass(row, filter) ? _segments.Peek(row) : null;
                recent.Set(row, segment);
            }

            if (segment is null || position == last)
                continue;
            last = position;
            LogMessage message = new(segment, (int)(position.Row % LogSegment.MaxEntries));
            foreach (Job job in message.Listed.Where(job => job.MessageId.Sequence == position.Sequence))
                yield return job;
        }
    }

    private static void Count(RowIndex<ValueTuple> index, long sequence, LogSegment segment, int entry, int sign)
    {
        RowPosition position = new(sequence, (segment.Row * LogSegment.MaxEntries) + entry);
        if (sign > 0)
            index.Add(position);
        else
            index.Remove(position);
    }

    private IEnumerable<LogMessage> Load(RowIndex<ValueTuple> index, long sequence) => index.WithSequence(sequence)
        .Select(entry => entry.Position.Row)
        .Select(place => new LogMessage(_segments.Get(place / LogSegment.MaxEntries), (int)(place % LogSegment.MaxEntries)));

    private bool MayPass(long row, ulong filter) =>
        ((_segments.FindInMemory(row) is { } segment ? Summarize(segment) : _summaries[row]) & filter) != 0;

    private ulong Summarize(LogSegment segment)
    {
        ulong summary = 0;
        foreach (Progress progress in segment.Consumers)
        {
            ulong finished = progress.Members & ~progress.Unlisted & ~progress.Waiting;
            if (progress.Waiting != 0)
                Add(progress, QueueState.Waiting);
            if ((finished & ~progress.Marked) != 0)
                Add(progress, QueueState.Handled);
            foreach (int index in Bits.In(finished & progress.Marked))
            {
                Job job = new(progress, index);
                Add(progress, job.State);
                summary |= job.IsEvictable ? Evictable : 0;
            }
        }

        return summary;

        void Add(Progress progress, QueueState state) => summary |= FilterOf(consumer: null, state) | FilterOf(_consumers.Of(progress), state);
    }
}
