using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Migrations;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Legacy.LegacyRecordProtocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Runs the documents of a mesh's home network (docs/build/documents.md).</summary>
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
    private readonly StorageProblems _problems;
    private readonly RosterWatch? _watch;
    private readonly KeyWatch _keyWatch;
    private readonly bool _startedAsNewcomer;
    private int? _keysAtStart;       // null once the roster has been compared
    private Phase _phase;
    private bool _isListed;      // whether the stored buckets are known
    private string? _fault;      // why the last attempt to load has failed, until the next one begins
    private (HomeDocuments? Home, string? Fault) _lastFailure;
    private IActorRef? _awaitingCommits;
    private long _queueChanges;
    private Roster? _roster;

    private StorageActor(MeshContext mesh, MeshView view, StorageProblems problems, StorageMemory memory)
    {
        _view = view;
        _problems = problems;
        _context = new(
            mesh, view.Overlay, view.Documents, Context.Parent, memory, new ActorClock(this, mesh.ClockOf(Context)), mesh.Ports.NewRandom(), Self,
            mesh.LogOf(Context));
        _watch = RosterWatch.Start(mesh.Ports.Managed, Self);
        _keyWatch = new KeyWatch(mesh.Ports.Networks, Self);
        _keysAtStart = mesh.Ports.Managed?.KeyCount;
        _startedAsNewcomer = mesh.Ports.Managed is { } managed && !managed.Roster.IsMember(managed.Self);
        Documents = new(_context, memory.Home);
    }

    private enum Phase
    {
        /// <summary>Calls wait. Messages of other members are dropped, and a later comparison recovers their entries.</summary>
        Loading,

        Running,

        /// <summary>All messages wait for the running commits, after which the documents are loaded again.</summary>
        Switching,
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    public IStash Stash { get; set; } = null!;

    private HomeDocuments Documents { get; set; }

    private bool IsLoaded => _phase != Phase.Loading;

    private bool IsCommitting => IsLoaded && Documents.IsCommitting;

    /// <summary>Creates the props for this actor.</summary>
    public static Props Props(MeshContext mesh, MeshView view, NetworkName home, StorageProblems problems)
    {
        StorageMemory memory = new() { Home = home };
        return ActorFactory<StorageActor>.Props(() => new StorageActor(mesh, view, problems, memory));
    }

    /// <inheritdoc />
    protected override void PreStart()
    {
        Load();
        PublishFacts();
        IfLoaded(Documents.OnJoining);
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
        _keyWatch.Stop();
        if (HasFailed || _context.Mesh.Fault.IsSet)
            End("the call was interrupted by an internal error", error: null);
        else
            End("the call was interrupted by the shutdown of the mesh", MeshShutdown.HasEnded());
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        // From here on, loads and commits fail only because the storage is closed, which is no fault to report.
        if (_context.Mesh.Ports.DocumentsClosing.IsCancellationRequested)
        {
            MeshException ended = MeshShutdown.HasEnded();
            RefuseStashed(new MeshProtocol.Refused(ended.Code, ended.Message));
            UnansweredCalls.Refuse(message, Sender, new MeshException(ended.Code, ended.Message));
            return;
        }

        bool hadUnshared = _view.Documents.Snapshot.OnlyInMemory > 0;
        switch (message)
        {
            case ActorClock.Due m: m.Call(); break;
            case DocumentCommits.Committed m: m.Owner.OnCommitted(m); break;
            case not null when _phase == Phase.Switching: Stash.Stash(); break;
            case Loaded m: OnLoaded(m); break;
            case MeshProtocol.UseStorage m: OnCall(m); break;
            case DocumentRead m: OnRead(m); break;
            case CommitDocuments: _awaitingCommits = Sender; break;
            case HandOverDocuments: OnHandOver(Sender); break;
            case ReportLastCopies: IfLoaded(Documents.ReportLastCopies); Sender.Tell(new Done()); break;
            case MoveHome m: OnMoveHome(m.Network); break;
            case RosterProtocol.Changed: IfLoaded(OnRosterChanged); break;
            case KeyWatch.Rotated m: OnKeyRotated(m); break;
            case Connecting or RouterStarted: IfLoaded(Documents.OnJoining); break;
            case HomeCounted m: OnHomeCounted(m); break;
            case OnDemandProtocol.LinksChanged m: OnDemandLinksChanged(m); break;
            case LinkTable m: OnMembers(_context.Memory.Set(m)); break;
            case MembersProtocol.MembersChanged m: OnMembers(_context.Memory.Set(m)); break;
            case DocumentDatagramReceived m: OnUnicast(m); break;
            case LegacyStored m: OnLegacyStored(m.Record); break;
            case LegacyLinked m: OnLegacyLinked(m.Network); break;
            case FindForLegacyPeer m: OnFindForLegacyPeer(m); break;
            default: Unhandled(message); break;
        }

        PublishState(hadUnshared);
        ContinueAfterCommits();
    }

    /// <param name="hadUnshared">Whether some writes existed only in this process before the last message.</param>
    private void PublishState(bool hadUnshared)
    {
        Documents.PublishCounts();
        PublishFacts();
        _problems.Review();
        if (hadUnshared && _view.Documents.Snapshot.OnlyInMemory == 0 && _view.Endpoints.IsStopping)
            _view.Queue.Messaging?.Tell(new MessagingProtocol.DocumentsShared(), ActorRefs.NoSender);
    }

    private void ContinueAfterCommits()
    {
        if (_phase == Phase.Switching && !IsCommitting)
        {
            _phase = Phase.Running;
            Stash.UnstashAll();
        }

        if (_awaitingCommits is not null && !IsCommitting)
        {
            _awaitingCommits.Tell(new Done());
            _awaitingCommits = null;
        }
    }

    private void IfLoaded(Action then)
    {
        if (IsLoaded)
            then();
    }

    private void ForEachStore(Action<BucketStore> then) => IfLoaded(() => Array.ForEach([.. Documents.Active], then));

    private bool IsOpen(BucketName bucket) => Documents.Buckets.Find(Documents.Buckets.IdOf(bucket)) is not null;

    // Lists the stored buckets, and then loads one after the other. After a failure it continues with the step that failed.
    private void Load()
    {
        _fault = null;
        _context.Clock.Cancel(nameof(Load));
        while (ReadNext() is { } step)
        {
            if (!TryApply(step))
                return;
        }
    }

    /// <returns>The step, if the storage has answered at once. Null if it arrives as a message, or if all has been loaded.</returns>
    private Loaded? ReadNext()
    {
        IDocumentStorage storage = _context.Mesh.Ports.Documents;
        if (!_isListed)
            return Await(storage.ListNetworksAsync(), OnListed);
        if (Documents.Buckets.All.FirstOrDefault(store => !store.IsLoaded) is { } next)
        {
            return storage is IIndexedDocumentStorage indexed
                ? Await(indexed.LoadIndexAsync(next.Network), next.Restore)
                : Await(storage.LoadAsync(next.Network), next.Restore);
        }

        StartRunning();
        return null;
    }

    private Loaded? Await<T>(ValueTask<T> read, Action<T> use)
    {
        HomeDocuments home = Documents;
        if (read.IsCompletedSuccessfully)
            return Found(read.Result);
        read.AsTask().PipeTo(Self, useConfigureAwait: true, success: Found, failure: error => new Loaded(home, Use: null, error));
        return null;

        Loaded Found(T found) => new(home, () => use(found), Error: null);
    }

    private void OnListed(IReadOnlyList<NetworkName> stored)
    {
        Documents.Buckets.AddStored(stored);
        _isListed = true;
    }

    private void StartRunning()
    {
        _phase = Phase.Running;
        _context.Memory.AwaitsKeys = _startedAsNewcomer && _keysAtStart is not null && HasUnreadable();
        Documents.Start();
        QueueDocuments.Watch(Documents.Default, () => _queueChanges++);
        _lastFailure = default;
        Stash.UnstashAll();
        if (_watch is not null)
            Self.Tell(RosterProtocol.Changed.Instance);
    }

    private void OnLoaded(Loaded loaded)
    {
        if (loaded.Home != Documents || IsLoaded)
            return;
        if (TryApply(loaded))
            Load();
    }

    // All rows are read before the first is added, so a failure leaves the table empty for the next attempt.
    private bool TryApply(Loaded step)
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
        if (_lastFailure.Home != Documents)
            Documents.OnJoining();      // only once, so that a wait for the catch-up times out
        if (_lastFailure.Fault != _fault)
            MeshLog.DocumentsUnusable.To(_context.Log, _fault);
        _lastFailure = (Documents, _fault);

        // A peer that only receives makes no call that would try again.
        _context.Clock.Once(nameof(Load), LoadRetryDelay, Load);
        RefuseStashed(new MeshProtocol.Refused(MeshErrors.StoreFull, $"the documents cannot be used: {_fault}"));
        return false;
    }

    private void OnHandOver(IActorRef replyTo)
    {
        if (IsLoaded)
            Documents.HandOver(() => replyTo.Tell(new Done()));
        else
            replyTo.Tell(new Done());
    }

    private void OnMoveHome(NetworkName home)
    {
        if (IsCommitting)
        {
            StashUntilCommitted();
            return;
        }

        if (home == Documents.Network)
            return;
        MeshException changed = NetworkRules.Changed(Documents.Network);
        RefuseStashed(new MeshProtocol.Refused(changed.Code, changed.Message));
        Documents.ResetFeeds();
        _context.Clock.Cancel(nameof(LegacyGracePeriod));
        _context.Memory.Clear();
        _context.Memory.Home = home;
        Reload(home, "the mesh has changed its home network", changed);
    }

    // The documents of an adopted network, or of a peer that has lost its roster, were loaded before their keys arrived.
    private void OnRosterChanged()
    {
        ManagedNetwork managed = _context.Mesh.Ports.Managed!;
        ForEachStore(store => store.Sync.CatchUp.GiveUpIfRemoved());
        bool hasNewKeys = managed.HasCompared && managed.KeyCount > _keysAtStart;
        if (managed.HasCompared)
            _keysAtStart = null;
        bool haveKeysArrived = _context.Memory.AwaitsKeys ? managed.HasCompared : hasNewKeys && HasUnreadable();
        if (haveKeysArrived)
        {
            Reload(Documents.Network, "the keys of the documents have arrived");
            return;
        }

        if (managed.Roster != _roster)
        {
            _roster = managed.Roster;
            Documents.OnMembers(isAnyNew: false);
        }

        Documents.RetryRefused();
    }

    // Whether an entry is readable was determined when it arrived or was loaded.
    private void OnKeyRotated(KeyWatch.Rotated rotated)
    {
        if (!IsLoaded)
        {
            Stash.Stash();
            return;
        }

        if (!rotated.HasDroppedKey && !HasUnreadable())
            return;
        if (IsCommitting)
            StashUntilCommitted();
        else
            Reload(Documents.Network, "the network key has been rotated");
    }

    private void StashUntilCommitted()
    {
        _phase = Phase.Switching;
        Stash.Stash();
    }

    private bool HasUnreadable() => Documents.Buckets.All.Any(store => DocumentUsage.CountUnreadable(store.Table) > 0);

    // The keys follow the admission with the first link. Until then a read would find nothing, and their arrival would interrupt a write.
    private void AwaitKeys()
    {
        Stash.Stash();
        if (_context.Clock.IsRunning(nameof(AwaitKeys)))
            return;
        _context.Clock.Once(nameof(AwaitKeys), KeysTimeout, () => IfLoaded(() => RefuseStashed(
            new MeshProtocol.Refused(MeshErrors.NotConnected, $"waiting for a member of '{Documents.Network}' to send the keys of the documents"))));
    }

    private void Reload(NetworkName home, string reason, MeshException? error = null)
    {
        End(reason, error);
        _phase = Phase.Loading;
        _isListed = false;
        _roster = null;
        Documents = new(_context, home);
        Load();
    }

    // Fails all pending calls. Those that only wait get the error, or an internal one if that is null.
    private void End(string reason, MeshException? error) =>
        Documents.End(reason, new MeshProtocol.Refused(error?.Code ?? MeshErrors.Internal, error?.Message ?? $"{reason}; try again"));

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
            _context.Clock.Once(nameof(LegacyGracePeriod), grace, () => SetAlone(_context.Memory.Keepers.Count == 0));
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

    private void OnMembers(bool isAnyNew) => IfLoaded(() => Documents.OnMembers(isAnyNew));

    private void OnRead(DocumentRead read)
    {
        try
        {
            if (read.Network != Documents.Network)
                throw NetworkRules.Changed(read.Network);
            if (IsLoaded)
                read.Read(Documents.Default);
            else if (_fault is null)
                Stash.Stash();
            else
                throw new MeshException(MeshErrors.StoreFull, $"the documents cannot be used: {_fault}");
        }
        catch (MeshException refused)
        {
            read.Fail(refused);
        }
    }

    private void TellDurable(object message) => _view.Queue.Durable?.Tell(message, ActorRefs.NoSender);

    private void PublishFacts()
    {
        DocumentFacts facts = new(Documents.Network, IsLoaded, _context.Memory.AwaitsKeys, Documents.Default.Blocked.Owners, _queueChanges);
        if (facts == _view.Documents.Snapshot.Facts)
            return;
        _view.Documents.Publish(store => store with { Facts = facts });
        TellDurable(new DocumentFacts.Changed());
    }

    // The durable actor passes the answer on, so the caller continues only when the block also applies to messages.
    private void OnBlock(Block block, IActorRef replyTo) => Documents.Block(block, answer =>
    {
        PublishFacts();
        _view.Queue.Durable!.Tell(new DocumentFacts.Changed(answer), replyTo);
    });

    private void OnCall(MeshProtocol.UseStorage call)
    {
        if (!IsLoaded)
            OnCallWhileLoading(call);
        else if (_context.Memory.AwaitsKeys && _context.Mesh.Ports.Managed!.Admission.Error is null)
            AwaitKeys();
        else
            Execute(call);
    }

    private void OnCallWhileLoading(MeshProtocol.UseStorage call)
    {
        // This wait has its own timeout, which must not depend on the disk.
        if (call.Command is AwaitCatchUp && IsOpen(call.Bucket))
        {
            Execute(call);
            return;
        }

        Stash.Stash();
        if (_fault is not null)
            Load();
    }

    private void Execute(MeshProtocol.UseStorage call)
    {
        try
        {
            // A call that comes through the durable actor can arrive behind a switch.
            if (call.Network is { } begunIn && begunIn != Documents.Network)
                throw NetworkRules.Changed(begunIn);
            if (call.Command is Block block)
                OnBlock(block, Sender);
            else
                Documents.Execute(call, Sender);
        }
        catch (MeshException refused)
        {
            Sender.Tell(new MeshProtocol.Refused(refused.Code, refused.Message));
        }
    }

    private void RefuseStashed(MeshProtocol.Refused refused) => UnansweredCalls.RefuseAll(Stash, refused);

    private void OnDemandLinksChanged(OnDemandProtocol.LinksChanged changed)
    {
        _context.Memory.OnDemandLinks = changed.Links;
        TellDurable(changed);
    }

    private void OnUnicast(DocumentDatagramReceived received)
    {
        if (received.Network != Documents.Network)
            return;      // from a former home network
        if (IsLoaded)
            Documents.OnMessage(received);
    }

    private void OnLegacyStored(DhtRecord record)
    {
        if (IsLoaded && record.Network == Documents.Network && Documents.Default.Bucket.IsKept)
            Documents.Default.Legacy.OnStore(record);
    }

    private void OnLegacyLinked(NetworkName network)
    {
        if (IsLoaded && network == Documents.Network)
            Documents.Default.OnLegacyLinked();
    }

    private void OnFindForLegacyPeer(FindForLegacyPeer find)
    {
        DhtRecord? found = IsLoaded && find.Query.Key.Network == Documents.Network ? Documents.Default.Legacy.OnLookUp(find.Query.Key) : null;
        Sender.Tell(new FoundForLegacyPeer(find, found));
    }

    /// <summary>The result of one step of loading: an action that uses what was read, or the error.</summary>
    private sealed record Loaded(HomeDocuments Home, Action? Use, Exception? Error) : IDeadLetterSuppression;
}
