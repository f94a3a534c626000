using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>What selects a message without reading its row. Similar messages share one instance.</summary>
/// <param name="Name">The addressee's name when it was enqueued.</param>
/// <param name="IsEvictable">Whether the quota may take its room.</param>
/// <param name="HasLostAddressee">Whether it is a dead letter because its addressee was removed.</param>
/// <param name="Selection">For a part, the selection of its fan-out.</param>
internal sealed record MessageSummary(To To, string Name, QueueState State, bool IsEvictable, bool HasLostAddressee, To? Selection);

/// <summary>Finds the rows of failed messages, and of the spilled ones that their tail cannot find: retried messages and parts.</summary>
/// <remarks>All have content, so the quota bounds their number. One takes 40 bytes, and 24 more for a key, a second id or a fan-out.</remarks>
internal sealed class OutgoingIndex
{
    private readonly RowIndex<Facts> _byMessageId = new();
    private readonly RowIndex<ValueTuple> _byRetryId = new(), _byKey = new();
    private readonly RowIndex<MessageSummary> _byParent = new();
    private readonly TwoGenerationDictionary<MessageSummary, MessageSummary> _summaries = new(4096);
    private long _firstEvictable;      // no evictable message has a lower sequence number

    /// <summary>Whether a message is in this index while it is not in memory.</summary>
    public static bool Covers(OutgoingMessage message) => message.IsFailed || message.Parent is not null || message.Id != message.MessageId;

    public static RowPosition PositionOf(OutgoingMessage message) => new(message.MessageId.Sequence, message.Row);

    public void Add(OutgoingMessage message)
    {
        MessageSummary summary = SummaryOf(message);
        Facts facts = new(summary, message.Parent?.Row ?? 0, SecondsOf(message.Expires), SecondsOf(message.SurelyOverAt));
        _byMessageId.Add(PositionOf(message), facts);
        if (message.Id != message.MessageId)
            _byRetryId.Add(message.Position);
        if (message.KeyHash != 0)
            _byKey.Add(KeyArchive.KeyPositionOf(message));
        if (message.Parent is { } parent)
            _byParent.Add(new RowPosition(parent.Row, message.Row), summary);
        if (summary.IsEvictable)
            _firstEvictable = Math.Min(_firstEvictable, message.MessageId.Sequence);
    }

    public void Remove(OutgoingMessage message)
    {
        _byMessageId.Remove(PositionOf(message));
        if (message.Id != message.MessageId)
            _byRetryId.Remove(message.Position);
        if (message.KeyHash != 0)
            _byKey.Remove(KeyArchive.KeyPositionOf(message));
        if (message.Parent is { } parent)
            _byParent.Remove(new RowPosition(parent.Row, message.Row));
    }

    /// <summary>Whether a message has this position under either of its ids.</summary>
    public bool Contains(RowPosition position) => _byRetryId.Find(position) is not null || _byMessageId.Find(position) is not null;

    public bool IsFailed(RowPosition position) => _byMessageId.Find(position) is { Value.Summary.State: not QueueState.Waiting };

    /// <summary>The rows that may have this id.</summary>
    public long[] WithId(DurableId id) => _byMessageId.HasSequence(id.Sequence) || _byRetryId.HasSequence(id.Sequence)
        ? [.. RowsOf(_byMessageId, id.Sequence), .. RowsOf(_byRetryId, id.Sequence)]
        : [];

    /// <summary>The rows that may have this deduplication key.</summary>
    public long[] WithKey(UInt128 hash) => _byKey.HasSequence(KeyArchive.TagOf(hash)) ? [.. RowsOf(_byKey, KeyArchive.TagOf(hash))] : [];

    public IEnumerable<RowIndex<MessageSummary>.Entry> PartsOf(long parentRow) => _byParent.WithSequence(parentRow);

    /// <summary>The messages from a sequence number on, oldest first.</summary>
    public IEnumerable<RowPosition> From(long sequence, Func<MessageSummary, bool> includes) =>
        _byMessageId.After(new RowPosition(sequence, 0)).Where(entry => includes(entry.Value.Summary)).Select(entry => entry.Position);

    /// <summary>The evictable messages, oldest first.</summary>
    public IEnumerable<RowIndex<Facts>.Entry> FindEvictable()
    {
        _firstEvictable = From(_firstEvictable, summary => summary.IsEvictable).Select(first => first.Sequence).FirstOrDefault(long.MaxValue);
        return _byMessageId.After(new RowPosition(_firstEvictable, 0)).Where(entry => entry.Value.Summary.IsEvictable);
    }

    private static IEnumerable<long> RowsOf<T>(RowIndex<T> index, long sequence) => index.WithSequence(sequence).Select(entry => entry.Position.Row);

    private static uint SecondsOf(long time) => (uint)Math.Clamp(time / 1000, 0, uint.MaxValue);

    private MessageSummary SummaryOf(OutgoingMessage message)
    {
        bool hasLostAddressee = message.Outcome is { State: QueueState.Dead, Reason: DurableOutbox.AddresseeRemoved };
        MessageSummary summary = new(message.To, message.Name, message.State, message.IsEvictable, hasLostAddressee, message.Parent?.To);
        if (_summaries.TryPromote(summary, out MessageSummary? shared))
            return shared;
        _summaries.Set(summary, summary);
        return summary;
    }

    /// <summary>What an eviction has to know of a message. The times are rounded down, and the parent's row is 0 unless it is a part.</summary>
    public readonly record struct Facts(MessageSummary Summary, long ParentRow, uint ExpirySeconds, uint SurelyOverSeconds);
}
