using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Reads failed and spilled messages from their rows. Each read makes a new object, which must not be kept.</summary>
/// <remarks>A row that cannot be read is never taken for a missing one: see <see cref="QueueJournal.ReadHead(long)"/>.</remarks>
internal sealed class OutgoingReader(QueueJournal journal, OutgoingIndex index, FanOutTable fanOuts)
{
    private readonly TwoGenerationDictionary<string, string> _texts = new(1024);

    /// <summary>Raised for a waiting message that has been read, so that it gets its item.</summary>
    public event Action<OutgoingMessage>? SpilledRead;

    /// <summary>Returns one instance for equal topics, names and public keys.</summary>
    public string Intern(string text)
    {
        if (_texts.TryPromote(text, out string? known))
            return known;
        _texts.Set(text, text);
        return text;
    }

    /// <param name="parent">Its fan-out, if the caller has that.</param>
    public OutgoingMessage Read(long row, FanOut? parent = null)
    {
        BinaryFieldReader fields = journal.ReadHead(row, out RowKind kind);
        (long parentRow, DurableId? after) = kind == RowKind.FanOutPart ? OutgoingMessage.ReadPart(ref fields) : default;
        OutgoingMessage message = OutgoingMessage.Read(row, ref fields, Intern)!;
        message.After = after;
        if (kind == RowKind.FanOutPart)
            message.Parent = parent ?? fanOuts.Peek(parentRow);
        message.IsSpilled = message.State == QueueState.Waiting;
        if (message.IsSpilled)
            SpilledRead?.Invoke(message);
        return message;
    }

    /// <summary>Finds a message in the index by either of its ids.</summary>
    public OutgoingMessage? Find(DurableId id)
    {
        foreach (long row in index.WithId(id))
        {
            OutgoingMessage message = Read(row);
            if (message.MessageId == id || message.Id == id)
                return message;
        }

        return null;
    }

    public OutgoingMessage? FindByKey(UInt128 hash)
    {
        foreach (long row in index.WithKey(hash))
        {
            OutgoingMessage message = Read(row);
            if (message.KeyHash == hash)
                return message;
        }

        return null;
    }

    /// <summary>The positions of failed messages, oldest first. Unlike the messages, they may be kept.</summary>
    public IEnumerable<RowPosition> SelectFailed(Func<MessageSummary, bool> includes) =>
        index.From(sequence: 0, summary => summary.State != QueueState.Waiting && includes(summary));

    /// <returns>Null if it has since been retried, purged, evicted or handled.</returns>
    public OutgoingMessage? FindFailed(RowPosition position) => index.IsFailed(position) ? Read(position.Row) : null;

    /// <inheritdoc cref="OutgoingIndex.Contains" />
    public bool IsIndexed(RowPosition position) => index.Contains(position);

    /// <summary>The messages in the index that follow an id, in order.</summary>
    public IEnumerable<OutgoingMessage> After(DurableId? id, Func<MessageSummary, bool> includes) => index.From(id?.Sequence ?? 0, includes)
        .Select(position => Read(position.Row)).Where(message => id is null || DurableId.BySequence.Compare(message.MessageId, id) > 0);

    /// <summary>All parts that are still listed, in the order of their ids.</summary>
    public OutgoingMessage[] PartsOf(FanOut fanOut) =>
    [
        .. index.PartsOf(fanOut.Row).Select(part => Read(part.Position.Row, fanOut)).Concat(fanOut.PartsInMemory).Order(OutgoingMessage.ByMessageId),
    ];

    public OutgoingMessage? FindPart(FanOut fanOut, QueueState state) => fanOut.PartsInMemory.FirstOrDefault(part => part.State == state)
        ?? index.PartsOf(fanOut.Row).Where(part => part.Value.State == state).Select(part => Read(part.Position.Row, fanOut)).FirstOrDefault();

    public OutgoingMessage? FindPart(FanOut fanOut, PeerId addressee) => fanOut.PartsInMemory.FirstOrDefault(part => part.To.MemberId == addressee)
        ?? index.PartsOf(fanOut.Row).Where(part => part.Value.To.MemberId == addressee)
            .Select(part => Read(part.Position.Row, fanOut)).FirstOrDefault();
}
