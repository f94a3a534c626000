using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Answers the application's questions about its messages, and logs each failure.</summary>
internal sealed class OutboxReports
{
    private readonly QueueContext _context;
    private readonly OutgoingTable _table;
    private readonly Forwarder _forwarder;
    private readonly Func<DurableId, bool> _wasHandledAsDocument;
    private readonly Dictionary<DurableId, TaskCompletionSource> _watched = [];

    public OutboxReports(QueueContext context, DurableOutbox outbox, Forwarder forwarder, Func<DurableId, bool> wasHandledAsDocument)
    {
        (_context, _table, _forwarder, _wasHandledAsDocument) = (context, outbox.Table, forwarder, wasHandledAsDocument);
        outbox.Finished += OnFinished;
    }

    /// <summary>Finds a message, which is null if only its outcome is still known.</summary>
    /// <exception cref="MeshException">The id is unknown.</exception>
    public (OutgoingMessage? Message, QueueState State) Find(string messageId)
    {
        DurableId? id = DurableId.Parse(messageId);
        if (id is not null && _table.Find(id) is { } message && message.MessageId == id)
            return (message, message.State);
        QueueState state = id is null ? QueueState.Waiting
            : _context.Ledger.Get(OutcomeLedger.Own, id) is not QueueState.Waiting and var known ? known
            : _context.Now < id.RetainedUntil && _wasHandledAsDocument(id) ? QueueState.Handled
            : QueueState.Waiting;
        return state != QueueState.Waiting ? (null, state) : throw _context.Queue.OtherNetworks.Explain(id) ?? new MeshException(
            MeshErrors.NotFound,
            $"this peer knows no durable message {Labels.Quote(messageId)} in '{_context.Network}'; "
            + $"ask the peer that enqueued it, at most {DurableId.RetentionDays} days after its expiry, or for work after its outcome");
    }

    /// <exception cref="MeshException">It is unknown, or no longer in the history.</exception>
    public QueuedMessage Get(string messageId) => Find(messageId) switch
    {
        ({ } message, _) => Describe(message),
        (_, var state) => throw new MeshException(MeshErrors.NotFound, $"message {messageId} is no longer listed; its last state was {state}"),
    };

    /// <exception cref="MeshException">It is unknown, or not a dead letter.</exception>
    public OutgoingMessage FindDead(string messageId) => Find(messageId) switch
    {
        ({ } message, QueueState.Dead) => message,
        (_, QueueState.Dead) => throw new MeshException(MeshErrors.NotFound, $"the dead letter {messageId} has been purged"),
        (_, var state) => throw new MeshException(
            MeshErrors.Conflict, $"message {messageId} is not a dead letter: its state is {state}; list the queue to see the dead letters"),
    };

    /// <exception cref="MeshException">The message has failed, or is unknown.</exception>
    public ReceiptState GetReceipt(string messageId)
    {
        (OutgoingMessage? message, QueueState state) = Find(messageId);
        if (state != QueueState.Waiting)
            return state == QueueState.Handled ? new(Changed: null) : throw Explain(message, message?.Outcome ?? new(state));
        _watched.TryAdd(message!.MessageId, new());
        return new(_watched[message.MessageId].Task);
    }

    /// <exception cref="MeshException">The query's position is not a message id.</exception>
    public QueuedMessage[] List(QueueQuery query)
    {
        DurableId? after = query.After is null ? null : DurableId.Parse(query.After) ?? throw new MeshException(
            MeshErrors.BadContent, $"{Labels.Quote(query.After)} is not a message id; continue after the last message of the previous page");
        return
        [
            .. _table.After(after).Where(message => (query.State ?? message.State) == message.State && Matches(message, query.To))
                .Take(query.Limit).Select(Describe),
        ];
    }

    public bool Matches(OutgoingMessage message, To? selection) => selection switch
    {
        null => true,
        { MemberName: { } name } => Labels.NameComparer.Equals(name, message.Name)
            || (!message.IsWork && Labels.NameComparer.Equals(name, NameOf(message.To))),
        { MemberId: { } id } => message.To.MemberId?.SameBytes(id) == true,
        { } work => message.To == work,
    };

    public IEnumerable<QueueDepth> Depths() => _table.Addressees.Select(queue => new QueueDepth(NameOf(queue.Key), queue.Key.MemberId)
    {
        Waiting = queue.Value.Waiting.Count,
        Bytes = queue.Value.Bytes,
        OldestAge = queue.Value.Waiting.Min is { } oldest ? TimeSpan.FromMilliseconds(Math.Max(_context.Now - oldest.EnqueuedAt, 0)) : null,
        Dead = (int)queue.Value[QueueState.Dead],
        Handled = queue.Value[QueueState.Handled],
        Rejected = queue.Value[QueueState.Rejected],
        Expired = queue.Value[QueueState.Expired],
        Cancelled = queue.Value[QueueState.Cancelled],
    });

    /// <summary>The name of an addressee, also while it is absent, or else its id or tag.</summary>
    public string NameOf(To to) => (to.MemberId is { } id ? _context.Members.NameOf(id) : null)
        ?? (_table.Addressees.GetValueOrDefault(to)?.Name is { Length: > 0 } name ? name : to.Label);

    public void End()
    {
        foreach (TaskCompletionSource watcher in _watched.Values)
            watcher.SetResult();
        _watched.Clear();
    }

    private QueuedMessage Describe(OutgoingMessage message) => new(message.MessageId.ToString(), NameOf(message.To), message.Topic, message.State)
    {
        To = message.To.MemberId,
        Worker = message.Worker,
        Attempts = message.Outcome.Attempts,
        Reason = message.Outcome.Reason.Length > 0 ? message.Outcome.Reason : null,
        Bytes = message.Size,
        Copies = message.Item is { } item ? _forwarder.CopiesOf(item) : 0,
        EnqueuedAt = DateTimeOffset.FromUnixTimeMilliseconds(message.EnqueuedAt),
        ExpiresAt = message.Id.ExpiresAt,
        FinishedAt = message.State == QueueState.Waiting ? null : DateTimeOffset.FromUnixTimeMilliseconds(message.FinishedAt),
    };

    private void OnFinished(OutgoingMessage message)
    {
        if (_watched.Remove(message.MessageId, out TaskCompletionSource? watcher))
            watcher.SetResult();
        MeshException? error = message.State == QueueState.Handled ? null : Explain(message, message.Outcome);
        if (error is { Code: not MeshErrors.Cancelled })
            _context.Warn(message.MessageId, error.Message);
        _context.Journal.AfterCommit(() => _context.Queue.OnFinished(message.MessageId, error));
    }

    private MeshException Explain(OutgoingMessage? message, Outcome outcome)
    {
        string receiver = (message?.To.MemberId ?? message?.Worker) is { } id ? $"member {_context.View.LabelOf(id)}"
            : message is null ? "the addressee"
            : "a worker";
        string reason = outcome.Reason.Length > 0 ? $": {outcome.Reason}" : "";
        return outcome switch
        {
            { State: QueueState.Expired } => new(
                MeshErrors.Expired,
                $"{receiver} did not confirm the message before its expiry{(message is null ? "" : $" at {message.Id.ExpiresAt:u}")}; "
                + "check that it runs, handles the topic and has a correct clock, or allow more time"),
            { State: QueueState.Cancelled } => new(MeshErrors.Cancelled, "this peer has cancelled the message"),
            { State: QueueState.Dead, Reason: DurableOutbox.AddresseeRemoved } => new(
                MeshErrors.Dead, $"{receiver} has been removed from the network; purge the dead letter, or retry it if another member has its name"),
            { State: QueueState.Dead, Reason: DurableOutbox.ClockAdvanced } => new(
                MeshErrors.Dead, $"the message is overdue{reason}; check the clock, and retry or purge the dead letter"),
            { State: QueueState.Dead } => new(
                MeshErrors.Dead, $"the message reached its attempt limit at {receiver}{reason}; retry or purge the dead letter"),
            { Cause: RejectionCause.NoState } => AddressBook.NoState(receiver),
            { Cause: RejectionCause.Content } => new(MeshErrors.BadContent, $"{receiver} cannot read the message{reason}"),
            _ => new(MeshErrors.Rejected, $"{receiver} rejected the message{reason}"),
        };
    }
}
