using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Answers the application's questions about its messages to members, and logs each failure.</summary>
internal sealed class OutboxReports
{
    private readonly QueueContext _context;
    private readonly DurableOutbox _outbox;
    private readonly OutgoingTable _table;
    private readonly Forwarder _forwarder;
    private readonly Func<DurableId, bool> _wasHandledAsDocument;
    private readonly ReceiptWatchers _watchers;

    public OutboxReports(
        QueueContext context, DurableOutbox outbox, Forwarder forwarder, ReceiptWatchers watchers, Func<DurableId, bool> wasHandledAsDocument)
    {
        _watchers = watchers;
        _context = context;
        _outbox = outbox;
        _table = outbox.Table;
        _forwarder = forwarder;
        _wasHandledAsDocument = wasHandledAsDocument;
        outbox.Finished += OnFinished;
    }

    /// <exception cref="MeshException">It is not a message id.</exception>
    public static DurableId? PositionOf(QueueQuery query) => query.After is null ? null : DurableId.Parse(query.After) ?? throw new MeshException(
        MeshErrors.BadContent, $"{Labels.Quote(query.After)} is not a message id; continue after the last message of the previous page");

    public FanOut? FindFanOut(string messageId)
    {
        if (DurableId.Parse(messageId) is not { } id)
            return null;
        return _table.FanOuts.Find(id) ?? (_outbox.FindListed(id) is null ? _table.Archive.Find(id) as FanOut : null);
    }

    /// <summary>Finds a message, which is null if only its outcome is still known.</summary>
    /// <exception cref="MeshException">The id is unknown.</exception>
    public (OutgoingMessage? Message, QueueState State) Find(string messageId)
    {
        DurableId? id = DurableId.Parse(messageId);
        if (id is not null && _outbox.Find(id) is { } message && message.MessageId == id)
            return (message, message.State);
        QueueState state = id is null ? QueueState.Waiting : RecordedStateOf(id);
        return state != QueueState.Waiting ? (null, state) : throw _context.Queue.Snapshot.OtherNetworks.Explain(id) ?? new MeshException(
            MeshErrors.NotFound,
            $"this peer knows no durable message {Labels.Quote(messageId)} in '{_context.Network}'; "
            + $"ask the peer that enqueued it, in the same room, at most {DurableId.RetentionDays} days after its expiry, or for work after its outcome");
    }

    private QueueState RecordedStateOf(DurableId id)
    {
        QueueState known = _context.Ledger.Get(OutcomeLedger.Own, id);
        if (known != QueueState.Waiting)
            return known;
        return _context.Now < id.RetainedUntil && _wasHandledAsDocument(id) ? QueueState.Handled : QueueState.Waiting;
    }

    /// <exception cref="MeshException">It is unknown, or no longer in the history.</exception>
    public QueuedMessage Get(string messageId) => FindFanOut(messageId) is { } fanOut ? Describe(fanOut) : Find(messageId) switch
    {
        ({ } message, _) => Describe(message),
        (_, var state) => throw new MeshException(MeshErrors.NotFound, $"message {messageId} is no longer listed; its last state was {state}"),
    };

    /// <exception cref="MeshException">It is unknown, or its content is erased or damaged.</exception>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public TopicPayload GetContent(string messageId)
    {
        FanOut? fanOut = FindFanOut(messageId);
        OutgoingMessage kept = (fanOut is null ? [Find(messageId).Message] : _table.Reader.PartsOf(fanOut).AsEnumerable<OutgoingMessage?>())
            .FirstOrDefault(message => message?.HasBody == true) ?? throw OutcomeErrors.NoContent(messageId);
        return _outbox.Open(kept)?.Payload ?? throw DurableOutbox.Damaged(kept.MessageId);
    }

    /// <exception cref="MeshException">The message has failed, or is unknown.</exception>
    public ReceiptState GetReceipt(string messageId)
    {
        // This outcome is final, so the archive need not be searched.
        if (DurableId.Parse(messageId) is { } id && _context.Ledger.Get(OutcomeLedger.Own, id) == QueueState.Handled)
            return new(Changed: null);
        if (FindFanOut(messageId) is { } fanOut)
        {
            if (fanOut.State == QueueState.Waiting)
                return _watchers.Watch(fanOut.Id);
            if (Explain(fanOut) is { } error)
                throw error;
            return new(Changed: null);
        }

        (OutgoingMessage? message, QueueState state) = Find(messageId);
        return state switch
        {
            QueueState.Waiting => _watchers.Watch(message!.MessageId),
            QueueState.Handled => new(Changed: null),
            _ => throw Explain(message, message?.Outcome ?? new Outcome(state)),
        };
    }

    /// <exception cref="MeshException">The query's position is not a message id.</exception>
    public QueuedMessage[] List(QueueQuery query)
    {
        DurableId? after = PositionOf(query);
        IEnumerable<OutgoingMessage> listed = query.ParentId is null
            ? Merge([_table.After(after), _table.Reader.After(after, summary => Matches(summary, query.State, query.To)), .. Spilled(query, after)])
            : PartsOf(query.ParentId).Where(part => after is null || DurableId.BySequence.Compare(part.MessageId, after) > 0);
        return
        [
            .. listed.Where(message => (query.State ?? message.State) == message.State && Matches(message, query.To))
                .Take(query.Limit).Select(Describe),
        ];
    }

    public bool Matches(OutgoingMessage message, To? selection) => Matches(message.To, message.Name, selection);

    public bool Matches(MessageSummary message, QueueState? state, To? selection) =>
        (state ?? message.State) == message.State && Matches(message.To, message.Name, selection);

    public IEnumerable<QueueDepth> Depths() =>
        _table.Addressees.Select(queue => queue.Value.Counts.Describe(NameOf(queue.Key), queue.Key.MemberId, AgeOf(queue.Value)));

    /// <summary>Whether the selection of a query includes the work or the events of a consumer.</summary>
    public static bool IsSelectedWork(To consumer, To selection) =>
        !selection.IsSingle && (selection == To.Subscribers ? consumer.IsForSubscribers : consumer == selection.AsWorkQueue());

    /// <summary>The name of an addressee, also while it is absent, or else its id or tag.</summary>
    public string NameOf(To to)
    {
        if (to.MemberId is { } id && _context.Members.NameOf(id) is { } memberName)
            return memberName;
        return _table.Addressees.GetValueOrDefault(to)?.Name is { Length: > 0 } name ? name : to.Label;
    }

    private static IEnumerable<OutgoingMessage> Merge(IEnumerable<OutgoingMessage>[] sorted)
    {
        PriorityQueue<IEnumerator<OutgoingMessage>, OutgoingMessage> next = new(OutgoingMessage.ByMessageId);
        foreach (IEnumerator<OutgoingMessage> source in sorted.Select(messages => messages.GetEnumerator()).Where(source => source.MoveNext()))
            next.Enqueue(source, source.Current);
        while (next.TryDequeue(out IEnumerator<OutgoingMessage>? source, out OutgoingMessage? message))
        {
            yield return message;
            if (source.MoveNext())
                next.Enqueue(source, source.Current);
        }
    }

    private static DateTimeOffset? DueTimeOf(OutgoingMessage message) =>
        message.IsScheduled ? DateTimeOffset.FromUnixTimeMilliseconds(message.DueAt) : null;

    private bool Matches(To to, string storedName, To? selection) => selection switch
    {
        null => true,
        { MemberName: { } name } => Labels.NameComparer.Equals(name, storedName)
            || (to.MemberId is not null && Labels.NameComparer.Equals(name, NameOf(to))),
        { MemberId: { } id } => to.MemberId?.SameBytes(id) == true,
        { } work => IsSelectedWork(to, work),
    };

    private TimeSpan? AgeOf(AddresseeQueue queue) =>
        queue.Waiting.Min is { } oldest ? TimeSpan.FromMilliseconds(Math.Max(_context.Now - oldest.EnqueuedAt, 0)) : null;

    private OutgoingMessage[] PartsOf(string parentId) => FindFanOut(parentId) is { } fanOut ? _table.Reader.PartsOf(fanOut) : [];

    private IEnumerable<IEnumerable<OutgoingMessage>> Spilled(QueueQuery query, DurableId? after) =>
        query.State is null or QueueState.Waiting ? _outbox.Window.Lanes.After(after, message => Matches(message, query.To)) : [];

    private QueuedMessage Describe(OutgoingMessage message) => new(message.MessageId.ToString(), NameOf(message.To), message.Topic, message.State)
    {
        To = message.To.MemberId,
        Worker = message.Worker,
        Attempts = message.Outcome.Attempts,
        Reason = message.Outcome.Reason.Length > 0 ? message.Outcome.Reason : null,
        Bytes = message.Size,
        HasContent = message.HasBody,
        ParentId = message.Parent?.Id.ToString(),
        Copies = message.Item is { } item ? _forwarder.CopiesOf(item) : 0,
        EnqueuedAt = DateTimeOffset.FromUnixTimeMilliseconds(message.EnqueuedAt),
        NotBefore = DueTimeOf(message),
        ExpiresAt = message.ExpiresAt,
        FinishedAt = message.State == QueueState.Waiting ? null : DateTimeOffset.FromUnixTimeMilliseconds(message.FinishedAt),
    };

    private QueuedMessage Describe(FanOut fanOut) => Describe(fanOut, _table.Reader.PartsOf(fanOut));

    private static QueuedMessage Describe(FanOut fanOut, OutgoingMessage[] parts) => new(
        fanOut.Id.ToString(), fanOut.To.Label, fanOut.Topic, fanOut.State)
    {
        Parts = Enum.GetValues<QueueState>().ToDictionary(state => state, fanOut.CountOf),
        Attempts = parts.Select(part => part.Outcome.Attempts).DefaultIfEmpty().Max(),
        Reason = parts.FirstOrDefault(part => part.State == fanOut.State && part.Outcome.Reason.Length > 0)?.Outcome.Reason,
        Bytes = fanOut.Size,
        HasContent = fanOut.Users.All > 0,
        EnqueuedAt = DateTimeOffset.FromUnixTimeMilliseconds(fanOut.EnqueuedAt),
        NotBefore = parts.Min(DueTimeOf),
        ExpiresAt = fanOut.LastExpiryOf(parts),
        FinishedAt = fanOut.State == QueueState.Waiting ? null : DateTimeOffset.FromUnixTimeMilliseconds(fanOut.FinishedAt),
    };

    private void OnFinished(OutgoingMessage message)
    {
        MeshException? error = message.State == QueueState.Handled ? null : Explain(message, message.Outcome);
        if (error is { Code: not MeshErrors.Cancelled })
            _context.Warn(message.MessageId, error.Message);
        _watchers.Notify(message.MessageId, error);
        if (message.Parent is { State: not QueueState.Waiting } whole)
            _watchers.Notify(whole.Id, Explain(whole));
    }

    private MeshException? Explain(FanOut finished)
    {
        QueueState state = finished.State;
        if (state == QueueState.Handled)
            return null;
        OutgoingMessage? part = _table.Reader.FindPart(finished, state);
        MeshException first = Explain(part, part?.Outcome ?? new Outcome(state));
        if (finished is { IsEvent: true, Subscribers.IsEmpty: true })
            return first;
        string all = finished.IsEvent ? $"{finished.Subscribers.Length} subscribers" : $"{finished.Addressees.Length} addressees";
        return new(first.Code, $"{finished.CountOf(QueueState.Handled)} of {all} handled the message; {first.Message}");
    }

    private MeshException Explain(OutgoingMessage? message, Outcome outcome) => OutcomeErrors.Explain(
        outcome, message is null ? "the addressee" : OutcomeErrors.ReceiverOf(_context, message.To, message.Worker), message?.ExpiresAt);
}
