using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Compatibility.V040;
using PeerPigeon.Actors.Internal.Base.Access;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Base.Settings;
using PeerPigeon.Actors.Internal.Composition.Actors;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Actors.Internal.Overlay.Datagrams;
using PeerPigeon.Actors.Internal.Overlay.Managed;
using PeerPigeon.Actors.Internal.Overlay.Networks;
using PeerPigeon.Actors.Internal.Overlay.OnDemand;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Compatibility.Legacy.LegacyRecordProtocol;
using static PeerPigeon.Actors.Internal.Features.Documents.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Runs the documents and the durable messages of a mesh's home network (docs/documents.md).</summary>
/// <remarks>
/// It is a sibling of the network actors, so documents stay readable and writable while the mesh is disconnected or in fallback. A member has all
/// documents of the buckets that it keeps.
/// </remarks>
internal sealed class StorageActor : GuardedActor, IWithTimers, IWithUnboundedStash
{
    private static readonly TimeSpan MaintenanceInterval = TimeSpan.FromHours(6), KeysTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LoadRetryDelay = TimeSpan.FromSeconds(10);

    private readonly StorageContext _context;
    private readonly MeshView _view;
    private readonly RequestRateLimiter _rateLimiter;
    private readonly V040Visitors _visitors;
    private readonly RosterWatch? _watch;
    private readonly bool _startedAsNewcomer;
    private int? _keysAtStart;       // null once the roster has been compared
    private bool _isLoaded;
    private bool _isListed;
    private bool _knowsOtherQueues;
    private (bool Disk, bool Messages) _problems;
    private bool _isSwitching;      // waits for the commits of the former home network
    private string? _fault;
    private (HomeStorage? Home, string? Fault) _lastFailure;
    private IActorRef? _awaitingCommits;
    private HomeStorage _home;

    private StorageActor(MeshContext mesh, MeshView view, StorageMemory memory)
    {
        _view = view;
        _context = new(
            mesh, view.Overlay, view.Documents, Context.Parent, memory, new ActorClock(this, mesh.ClockOf(Context)), mesh.Ports.NewRandom(), Self,
            mesh.LogOf(Context));
        _rateLimiter = new(mesh.Settings.Dht, _context.Clock);
        (_watch, _keysAtStart) = (RosterWatch.Start(mesh.Ports.Managed, Self), mesh.Ports.Managed?.KeyCount);
        _startedAsNewcomer = mesh.Ports.Managed is { } managed && !managed.Roster.IsMember(managed.Self);
        _home = new(_context, view, memory.Home);
        _visitors = new(_context, (member, probe) => Documents.Default.Sync.Send(member, probe), OnMembers);
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    public IStash Stash { get; set; } = null!;

    private HomeDocuments Documents => _home.Documents;

    /// <summary>Creates the props for this actor.</summary>
    public static Props Props(MeshContext mesh, MeshView view, NetworkName home)
    {
        StorageMemory memory = new() { Home = home, IgnoresV030 = mesh.Ports.Managed is not null };
        return ActorFactory<StorageActor>.Props(() => new StorageActor(mesh, view, memory));
    }

    /// <inheritdoc />
    protected override void PreStart()
    {
        Load();
        RegisterWithRouter();
        _context.Clock.Every("maintenance", MaintenanceInterval, () => ForEachStore(store => store.RunMaintenance()));
    }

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
        if (HasFailed || _context.Mesh.Fault.IsSet)
            _home.End("the call was interrupted by an internal error", error: null);
        else
            _home.End("the call was interrupted by the shutdown of the mesh", MeshShutdown.HasEnded());
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        // From here on, loads and commits fail only because the storage is closed, which is no fault to report.
        if (_context.Mesh.Ports.DocumentsClosing.IsCancellationRequested)
        {
            MeshException ended = MeshShutdown.HasEnded();
            RefuseStashed(new(ended.Code, ended.Message));
            UnansweredCalls.Refuse(message, Sender, ended.Code, ended.Message);
            return;
        }

        bool hadUnshared = _view.Documents.OnlyInMemory > 0;
        switch (message)
        {
            case not (DocumentCommits.Committed or ActorClock.Due) when _isSwitching: Stash.Stash(); break;
            case Loaded m: OnLoaded(m); break;
            case MeshProtocol.UseStorage { Command: AwaitCatchUp } m when !_isLoaded && IsOpen(m.Bucket): OnCall(m); break;
            case MeshProtocol.UseStorage when _fault is not null && !_isLoaded: Stash.Stash(); Load(); break;
            case MeshProtocol.UseStorage when !_isLoaded: Stash.Stash(); break;
            case MeshProtocol.UseStorage when _context.Memory.AwaitsKeys && _context.Mesh.Ports.Managed!.Admission.Error is null: AwaitKeys(); break;
            case MeshProtocol.UseStorage m: OnCall(m); break;
            case RosterProtocol.Changed: IfLoaded(OnRosterChanged); break;
            case MoveHome when _isLoaded && _home.IsCommitting: _isSwitching = true; Stash.Stash(); break;
            case MoveHome m: OnMoveHome(m.Network); break;
            case DocumentCommits.Committed m: m.Owner.OnCommitted(m); break;
            case CommitDocuments: _awaitingCommits = Sender; break;
            case Connecting: IfLoaded(Documents.OnJoining); break;
            case RouterStarted: RegisterWithRouter(); break;
            case HomeCounted m: OnHomeCounted(m); break;
            case OnDemandProtocol.LinksChanged m: _context.Memory.OnDemandLinks = m.Links; break;
            case LinkTable m: OnMembers(_context.Memory.Set(_visitors.Filter(m))); break;
            case MembersProtocol.MembersChanged m: OnMembers(_context.Memory.Set(_visitors.Filter(m))); break;
            case QueueSessions.Received m: OnQueuePacket(m); break;
            case QueueSessions.Sending m: IfLoaded(() => Array.ForEach(m.Peers, _home.Queues.OnSending)); break;
            case QueueSessions.Closed m: IfLoaded(() => _home.Queues.OnSessionLost(m.Peer)); break;
            case NetworkRouterProtocol.Heard m: IfLoaded(() => Documents.Default.Sync.OnReceived(m, _rateLimiter)); break;
            case UnicastReceived m when m.Network == _home.Network: _visitors.OnReceived(m.From); IfLoaded(() => Documents.OnMessage(m)); break;
            case LegacyStored m when m.Record.Network == _home.Network && Documents.Default.Bucket.IsKept:
                IfLoaded(() => Documents.Default.Legacy.OnStore(m.Record)); break;
            case LegacyLinked m when m.Network == _home.Network: IfLoaded(Documents.Default.OnLegacyLinked); break;
            case UnicastReceived or LegacyStored or LegacyLinked: break;      // from a former home network, or not kept
            case FindForLegacyPeer m: OnFindForLegacyPeer(m); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }

        Documents.PublishCounts();
        NotifyMonitor();
        if (hadUnshared && _view.Documents.OnlyInMemory == 0 && _view.Endpoints.IsStopping)
            _view.Queue.Messaging?.Tell(new MessagingProtocol.DocumentsShared(), ActorRefs.NoSender);
        if (_isSwitching && !_home.IsCommitting)
        {
            _isSwitching = false;
            Stash.UnstashAll();
        }

        if (_awaitingCommits is not null && !(_isLoaded && Documents.Buckets.All.Any(store => store.IsCommitting)))
        {
            _awaitingCommits.Tell(new Done());
            _awaitingCommits = null;
        }
    }

    // Messages that arrive before loading completes are ignored; a later comparison recovers their entries.
    private void IfLoaded(Action then)
    {
        if (_isLoaded)
            then();
    }

    private void ForEachStore(Action<BucketStore> then) => IfLoaded(() => Array.ForEach([.. Documents.Active], then));

    private bool IsOpen(BucketName bucket) => Documents.Buckets.Find(Documents.Buckets.IdOf(bucket)) is not null;

    // Lists the stored buckets, and then loads one after the other. After a failure it continues with the step that failed.
    private void Load()
    {
        _fault = null;
        _context.Clock.Cancel(nameof(Load));
        HomeStorage home = _home;
        IDocumentStorage storage = _context.Mesh.Ports.Documents;
        Loaded? step;
        do
            step = Next();
        while (step is not null && Apply(step));

        Loaded? Next()
        {
            if (!_isListed)
            {
                return Await(storage.ListNetworksAsync(), names =>
                {
                    home.Documents.Buckets.AddStored(names);
                    _isListed = true;
                });
            }

            if (home.Documents.Buckets.All.FirstOrDefault(store => !store.IsLoaded) is { } next)
            {
                return storage is IIndexedDocumentStorage indexed
                    ? Await(indexed.LoadIndexAsync(next.Network), next.Restore)
                    : Await(storage.LoadAsync(next.Network), next.Restore);
            }

            if (!home.Queues.IsLoaded)
                return Await(home.Queues.LoadAsync(), home.Queues.Restore);
            if (!_knowsOtherQueues)
            {
                return Await(_view.Queue.OtherNetworks.ReloadAsync(storage, home.Network, _context.Log), found =>
                    (_view.Queue.OtherNetworks, _knowsOtherQueues) = (found, true));
            }

            (_isLoaded, _context.Memory.AwaitsKeys) = (true, _startedAsNewcomer && _keysAtStart is not null && HasUnreadable());
            try
            {
                home.Start();
            }
            catch (IOException error)
            {
                // The later pages of a backlog are read only now.
                Unload(home.Network, error.Message);
                return new(_home, Use: null, error);
            }

            _lastFailure = default;
            Stash.UnstashAll();
            if (_watch is not null)
                Self.Tell(RosterProtocol.Changed.Instance);
            return null;
        }

        Loaded? Await<T>(ValueTask<T> read, Action<T> use)
        {
            if (read.IsCompletedSuccessfully)
                return Found(read.Result);
            read.AsTask().PipeTo(Self, useConfigureAwait: true, success: Found, failure: error => new Loaded(home, Use: null, error));
            return null;

            Loaded Found(T found) => new(home, () => use(found), Error: null);
        }
    }

    private void OnLoaded(Loaded loaded)
    {
        if (loaded.Home == _home && !_isLoaded && Apply(loaded))
            Load();
    }

    // All rows are read before the first is added, so a failure leaves the table empty for the next attempt.
    private bool Apply(Loaded step)
    {
        try
        {
            _fault = step.Error?.Message;
            step.Use?.Invoke();
        }
        catch (IOException error)
        {
            _fault = error.Message;
        }

        if (_fault is null)
            return true;
        if (_lastFailure.Home != _home)
            Documents.OnJoining();      // only once, so that a wait for the catch-up times out
        if (_lastFailure.Fault != _fault)
            MeshLog.DocumentsUnusable.To(_context.Log, _fault);
        _lastFailure = (_home, _fault);

        // A peer that only receives makes no call that would try again.
        _context.Clock.Once(nameof(Load), LoadRetryDelay, Load);
        RefuseStashed(new(MeshErrors.StoreFull, $"the documents cannot be used: {_fault}"));
        return false;
    }

    private void OnMoveHome(NetworkName home)
    {
        if (home == _home.Network)
            return;
        MeshException changed = NetworkRules.Changed(_home.Network);
        RefuseStashed(new(changed.Code, changed.Message));
        Documents.ResetFeeds();
        _visitors.Clear();
        _context.Clock.Cancel(nameof(LegacyGracePeriod));
        _context.Memory.Clear();
        Reload(_context.Memory.Home = home, "the mesh has changed its home network", changed);
    }

    // The documents of an adopted network, or of a peer that has lost its roster, were loaded before their keys arrived.
    private void OnRosterChanged()
    {
        ManagedNetwork managed = _context.Mesh.Ports.Managed!;
        ForEachStore(store => store.Sync.CatchUp.GiveUpIfRemoved());
        bool hasNewKeys = managed.HasCompared && managed.KeyCount > _keysAtStart;
        _keysAtStart = managed.HasCompared ? null : _keysAtStart;
        if (_context.Memory.AwaitsKeys ? managed.HasCompared : hasNewKeys && HasUnreadable())
            Reload(_home.Network, "the keys of the documents have arrived");
        else
            _home.OnRosterChanged(managed.Roster);
    }

    private bool HasUnreadable() => Documents.Buckets.All.Any(store => DocumentUsage.CountUnreadable(store.Table) > 0);

    // The keys follow the admission with the first link. Until then a read would find nothing, and their arrival would interrupt a write.
    private void AwaitKeys()
    {
        Stash.Stash();
        if (_context.Clock.IsRunning(nameof(AwaitKeys)))
            return;
        _context.Clock.Once(nameof(AwaitKeys), KeysTimeout, () => IfLoaded(() => RefuseStashed(
            new(MeshErrors.NotConnected, $"waiting for a member of '{_home.Network}' to send the keys of the documents"))));
    }

    private void Reload(NetworkName home, string reason, MeshException? error = null)
    {
        Unload(home, reason, error);
        Load();
    }

    private void Unload(NetworkName home, string reason, MeshException? error = null)
    {
        _home.End(reason, error);
        (_isLoaded, _isListed, _knowsOtherQueues) = (false, false, false);
        _home = new(_context, _view, home);
    }

    // The registration is lost if the network's actors have not started; they request it again when they start.
    private void RegisterWithRouter()
    {
        _context.Networks.Tell(
            new NetworkProtocol.ToRouter(_home.Network, new NetworkRouterProtocol.Serve(Subtypes.Document, Self)), ActorRefs.NoSender);
        IfLoaded(Documents.OnJoining);
    }

    private void OnHomeCounted(HomeCounted counted)
    {
        if (counted.OnlyLegacyPeers == 0)
        {
            _context.Clock.Cancel(nameof(LegacyGracePeriod));
            SetAlone(counted.IsAlone);
        }
        else if (!_context.Clock.IsRunning(nameof(LegacyGracePeriod)))
        {
            TimeSpan grace = LegacyGracePeriod(counted.OnlyLegacyPeers);

            // A native member that has lost its hub is not counted, but may still be linked.
            _context.Clock.Once(nameof(LegacyGracePeriod), grace, () => SetAlone(_context.Memory.Holders.IsEmpty));
        }
    }

    // A legacy peer that is introduced before it is counted can hide a native member. Beyond 8 peers, a hub delays its counts by up to 5 s
    // (hub.counts-interval), and this peer and the hidden one are two of them.
    private static TimeSpan LegacyGracePeriod(int legacyPeers) => TimeSpan.FromSeconds(legacyPeers + 2 > 8 ? 6 : 1);

    private void SetAlone(bool isAlone)
    {
        _context.Memory.IsAlone = isAlone;
        if (isAlone)
            ForEachStore(store => store.Sync.CatchUp.OnAlone());
    }

    private void OnMembers(bool isAnyNew) => IfLoaded(() => _home.OnMembers(isAnyNew));

    private void OnQueuePacket(QueueSessions.Received received)
    {
        received.Channel.OnRead(received);
        if (_isLoaded && received.Network == _home.Network)
            _home.Queues.OnReceived(received);
    }

    private void NotifyMonitor()
    {
        (bool, bool) before = _problems;
        _problems = ((_view.StorageFault() ?? _view.Documents.Shortage) is not null, _view.Queue.Warnings.Length > 0);
        if (_problems != before)
            _context.Mesh.Monitor?.Tell(new MonitorProtocol.Review());
    }

    private void OnCall(MeshProtocol.UseStorage call)
    {
        try
        {
            _home.Execute(call, Sender);
        }
        catch (MeshException refused)
        {
            Sender.Tell(new MeshProtocol.Refused(refused.Code, refused.Message));
        }
    }

    private void RefuseStashed(MeshProtocol.Refused refused)
    {
        foreach (Envelope call in Stash.ClearStash())
            UnansweredCalls.Refuse(call.Message, call.Sender, refused.Code, refused.Message);
    }

    private void OnFindForLegacyPeer(FindForLegacyPeer find)
    {
        DhtRecord? found = _isLoaded && find.Query.Key.Network == _home.Network ? Documents.Default.Legacy.OnLookUp(find.Query.Key) : null;
        Sender.Tell(new FoundForLegacyPeer(find, found));
    }

    /// <summary>The result of one step of loading: an action that uses what was read, or the error.</summary>
    private sealed record Loaded(HomeStorage Home, Action? Use, Exception? Error) : IDeadLetterSuppression;
}
