using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Migrations;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Executes the application's calls. Each is tracked until it is answered, so that none is left waiting for a disk that fails.</summary>
internal sealed class QueueCommandHandler(QueueContext context)
{
    private readonly Dictionary<long, Action<object>> _calls = [];
    private long _lastCall;

    public required AddressBook Addresses { get; init; }

    public required AddressNotes Notes { get; init; }

    public required FormerAddressees Former { get; init; }

    public required Enqueuer Enqueuer { get; init; }

    public required LogWriter Writer { get; init; }

    public required FanOutSender FanOuts { get; init; }

    public required DurableEvents Events { get; init; }

    public required OutboxReports Reports { get; init; }

    public required LogReports Jobs { get; init; }

    public required OutboxCommands Outgoing { get; init; }

    public required InboxCommands Incoming { get; init; }

    public required PredecessorMessages Predecessor { get; init; }

    /// <summary>Stores the receipts of all outcomes that their senders have not confirmed.</summary>
    public required Action StoreUnconfirmed { get; init; }

    public required Forwarder Forwarder { get; init; }

    public required QueueMonitor Monitor { get; init; }

    public required QueueDocumentMigration Migration { get; init; }

    private bool CanSend => context.Mesh.Ports.Key is not null && context.Mesh.HasState;

    /// <summary>Replies exactly once, with the result or with <see cref="MeshProtocol.Refused"/>.</summary>
    public void Execute(IQueueCommand command, Action<object> reply)
    {
        long call = ++_lastCall;
        _calls[call] = reply;
        Execute(command, call, firstUnasked: 0);
    }

    public void RefuseAll(MeshProtocol.Refused refused)
    {
        Action<object>[] replies = [.. _calls.Values];
        _calls.Clear();
        Array.ForEach(replies, reply => reply(refused));
    }

    private static bool IsRead(IQueueCommand command) => command is GetReceipt or ListQueue or GetMessage or GetContent or GetQueueUsage;

    private static string? MessageIdOf(IQueueCommand command) => command switch
    {
        GetReceipt m => m.MessageId,
        GetMessage m => m.MessageId,
        GetContent m => m.MessageId,
        CancelMessage m => m.MessageId,
        RetryMessages m => m.MessageId,
        PurgeMessages m => m.MessageId,
        _ => null,
    };

    // The documents are asked at most once for each message of a batch.
    private void Execute(IQueueCommand command, long call, int firstUnasked)
    {
        try
        {
            if (command is Enqueue or EnqueueBatch or GetReceipt or GetRegistration or GetAudience or DeleteSubscriber)
                RequireKey();
            if (command is Enqueue or EnqueueBatch or GetReceipt)
                RequireState(command);
            if (IsRead(command))
                AnswerRead(call, Read(command));
            else
                Change(command, answer => Answer(call, answer));
        }
        catch (Exception error) when (error is MeshException or IOException)
        {
            var known = error as MeshException;
            MeshProtocol.Refused refused = new(known?.Code ?? MeshErrors.Busy, error.Message) { BatchIndex = known?.BatchIndex };
            if ((refused.BatchIndex ?? 0) >= firstUnasked && TryAskDocuments(command, call, refused))
                return;
            if (IsRead(command))
                AnswerRead(call, refused);
            else
                Answer(call, refused);
        }
    }

    private void RequireKey()
    {
        if (context.Mesh.Ports.Key is null)
            throw new MeshException(MeshErrors.KeyMissing, "durable messages need a peer with a key; do not set PeerId or --peer-id");
    }

    private void RequireState(IQueueCommand command)
    {
        Enqueue? first = command is EnqueueBatch batch ? batch.Messages[0] : command as Enqueue;
        bool isFromOutbox = first?.Options.ReceiverKey is not null;
        if (!context.Mesh.HasState && !(isFromOutbox && context.Queue.Host.HasOutbox))
            throw AddressBook.NoState("this peer");
        if (context.Mesh.Settings.IsStateTemporary && first is not null && !isFromOutbox)
        {
            throw new MeshException(
                MeshErrors.NoState,
                "this peer is temporary, so a waiting message would vanish with it; send through an outbox, or give it a lasting state directory "
                + "and omit IsTemporary (--temporary)");
        }
    }

    // The documents may have the key of an unknown id, or the outcome of a message that version 0.3.0 has sent.
    private bool TryAskDocuments(IQueueCommand command, long call, MeshProtocol.Refused refused)
    {
        int index = refused.BatchIndex ?? 0;
        if (refused.Code == MeshErrors.NotFound && MessageIdOf(command) is { } text && DurableId.Parse(text) is { } id)
        {
            Migration.LookUp(id, Repeat);
            return true;
        }

        Enqueue? request = command is EnqueueBatch batch ? batch.Messages[index] : command as Enqueue;
        if (refused.Code != MeshErrors.UnknownPeer || context.Managed is not null || request?.To.MemberId is not { } member)
            return false;
        context.ReadDocuments(bucket => bucket.Writes.FindPublicKey(member), OnKey, _ => Repeat());
        return true;

        void OnKey(string? key)
        {
            if (key is not null)
                Addresses.AddWriter(member, key);
            Repeat();
        }

        void Repeat()
        {
            if (_calls.ContainsKey(call))
                Execute(command, call, index + 1);
        }
    }

    private object Read(IQueueCommand command) => command switch
    {
        GetReceipt m when Jobs.Find(m.MessageId) is { } job => Jobs.GetReceipt(job),
        GetMessage m when Jobs.Find(m.MessageId) is { } job => LogReports.Describe(job),
        GetContent m when Jobs.Find(m.MessageId) is { } job => Jobs.GetContent(job),
        GetReceipt m => Reports.GetReceipt(m.MessageId),
        ListQueue { Query.From: not null } m => Incoming.List(m.Query),
        GetMessage m when FindIncoming(m.MessageId) is { } message => Incoming.Describe(message),
        GetContent m when FindIncoming(m.MessageId) is { } message => Incoming.GetContent(message),
        ListQueue m => ListOutgoing(m.Query),
        GetMessage m => Reports.Get(m.MessageId) with { MayHaveMissedMember = FanOuts.MayHaveMissedMember(Reports.FindFanOut(m.MessageId)) },
        GetContent m => Reports.GetContent(m.MessageId),
        _ => Monitor.Measure(),
    };

    private QueuedMessage[] ListOutgoing(QueueQuery query) =>
    [
        .. Reports.List(query).Concat(Jobs.List(query, OutboxReports.PositionOf(query)).Take(query.Limit))
            .OrderBy(message => DurableId.Parse(message.MessageId)!, DurableId.BySequence).Take(query.Limit),
    ];

    // A state that a crash could still undo is not reported, unless the disk fails.
    private void AnswerRead(long call, object answer)
    {
        Action<object> reply = _calls[call];
        _calls[call] = _ => reply(answer);
        if (context.Journal.Fault is null)
            context.Journal.AfterCommit(() => Answer(call, answer));
        else
            Answer(call, answer);
    }

    private void Change(IQueueCommand command, Action<object> reply)
    {
        switch (command)
        {
            case Enqueue m: FanOuts.Enqueue(m, AfterPins(reply)); break;
            case EnqueueBatch m: Enqueuer.Enqueue(m, AfterPins(reply)); break;
            case RetryMessages m when !IsIncoming(m.MessageId, m.Query): Outgoing.Retry(m, reply); break;
            case PurgeMessages m when !IsIncoming(m.MessageId, m.Query): Outgoing.Purge(m, reply); break;
            case GetPinnedId m: reply(new PinnedId(CanSend ? Addresses.FindPin(m.Name) : null)); break;
            case GetMemberKey m: reply(CanSend ? Addresses.FindKey(m.NameOrId) : ""); break;
            case AddMemberKey m: reply(Addresses.Introduce(m.Member, m.Key)); break;
            case ForgetMembers m: Former.Forget(m.Members, reply); break;
            case GetRegistration: reply(Events.Own.GetState()); break;
            case GetAudience: ReplyAfterCommit(Events.DescribeAudience(), reply); break;
            case FindEvent m: reply(new FoundEvent(Writer.Find(m)?.ToString())); break;
            case DeleteSubscriber m: Events.Deletions.Delete(m, reply); break;
            case RestoreRegistry m: Events.Restore(m, () => reply(new Done())); break;
            case CommitQueue: CommitAll(reply); break;
            default: ReplyAfterCommit(Apply(command), reply); break;
        }
    }

    // A call may have pinned a name, which has a commit of its own.
    private Action<object> AfterPins(Action<object> reply) => answer =>
    {
        if (Notes.IsCommitting)
            ReplyAfterNotes(answer, reply);
        else
            reply(answer);
    };

    private void ReplyAfterNotes(object answer, Action<object> reply) => Notes.AfterCommit(() => reply(answer));

    private void CommitAll(Action<object> reply)
    {
        Forwarder.EndBursts();
        StoreUnconfirmed();
        Notes.AfterCommit(() => ReplyAfterCommit(new Done(), reply));
    }

    private void ReplyAfterCommit(object answer, Action<object> reply) => context.Journal.AfterCommit(() => reply(answer));

    private void Answer(long call, object answer)
    {
        if (_calls.Remove(call, out Action<object>? reply))
            reply(answer);
    }

    private object Apply(IQueueCommand command) => command switch
    {
        CancelMessage m => Outgoing.Cancel(m.MessageId),
        RejectMessage m => Incoming.Reject(m.MessageId),
        RetryMessages m => Incoming.Retry(m),
        PurgeMessages m => Incoming.Purge(m),
        DecryptMessages m => new Total(Predecessor.Decrypt(m.OldKey)),
        _ => throw new InvalidOperationException($"{command.GetType().Name} is not a queue command"),
    };

    // A message to this peer itself is managed as an outgoing one.
    private IncomingMessage? FindIncoming(string messageId) =>
        Incoming.Find(messageId) is { } found && found.Key.From != context.Self ? found : null;

    private bool IsIncoming(string? messageId, FailedQuery query) => messageId is null ? query.From is not null : FindIncoming(messageId) is not null;
}
