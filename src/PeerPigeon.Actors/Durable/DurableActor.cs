using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Runs the durable messages of a mesh's home network. It shares a file with the <see cref="StorageActor"/>, but no rows.</summary>
/// <remarks>Its reads wait for commits, so with a real disk it runs on the <see cref="BlockingDispatcher"/>.</remarks>
internal sealed class DurableActor : GuardedActor, IWithTimers, IWithUnboundedStash
{
    private static readonly TimeSpan LoadRetryDelay = TimeSpan.FromSeconds(10);

    private readonly DurableActorContext _context;
    private readonly MeshView _view;
    private readonly StorageProblems _problems;
    private readonly RosterWatch? _watch;
    private DurableQueues _queues;
    private Phase _phase;
    private string? _loggedFault;

    private DurableActor(MeshContext mesh, MeshView view, IActorRef storage, StorageProblems problems, QueueMemory memory)
    {
        _view = view;
        _problems = problems;
        _context = new(mesh, view.Overlay, view.Documents, memory, new ActorClock(this, mesh.ClockOf(Context)), Self, storage, mesh.LogOf(Context));
        _watch = RosterWatch.Start(mesh.Ports.Managed, Self);
        _queues = CreateQueues();

        // The parent may not have set it yet, and no change of the documents' facts may be missed once they have been read.
        Interlocked.Exchange(ref view.Queue.Durable, Self);
    }

    private enum Phase
    {
        /// <summary>Calls wait. Packets are dropped, and their senders repeat them.</summary>
        Loading,

        /// <summary>Loading has failed. A timer or the next call tries again.</summary>
        Unusable,

        Running,

        /// <summary>All messages wait for the commits of the former home network.</summary>
        Switching,
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    public IStash Stash { get; set; } = null!;

    private NetworkName Network => _queues.Context.Network;

    /// <summary>Creates the props for this actor.</summary>
    public static Props Props(ActorSystem system, MeshContext mesh, MeshView view, NetworkName home, IActorRef storage, StorageProblems problems)
    {
        QueueMemory memory = new(home);
        Props props = ActorFactory<DurableActor>.Props(() => new DurableActor(mesh, view, storage, problems, memory));
        return mesh.Ports.Documents is SqliteDocumentStorage ? props.WithDispatcher(BlockingDispatcher.RegisterIn(system)) : props;
    }

    /// <summary>
    /// Whether a storage call comes to this actor first. A wait for the copies of the default bucket also covers durable messages, so this actor
    /// waits for those, and then passes the call on to the storage actor.
    /// </summary>
    public static bool Handles(MeshProtocol.UseStorage call)
    {
        if (call.Command is not AwaitCopies)
            return false;
        return call.BucketId is { } id ? id == BucketName.DefaultId : call.Bucket.IsDefault;
    }

    /// <inheritdoc />
    protected override void PreStart() => Load();

    /// <inheritdoc />
    protected override void PreRestart(Exception reason, object message)
    {
        Stash.UnstashAll();
        base.PreRestart(reason, message);
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _watch?.Stop();
        _queues.End(HasFailed || _context.Mesh.Fault.IsSet
            ? new MeshProtocol.Refused(MeshErrors.Internal, "the call was interrupted by an internal error; try again")
            : RefusalOf(MeshShutdown.HasEnded()));
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        // From here on, loads and commits fail only because the storage is closed, which is no fault to report.
        if (_context.Mesh.Ports.DocumentsClosing.IsCancellationRequested)
        {
            Stash.Stash();
            RefuseStashed(RefusalOf(MeshShutdown.HasEnded()));
            return;
        }

        switch (message)
        {
            case ActorClock.Due m: m.Call(); break;
            case var _ when _phase == Phase.Switching: Stash.Stash(); break;
            case QueueSessions.Received m: OnPacket(m); break;
            case QueueCallSender.Calls or MeshProtocol.UseQueues or MeshProtocol.UseStorage when _phase != Phase.Running: WaitForLoad(); break;
            case QueueCallSender.Calls m: m.Run(call => Execute(call.Command, call.Reply)); break;
            case MeshProtocol.UseQueues m: Execute(m, Sender.Tell); break;
            case MeshProtocol.UseStorage { Command: AwaitCopies wait } m: OnAwaitCopies(m, wait, Sender); break;
            case QueueSessions.Sending or QueueSessions.Closed when _phase != Phase.Running: break;
            case QueueSessions.Sending m: Array.ForEach(m.Peers, _queues.OnSending); break;
            case QueueSessions.Closed m: _queues.OnSessionLost(m.Peer); break;
            case LinkTable m: _context.Memory.Links = m; _queues.OnMembers(); break;
            case MembersProtocol.MembersChanged m: _context.Memory.Directory = m; _queues.OnMembers(); break;
            case OnDemandProtocol.LinksChanged m: _context.Memory.OnDemandLinks = m.Network == Network ? m.Links : []; break;
            case RosterProtocol.Changed: _queues.OnRosterChanged(); break;
            case DocumentFacts.Changed m: OnDocumentsChanged(m); break;
            case MoveHome m: OnMoveHome(m.Network); break;
            default: Unhandled(message); break;
        }

        // The answers to the last commit are deferred, and come first.
        if (_phase == Phase.Switching && !_queues.IsCommitting)
            _queues.Context.Clock.Next(FinishSwitch);
        _problems.Review();
    }

    private static MeshProtocol.Refused RefusalOf(MeshException error) => new(error.Code, error.Message);

    private DurableQueues CreateQueues() =>
        new(new QueueContext(_context, _context.Memory.Home) { Queue = _view.Queue, Endpoints = _view.Endpoints });

    private void Unload(MeshProtocol.Refused refused)
    {
        _queues.End(refused);
        _queues = CreateQueues();
    }

    private void Load()
    {
        _phase = Phase.Loading;
        _context.Clock.Cancel(nameof(Load));
        new QueueLoader(_queues, OnLoaded).Begin();
    }

    private void OnLoaded(string? fault)
    {
        if (fault is not null)
        {
            OnLoadFailed($"the durable messages cannot be used: {fault}");
            return;
        }

        _phase = Phase.Running;
        _loggedFault = null;
        _queues.OnRosterChanged();
        Stash.UnstashAll();
    }

    private void OnLoadFailed(string fault)
    {
        MeshProtocol.Refused refused = new(MeshErrors.StoreFull, fault);
        _phase = Phase.Unusable;
        Unload(refused);
        _view.Queue.Publish(queues => queues with { Warnings = _context.Mesh.Ports.Key is null ? [] : [new(fault)] });
        RefuseStashed(refused);
        if (_loggedFault != fault)
            MeshLog.DocumentsUnusable.To(_context.Log, fault);
        _loggedFault = fault;

        // A peer that only receives makes no call that would try again.
        _context.Clock.Once(nameof(Load), LoadRetryDelay, Load);
    }

    private void WaitForLoad()
    {
        Stash.Stash();
        if (_phase == Phase.Unusable)
            Load();
    }

    private void OnMoveHome(NetworkName home)
    {
        if (home == Network)
            return;
        RefuseStashed(RefusalOf(NetworkRules.Changed(Network)));
        _context.Memory.MoveTo(home);
        if (_phase == Phase.Running)
            _phase = Phase.Switching;
        else
            LoadNewHome();
    }

    private void FinishSwitch()
    {
        _queues.Commands.StoreUnconfirmed();
        if (!_queues.IsCommitting)
            LoadNewHome();
    }

    private void LoadNewHome()
    {
        Unload(RefusalOf(NetworkRules.Changed(Network)));
        Stash.UnstashAll();
        Load();
    }

    private void Execute(MeshProtocol.UseQueues call, Action<object> reply)
    {
        if (call.Network is { } begunIn && begunIn != Network)
            reply(RefusalOf(NetworkRules.Changed(begunIn)));
        else
            _queues.Commands.Execute(call.Command, reply);
    }

    // Durable messages come first, because those for older members become documents.
    private void OnAwaitCopies(MeshProtocol.UseStorage call, AwaitCopies wait, IActorRef replyTo)
    {
        MonotonicTime start = _context.Clock.Now;
        _queues.AwaitCopies(wait.Members, wait.Within, refused =>
        {
            TimeSpan left = wait.Within - (_context.Clock.Now - start);
            if (refused is null)
                _context.Storage.Tell(call with { Command = wait with { Within = left }, Network = Network }, replyTo);
            else
                replyTo.Tell(refused);
        });
    }

    private void OnPacket(QueueSessions.Received received)
    {
        received.Channel.OnRead(received);
        if (_phase == Phase.Running && received.Network == Network)
            _queues.OnReceived(received);
    }

    private void OnDocumentsChanged(DocumentFacts.Changed changed)
    {
        _queues.OnDocumentsChanged();
        if (changed.Answer is { } answer)
            Sender.Tell(answer);
    }

    private void RefuseStashed(MeshProtocol.Refused refused) => UnansweredCalls.RefuseAll(Stash, refused);
}
