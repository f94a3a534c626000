using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Migrations;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Wires up the durable messages of a home network on the durable actor, and routes events and packets to their components.</summary>
/// <remarks>
/// An <i>item</i> is an encrypted message, or a receipt or cancellation of one. It goes from the sender's <i>outbox</i> to the addressee's
/// <i>inbox</i>, and <i>custodians</i> hold copies while either is offline. <i>Work</i> and <i>events</i> have no addressee: they wait in the
/// sender's <i>log</i>, and each of their <i>jobs</i> is assigned to a member that handles its topic. A change is confirmed only after the
/// <i>journal</i> has committed it. The <i>ledger</i> keeps the outcomes, so that a message that arrives again is not handled again. Only a
/// <i>window</i> of each queue is in memory, and the rest is <i>spilled</i>.
/// </remarks>
internal sealed class DurableQueues
{
    private readonly QueueContext _context;
    private readonly AddressNotes _notes;
    private readonly AddressBook _addresses;
    private readonly FormerAddressees _former;
    private readonly Forwarder _forwarder;
    private readonly HeldItems _held;
    private readonly Receivers _receivers;
    private readonly DurableInbox _inbox;
    private readonly DurableOutbox _outbox;
    private readonly OutboxLoader _loader;
    private readonly OutboxReports _reports;
    private readonly ReceiptWatchers _watchers;
    private readonly WorkLog _log;
    private readonly LogLoader _logLoader;
    private readonly OfferIntake _intake;
    private readonly WorkDispatcher _dispatcher;
    private readonly WorkRunner _runner;
    private readonly DurableEvents _events;
    private readonly CopyWaits _copies;
    private readonly QueueMonitor _monitor;
    private Roster? _roster;
    private bool _isStarted;

    public DurableQueues(QueueContext context)
    {
        _context = context;
        _notes = new(context);
        _addresses = new(context, _notes, new TemporaryAddressees(context));
        _former = new(context, _addresses);
        _receivers = new(context);
        _forwarder = new(context, IsInboxUnconfirmed);
        _held = new(context, _forwarder, Describe);
        _inbox = new(context, _held, _receivers, Describe);
        OutgoingQuota quota = new(context, Describe);
        _outbox = new(context, _addresses, _forwarder, _held, quota);
        Migration = new(context, _outbox, _inbox);
        _watchers = new(context);
        _reports = new(context, _outbox, _forwarder, _watchers, Migration.WasHandled);
        _loader = new(context, _outbox);
        _log = new(context, quota, _outbox.Ids, _outbox.Table.Archive);
        LogReports jobs = new(context, _log, _watchers);
        _dispatcher = new(context, _log, _receivers, _held, _watchers);
        _logLoader = new(context, _log, _outbox.Ids, _dispatcher.Backlog);
        _runner = new(context, _inbox, _receivers);
        _events = new(context, _log, jobs);
        PredecessorMessages predecessor = new(context, _inbox);
        _intake = new(context, _held, _inbox, predecessor, _outbox, _dispatcher, context.IsBlocked);
        _copies = new(context, _forwarder, _outbox.Table, _log);
        InboxCommands incoming = new(context, _inbox, _held);
        BlockedTopics blockedTopics = new(_inbox, _runner, _receivers);
        QueueStalls stalls = new(context, _outbox.Table, _dispatcher.Backlog, Describe);
        QueueMeter meter = new(context, _reports, jobs, _inbox, incoming, _held, blockedTopics, _events.Reports);
        QueueWarnings warnings = new(context, _outbox, _inbox, _held, _log, _former);
        _monitor = new(context, meter, warnings, incoming, blockedTopics, _dispatcher.Warnings, stalls, _events.Reports);
        context.Journal.Committed += _monitor.PublishSoon;
        context.Members.Changed += _monitor.OnMembersChanged;
        _dispatcher.Matched += stalls.OnMatched;
        _events.Changed += _monitor.PublishSoon;
        _addresses.Temporary.Changed += _monitor.PublishSoon;
        _receivers.BlocksChanged += _monitor.PublishSoon;
        context.Looped += OnLooped;
        context.Journal.Failed += OnCommitFailed;
        _notes.Failed += _monitor.OnCommitFailed;
        LogWriter writer = new(context, _log, _outbox, _events.Selection);
        Commands = new(context)
        {
            Addresses = _addresses, Notes = _notes, Former = _former, Events = _events, FanOuts = new(context, _addresses, _outbox),
            Enqueuer = new(context, _outbox, writer), Writer = writer, Reports = _reports, Jobs = jobs,
            Outgoing = new(context, _outbox, _reports, new LogCommands(context, _log, jobs)), Incoming = incoming, Predecessor = predecessor,
            Monitor = _monitor, StoreUnconfirmed = StoreUnconfirmed, Migration = Migration, Forwarder = _forwarder,
        };
    }

    public QueueContext Context => _context;

    public QueueCommandHandler Commands { get; }

    public QueueDocumentMigration Migration { get; }

    public bool IsCommitting => _context.Journal.IsCommitting || _notes.IsCommitting;

    /// <inheritdoc cref="OutboxLoader.LoadAsync" />
    public ValueTask<IReadOnlyList<QueueRow>> LoadAsync() => _loader.LoadAsync();

    /// <summary>Starts delivery with the results of the <see cref="QueueLoader"/>. Without a key, the rows are not touched.</summary>
    /// <exception cref="IOException">A later page of the rows cannot be read.</exception>
    public void Start(StoredNotes notes, IReadOnlyList<QueueRow> rows)
    {
        _addresses.Restore(notes.Addresses);
        _context.Blocked = [.. notes.Blocked];
        ReadDocumentFacts();
        _isStarted = _context.Mesh.Ports.Key is not null;
        if (!_isStarted)
            return;
        foreach (QueueRow row in _context.Journal.ReadAll(rows).Where(row => !TryLoad(row)))
        {
            MeshLog.DocumentsUnusable.To(_context.Log, "a durable message is damaged, and was dropped");
            _context.Journal.Delete(row.Number, hasBody: true);
        }

        new ArchivedOutcomes(_context, _outbox.Table, _log.Consumers, _monitor.PublishSoon).Start();
        _loader.Start();
        _logLoader.Start();
        _inbox.Start();
        _former.Start();
        _events.Start();
        DropBlocked();
        OnMembers();
        _monitor.Publish();
        if (_context.Documents is { QueueChanges: > 0 })
            Migration.OnDocumentsChanged();
    }

    public void OnMembers()
    {
        if (!_isStarted)
            return;
        if (_context.Mesh.HasState || _context.Queue.Host.HasOutbox)
            _addresses.Observe();
        _context.Members.Update();
        _events.Review();
        if (_outbox.Successions.FindStranded().Any())
            _monitor.PublishSoon();
    }

    /// <summary>Applies the latest <see cref="DocumentFacts"/>.</summary>
    public void OnDocumentsChanged()
    {
        if (!_isStarted)
            return;
        DocumentFacts? before = _context.Documents;
        ReadDocumentFacts();
        DocumentFacts? now = _context.Documents;
        if (now?.Blocked != before?.Blocked || now?.IsLoaded != before?.IsLoaded)
            DropBlocked();
        if (now?.QueueChanges != before?.QueueChanges)
            Migration.OnDocumentsChanged();
        if (before is { AwaitsKeys: true } && now is { AwaitsKeys: false })
            ApplyRoster();
    }

    /// <summary>Calls back with null once other members have the waiting messages, or with the error.</summary>
    public void AwaitCopies(int members, TimeSpan within, Action<MeshProtocol.Refused?> then) => _copies.Begin(members, within, then);

    public void OnReceived(QueueSessions.Received received)
    {
        if (!_isStarted)
            return;

        PeerId member = received.Channel.Peer;
        _context.Members.OnActivity(member);
        _dispatcher.OnActivity(member);
        foreach (QueuePacket? packet in PacketSegment.Read(received.Packet))
        {
            if (packet is null)
                _context.Mesh.Counters.Drop(DropReason.InvalidContent);
            else
                OnPacket(member, packet, received.Age, received.Channel);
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
        _runner.StoreUnconfirmed(member);
        _dispatcher.Assignments.OnSessionLost(member);
    }

    public void OnRosterChanged()
    {
        if (_isStarted && _context.Managed?.Roster != _roster)
            ApplyRoster();
    }

    public void End(MeshProtocol.Refused refused)
    {
        _context.Clock.Stop();
        _receivers.End();
        _inbox.End();
        _runner.End();
        _watchers.End();
        _events.End();
        _copies.End(refused);
        _monitor.End();
        Commands.RefuseAll(new MeshProtocol.Refused(
            refused.Code, $"{refused.Message}; the change may have been stored, so use a deduplication key to repeat it safely"));
    }

    private void ReadDocumentFacts()
    {
        // The two actors switch networks independently.
        if (_context.Actor.Documents.Snapshot.Facts is not { } facts || facts.Network != _context.Network)
            return;
        _context.Documents = facts;
        if (facts.IsLoaded)
            _context.Blocked = [.. facts.Blocked];
    }

    private void ApplyRoster()
    {
        _roster = _context.Managed!.Roster;
        _events.Sync.OnRosterChanged();
        OnMembers();
        _addresses.Remove(_context.IsRemoved);
        _held.DropObsolete();
        _forwarder.OnRosterChanged();
        _inbox.OnRosterChanged();
        _outbox.Successions.Review();
        _dispatcher.OnWorkersChanged();
        _monitor.PublishSoon();
    }

    private void DropBlocked()
    {
        foreach (PeerId sender in _context.Blocked.Select(blocked => blocked.Id))
        {
            _held.DropFrom(sender);
            _inbox.DropFrom(sender);
        }
    }

    private bool TryLoad(QueueRow row)
    {
        var fields = new BinaryFieldReader(row.Head);
        RowKind kind = RowKinds.Read(ref fields);
        return kind switch
        {
            RowKind.Outgoing or RowKind.Kept or RowKind.FanOut or RowKind.FanOutPart => _loader.Load(kind, row.Number, ref fields),
            RowKind.Segment => _logLoader.Load(row.Number, ref fields),
            RowKind.Incoming or RowKind.FailedIncoming => _inbox.Load(row.Number, ref fields),
            RowKind.Held => _held.Load(row.Number, ref fields),
            RowKind.Outcomes => _context.Ledger.Load(row.Number, ref fields),
            RowKind.Registration => _events.Registry.Load(row.Number, ref fields),
            RowKind.ExpectedSubscriber => _events.Expected.Load(row.Number, ref fields),
            _ => !fields.HasFailed,      // from a later version
        };
    }

    private void OnLooped(QueuePacket packet)
    {
        _dispatcher.OnActivity(_context.Self);
        OnPacket(_context.Self, packet, TimeSpan.Zero, channel: null);
    }

    private void OnPacket(PeerId member, QueuePacket packet, TimeSpan age, QueueSessions.Channel? channel)
    {
        switch (packet)
        {
            case QueuePacket.Offer m: _intake.OnOffer(member, m, age, channel); break;
            case QueuePacket.Answer m: _forwarder.OnAnswer(member, m); break;
            case QueuePacket.Handled m: _intake.OnHandled(member, m, channel); break;
            case QueuePacket.Confirmed m: _inbox.Receipts.OnConfirmed(member, m.Id); break;
            case QueuePacket.Release m: _held.OnRelease(member, m.Key); break;
            case QueuePacket.Resend: _forwarder.OnResend(member); break;
            case QueuePacket.Progress m: _outbox.OnProgress(member, m); break;
            case QueuePacket.Query { Addressee: not null } m: _outbox.OnCustodianQuery(member, m, channel); break;
            case QueuePacket.Query m: _context.Send(member, new QueuePacket.Finished([.. m.Ids.Where(_outbox.HasFinished)]), channel); break;
            case QueuePacket.Finished { Addressee: { } addressee } m: _held.OnFinished(member, addressee, m.Ids); break;
            case QueuePacket.Finished m: _inbox.OnFinished(member, m); break;
            case QueuePacket.Run m when !_context.IsBlocked(member): _runner.OnRun(member, m, age, channel); break;
            case QueuePacket.WorkReport m: _dispatcher.OnReport(member, m, channel); break;
            case QueuePacket.WorkConfirmed m: _runner.OnConfirmed(member, m); break;
            case QueuePacket.OutdatedWork m when !_context.IsBlocked(member): _runner.OnOutdatedWork(member, m, channel); break;
            case QueuePacket.RegistryQuery m: _events.Sync.OnQuery(member, m, channel); break;
            case QueuePacket.RegistryPage m: _events.Sync.OnPage(member, m); break;
        }
    }

    private void StoreUnconfirmed()
    {
        _inbox.Receipts.StoreUnconfirmed();
        _runner.StoreUnconfirmed();
    }

    private bool IsInboxUnconfirmed(PeerId sender) => _inbox.Senders.GetValueOrDefault(sender) is { IsUnconfirmed: true };

    private void OnCommitFailed(string error)
    {
        _monitor.OnCommitFailed(error);
        if (_context.Journal.Fault is null)
            return;
        Commands.RefuseAll(new MeshProtocol.Refused(
            MeshErrors.StoreFull, $"the change is not on the disk yet, and is lost if this peer stops first: {error}"));
    }

    // The bodies of all events count together, so an error about the quota has to name the subscriber that keeps them stored.
    private string DescribeSubscribers() =>
        _events.Reports.Measure().MaxBy(subscriber => subscriber.Bytes) is { Bytes: > 0 } slowest
            ? $"the subscribers, mainly '{slowest.Name}'"
            : "the subscribers";

    private string Describe(To member)
    {
        if (member == To.Subscribers)
            return DescribeSubscribers();
        if (member.SubscriberName is { } subscriber)
            return $"the subscriber '{subscriber}'";
        if (member.MemberId is not { } id)
            return $"the work queue '{member.Label}'";
        if (id == _context.Self)
            return "this peer";
        string name = _reports.NameOf(member);
        return MemberLabel.Of(id, name != member.Label ? name : null);
    }
}
