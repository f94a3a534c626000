using PeerPigeon.Actors.Compatibility.V030;
using PeerPigeon.Actors.Internal.Base.Diagnostics;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Internal.Features.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Wires up the durable messages of a home network on the storage actor, and routes calls and packets to their components.</summary>
/// <remarks>
/// An <i>item</i> is an encrypted message, or a receipt or cancellation of one. It goes from the sender's <i>outbox</i> to the addressee's
/// <i>inbox</i>, and <i>custodians</i> hold copies while either is offline. <i>Work</i> has no addressee: the sender assigns it to a member that
/// handles its topic. A change is confirmed only after the <i>journal</i> has committed it. The <i>ledger</i> keeps the outcomes, so that a
/// message that arrives again is not handled again. Only a <i>window</i> of each queue is in memory, and the rest is <i>spilled</i>.
/// </remarks>
internal sealed class DurableQueues
{
    private readonly QueueContext _context;
    private readonly BlockedOwners _blocked;
    private readonly AddressBook _addresses;
    private readonly FormerAddressees _former;
    private readonly Forwarder _forwarder;
    private readonly HeldItems _held;
    private readonly Receivers _receivers;
    private readonly DurableInbox _inbox;
    private readonly DurableOutbox _outbox;
    private readonly OutboxLoader _loader;
    private readonly FanOutSender _fanOuts;
    private readonly OutboxReports _reports;
    private readonly OutboxCommands _commands;
    private readonly InboxCommands _incoming;
    private readonly PredecessorMessages _predecessor;
    private readonly OfferIntake _intake;
    private readonly WorkDispatcher _dispatcher;
    private readonly WorkRunner _runner;
    private readonly CopyWaits _copies;
    private readonly V030Inbox _v030Inbox;
    private readonly V030Outbox _v030Outbox;
    private readonly QueueMonitor _monitor;
    private readonly Dictionary<long, Action<object>> _calls = [];
    private IReadOnlyList<QueueRow> _rows = [];
    private long _lastCall;
    private bool _isStarted;

    /// <param name="bucket">The default bucket. It holds the address book, and the messages for members of version 0.3.0.</param>
    /// <param name="view">Exposes the state.</param>
    /// <param name="endpoints">The handlers and subscriptions that receive the messages.</param>
    public DurableQueues(BucketStore bucket, QueueView view, EndpointRegistry endpoints)
    {
        (StorageContext storage, DocumentTable table, Writers writers, DocumentWrites writes, DocumentSync sync, BlockedOwners blocked) =
            (bucket.Context, bucket.Table, bucket.Writers, bucket.Writes, bucket.Sync, bucket.Blocked);
        QueueContext context = _context = new(storage, table.Network) { Queue = view, Endpoints = endpoints };
        QueueStore documents = new(storage, table, writers, writes);
        _blocked = blocked;
        _addresses = new(storage, table, writers, writes, blocked, new TemporaryAddressees(context));
        _former = new(context, _addresses);
        _receivers = new(context);
        _forwarder = new(context, _addresses.IsV030);
        _held = new(context, _forwarder, Describe);
        (_inbox, _outbox) = (new(context, _held, _receivers, Describe), new(context, _addresses, _forwarder, _held, Describe));
        (_v030Inbox, _v030Outbox) = (new(context, documents, _inbox, sync), new(context, documents, _outbox, _forwarder));
        _reports = new(context, _outbox, _forwarder, _v030Outbox.WasHandled);
        (_loader, _fanOuts, _commands) = (new(context, _outbox), new(context, _addresses, _outbox), new(context, _outbox, _reports));
        (_dispatcher, _runner) = (new(context, _outbox, _receivers, _held), new(context, _inbox, _receivers));
        _predecessor = new(context, _inbox);
        _intake = new(context, _held, _inbox, _predecessor, _outbox, _dispatcher, blocked.Blocks);
        _copies = new(context, _forwarder, _dispatcher, _v030Outbox.IsWriting);
        _incoming = new(context, _inbox, _held);
        BlockedTopics blockedTopics = new(_inbox, _runner, _receivers);
        _monitor = new(context, _outbox, _reports, _inbox, _incoming, _held, blockedTopics, _dispatcher.Warnings, _former);
        _addresses.Temporary.Changed += _monitor.PublishSoon;
        _receivers.BlocksChanged += _monitor.PublishSoon;
        _v030Outbox.Written += _copies.Review;
        context.Looped += packet => OnPacket(context.Self, packet, TimeSpan.Zero, channel: null);
        context.Journal.Failed += OnCommitFailed;
        table.DocumentChanged += OnDocumentChanged;
    }

    public bool IsLoaded { get; private set; }

    public bool IsCommitting => _context.Journal.IsCommitting;

    public ValueTask<IReadOnlyList<QueueRow>> LoadAsync() => _loader.LoadAsync();

    public void Restore(IReadOnlyList<QueueRow> rows) => (_rows, IsLoaded) = (rows, true);

    /// <summary>Starts delivery after the documents and the rows have been loaded. Without a key, the rows are not touched.</summary>
    public void Start()
    {
        if (!(_isStarted = _context.Mesh.Ports.Key is not null))
            return;
        foreach (QueueRow row in _context.Journal.ReadAll(_rows).Where(row => !TryLoad(row)))
        {
            MeshLog.DocumentsUnusable.To(_context.Log, "a durable message is damaged, and was dropped");
            _context.Journal.Delete(row.Number, hasBody: true);
        }

        _rows = [];
        _loader.Start();
        _inbox.Start();
        _v030Outbox.Start();
        _v030Inbox.Start();
        _former.Start();
        DropBlocked();
        OnMembers();
        _monitor.Publish();
    }

    public void OnMembers()
    {
        if (!_isStarted)
            return;
        if (_context.Mesh.HasState)
            _addresses.Observe();
        _context.Members.Update();
        if (_outbox.Successions.FindStranded().Any())
            _monitor.PublishSoon();
    }

    /// <exception cref="MeshException">It is refused.</exception>
    public void Execute(IQueueCommand command, Action<object> reply)
    {
        if (command is Enqueue or GetReceipt && (!_isStarted || !_context.Mesh.HasState))
        {
            throw _isStarted ? AddressBook.NoState("this peer")
                : new(MeshErrors.KeyMissing, "durable messages need a peer with a key; do not set PeerId or --peer-id");
        }

        if (command is GetPinnedId pin)
            reply(new PinnedId(_isStarted && _context.Mesh.HasState ? _addresses.FindPin(pin.Name) : null));
        else if (command is AddressBook.GetKey query)
            reply(_isStarted && _context.Mesh.HasState ? _addresses.FindKey(query.NameOrId) : "");
        else if (command is AddressBook.AddKey added)
            reply(_addresses.Introduce(added.Member, added.Key));
        else if (command is FormerAddressees.ForgetMembers forget)
            _former.Forget(forget.Members, reply);
        else if (command is GetReceipt or ListQueue or GetMessage or GetContent or GetQueueUsage)
            ReplyWhenStored(Read(command), reply);
        else
            Change(command, reply);
    }

    /// <summary>Calls back with null once other members have the waiting messages, or with the error.</summary>
    public void AwaitCopies(int members, TimeSpan within, Action<MeshProtocol.Refused?> then) => _copies.Begin(members, within, then);

    public void OnReceived(QueueSessions.Received received)
    {
        if (!_isStarted)
            return;
        _context.Members.OnActivity(received.Channel.Peer);
        foreach (QueuePacket? packet in PacketSegment.Read(received.Packet))
        {
            if (packet is null)
                _context.Mesh.Counters.Drop(DropReason.InvalidContent);
            else
                OnPacket(received.Channel.Peer, packet, received.Age, received.Channel);
        }
    }

    public void OnSending(PeerId member)
    {
        _context.Members.OnSending(member);
        _dispatcher.OnActivity(member);
    }

    public void OnSessionLost(PeerId member)
    {
        _forwarder.OnSessionLost(member);
        _inbox.Receipts.StoreUnconfirmed(member);
        _dispatcher.Assignments.OnSessionLost(member);
    }

    public void OnRosterChanged()
    {
        if (!_isStarted)
            return;
        _addresses.Remove(_context.IsRemoved);
        _held.DropObsolete();
        _forwarder.OnRosterChanged();
        _inbox.OnRosterChanged();
        _outbox.Successions.Review();
        _dispatcher.OnWorkersChanged();
        _monitor.PublishSoon();
    }

    public void DropBlocked()
    {
        foreach (PeerId sender in _blocked.Owners)
        {
            _held.DropFrom(sender);
            _inbox.DropFrom(sender);
        }
    }

    public void End(MeshProtocol.Refused refused)
    {
        _context.Clock.Stop();
        _receivers.End();
        _inbox.End();
        _runner.End();
        _reports.End();
        _copies.End(refused);
        _monitor.End();
        RefuseCalls(new(refused.Code, $"{refused.Message}; the change may have been stored, so use a deduplication key to repeat it safely"));
    }

    private bool TryLoad(QueueRow row)
    {
        var fields = new BinaryFieldReader(row.Head);
        var kind = (RowKind)fields.ReadCount();
        return kind switch
        {
            RowKind.Outgoing or RowKind.Kept or RowKind.FanOut or RowKind.FanOutPart => _loader.Load(kind, row.Number, ref fields),
            RowKind.Incoming or RowKind.FailedIncoming => _inbox.Load(row.Number, ref fields),
            RowKind.Held => _held.Load(row.Number, ref fields),
            RowKind.Outcomes => _context.Ledger.Load(row.Number, ref fields),
            _ => !fields.HasFailed,      // from a later version
        };
    }

    private object Read(IQueueCommand command)
    {
        try
        {
            return command switch
            {
                GetReceipt m => _reports.GetReceipt(m.MessageId),
                ListQueue { Query.From: not null } m => _incoming.List(m.Query),
                GetMessage m when FindIncoming(m.MessageId) is { } message => _incoming.Describe(message),
                GetContent m when FindIncoming(m.MessageId) is { } message => _incoming.GetContent(message),
                ListQueue m => _reports.List(m.Query),
                GetMessage m => _reports.Get(m.MessageId) with
                {
                    MayHaveMissedMember = _fanOuts.MayHaveMissedMember(_reports.FindFanOut(m.MessageId)),
                },
                GetContent m => _reports.GetContent(m.MessageId),
                _ => _monitor.Measure(),
            };
        }
        catch (Exception error) when (error is MeshException or IOException)
        {
            return new MeshProtocol.Refused((error as MeshException)?.Code ?? MeshErrors.Busy, error.Message);
        }
    }

    // A state that a crash could still undo is not reported, unless the disk fails.
    private void ReplyWhenStored(object answer, Action<object> reply)
    {
        long call = ++_lastCall;
        _calls[call] = _ => reply(answer);
        if (_context.Journal.Fault is null)
            _context.Journal.AfterCommit(() => Answer(call, answer));
        else
            Answer(call, answer);
    }

    // The answer follows the commit. Calls are tracked until then, so that none is left waiting for a disk that fails.
    private void Change(IQueueCommand command, Action<object> reply)
    {
        long call = ++_lastCall;
        try
        {
            _calls[call] = reply;
            if (command is Enqueue { IsForAll: true } fanOut)
                _fanOuts.Enqueue(fanOut, answer => Answer(call, answer));
            else if (command is RetryMessages retry && !IsIncoming(retry.MessageId, retry.Query))
                _commands.Retry(retry, answer => Answer(call, answer));
            else if (command is PurgeMessages purge && !IsIncoming(purge.MessageId, purge.Query))
                _commands.Purge(purge, answer => Answer(call, answer));
            else if (command is Enqueue enqueue)
                _outbox.Enqueue(enqueue, answer => Answer(call, answer));
            else if (Apply(command) is var result)
                _context.Journal.AfterCommit(() => Answer(call, result));
        }
        catch (Exception error) when (error is MeshException or IOException)
        {
            Answer(call, new MeshProtocol.Refused((error as MeshException)?.Code ?? MeshErrors.Busy, error.Message));
        }
    }

    private void Answer(long call, object answer)
    {
        if (_calls.Remove(call, out Action<object>? reply))
            reply(answer);
    }

    private object Apply(IQueueCommand command) => command switch
    {
        CancelMessage m => _commands.Cancel(m.MessageId),
        RetryMessages m => _incoming.Retry(m),
        PurgeMessages m => _incoming.Purge(m),
        DecryptMessages m => new Total(_predecessor.Decrypt(m.OldKey)),
        CommitQueue => StoreReceipts(),
        _ => throw new InvalidOperationException($"{command.GetType().Name} is not a queue command"),
    };

    private Done StoreReceipts()
    {
        _inbox.Receipts.StoreUnconfirmed();
        return new Done();
    }

    // A message to this peer itself is managed as an outgoing one.
    private IncomingMessage? FindIncoming(string messageId) =>
        _incoming.Find(messageId) is { } found && found.Key.From != _context.Self ? found : null;

    private bool IsIncoming(string? messageId, FailedQuery query) => messageId is null ? query.From is not null : FindIncoming(messageId) is not null;

    private void OnPacket(PeerId member, QueuePacket packet, TimeSpan age, QueueSessions.Channel? channel)
    {
        _dispatcher.OnActivity(member);
        switch (packet)
        {
            case QueuePacket.Offer m: _intake.OnOffer(member, m, age, channel); break;
            case QueuePacket.Answer m: _forwarder.OnAnswer(member, m); break;
            case QueuePacket.Handled m: _intake.OnHandled(member, m, channel); break;
            case QueuePacket.Confirmed m: _inbox.Receipts.OnConfirmed(member, m.Id); break;
            case QueuePacket.Release m: _held.OnRelease(member, m.Key); break;
            case QueuePacket.Resend: _forwarder.OnResend(member); break;
            case QueuePacket.Progress m: _outbox.OnProgress(member, m); break;
            case QueuePacket.Query m: _context.Send(member, new QueuePacket.Finished([.. m.Ids.Where(_outbox.HasFinished)]), channel); break;
            case QueuePacket.Finished m: _inbox.OnFinished(member, m); break;
            case QueuePacket.Assign m when !_blocked.Blocks(member): _runner.OnAssign(member, m, age, channel); break;
            case QueuePacket.WorkReport m: _dispatcher.Assignments.OnReport(member, m); break;
        }
    }

    private void OnDocumentChanged(EntryHead? before, EntryHead? after)
    {
        if (!_isStarted || (after ?? before) is not { } head || QueueKey.Of(head) is not { } key)
            return;
        if (key.From == _context.Self)
            _v030Outbox.OnChanged(key);
        if (key.To == _context.Self)
            _v030Inbox.OnChanged(key);
    }

    private void OnCommitFailed(string error)
    {
        _monitor.OnCommitFailed(error);
        if (_context.Journal.Fault is not null)
            RefuseCalls(new(MeshErrors.StoreFull, $"the change is not on the disk yet, and is lost if this peer stops first: {error}"));
    }

    private void RefuseCalls(MeshProtocol.Refused refused)
    {
        Action<object>[] replies = [.. _calls.Values];
        _calls.Clear();
        Array.ForEach(replies, reply => reply(refused));
    }

    private string Describe(To member) => member.MemberId is not { } id ? $"the work queue '{member.Label}'"
        : id == _context.Self ? "this peer"
        : MemberLabel.Of(id, _reports.NameOf(member) is var name && name != member.Label ? name : null);
}
