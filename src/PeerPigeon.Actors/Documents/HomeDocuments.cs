using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The documents of one home network: routes calls and messages to the <see cref="BucketStore"/> of their bucket.</summary>
/// <remarks>
/// A <i>bucket</i> is the unit of replication, and its <i>keepers</i> are the members that store it. An <i>entry</i> is one signed version of a
/// document, field, element or counter share, and a <i>removal</i> records the entries that were deleted. Keepers <i>compare</i> their entries
/// and fetch what they lack. A local write becomes visible only when it is on the disk. Members that have the same entries read the same values.
/// A peer that has compared with nobody does nothing irreversible to shared data.
/// <para>
/// All versions of one document or item have the same <i>place</i>, and a <i>head</i> is the metadata of one version. A version's <i>origins</i>
/// identify the creations that it descends from, and it is deleted when removals have ended them all. Its <i>floor</i> is a clock up to which it
/// replaces all versions. A <i>note</i> is an entry that the store keeps for itself. A keeper with which changes are exchanged is a <i>partner</i>.
/// </para>
/// </remarks>
internal sealed class HomeDocuments
{
    private readonly StorageContext _context;
    private readonly ScopedClock _clock;
    private readonly RunClock _run;
    private readonly Capacity _capacity;
    private readonly BucketKeepers _keepers;
    private readonly BucketLists? _lists;      // null unless this peer keeps all buckets
    private readonly StoreOperations _operations;
    private ulong _storedIds;      // changes with the set of buckets that have entries
    private bool _hasCaughtUp;
    private bool _areCountsCurrent;

    public HomeDocuments(StorageContext context, NetworkName network)
    {
        _clock = new(context.Clock);
        LateWrites? lateWrites = context.Mesh.Ports.Managed is { } managed ? new(managed, context.Memory, _clock) : null;
        context = context with { Transport = new SyncTransport(context, network), LateWrites = lateWrites };
        _context = context;
        Network = network;
        DocumentSettings settings = context.Mesh.Settings.Documents;
        _run = new(context.Clock, context.Random);
        FormerNetworks former = context.Documents.Snapshot.Former.MoveTo(network, context.Mesh.Ports.Documents);
        context.Documents.Publish(store => store with { Former = former });
        RoomMemory? room = context.Mesh.Ports.Memory;
        DocumentMemory? memory = room is null ? null : new(room, context.Mesh.HasState, former);
        _capacity = new(settings.Store, context.Mesh.Self) { Former = former, Memory = memory };
        SharedByBuckets shared = new(_run, _capacity, new CacheBudget(settings.CacheBytes, room), PublishCounts, () => _areCountsCurrent = false);
        Buckets = new(context, network, shared);
        _keepers = new(context with { Clock = _clock }, network);
        _lists = settings.Buckets.KeepsAll ? new(context with { Clock = _clock }, _keepers, id => Buckets.Offer(id) is not null) : null;
        _operations = new(context, Buckets, _keepers, _capacity);
        Buckets.Opened += store =>
        {
            _keepers.Feed(store, isAnyNew: true);
            store.Start();
        };
    }

    public NetworkName Network { get; }

    public BucketTable Buckets { get; }

    public BucketStore Default => Buckets.Default;

    /// <summary>The stores that take part in replication.</summary>
    public IReadOnlyList<BucketStore> Active => [.. Buckets.All.Where(store => store.IsActive)];

    /// <summary>Whether documents are being written to the disk.</summary>
    public bool IsCommitting => Buckets.All.Any(store => store.IsCommitting);

    // Only a peer that keeps all buckets has to learn from other members which ones exist.
    private bool KnowsAllBuckets => _lists is null || (_lists.HasReceived && _keepers.KnowsAllBuckets);

    /// <summary>Starts to replicate, after all stores have been loaded.</summary>
    public void Start()
    {
        IReadOnlyList<BucketStore> loaded = Active;
        OnMembers(isAnyNew: true);
        foreach (BucketStore store in loaded)
            store.Start();
    }

    /// <summary>Restarts the wait for other members, because the mesh is joining its network.</summary>
    public void OnJoining()
    {
        foreach (BucketStore store in Active)
        {
            store.Sync.CatchUp.Begin();
            _hasCaughtUp &= store.Bucket.State.CatchUp != CatchUpState.Pending;
        }
    }

    /// <summary>Executes a call of the application.</summary>
    /// <exception cref="MeshException">It is refused.</exception>
    public void Execute(MeshProtocol.UseStorage call, IActorRef replyTo)
    {
        switch (call.Command)
        {
            case GetUsage: replyTo.Tell(_operations.GetUsage(call.Bucket)); break;
            case ListBuckets: replyTo.Tell(new BucketIds([.. Active.Select(store => store.Bucket.Id)])); break;
            case Prune m: replyTo.Tell(_operations.Plan(StoreOf(call), m.Options)); break;

            // Durable messages live in the default bucket, whether or not it is kept.
            case AwaitCatchUp or AwaitCopies when call is { Bucket.IsDefault: true, BucketId: null }: Default.Execute(call.Command, replyTo); break;
            default: StoreOf(call).Execute(call.Command, replyTo); break;
        }
    }

    /// <inheritdoc cref="StoreOperations.Block" />
    public void Block(Block block, Action<object> reply) => _operations.Block(block, reply);

    /// <summary>Handles a message that a member sent directly to this peer.</summary>
    public void OnMessage(DocumentDatagramReceived received)
    {
        if (!DocumentMessage.TryRead(received.Content, out DocumentMessage? message, out _))
            _context.Mesh.Counters.Drop(DropReason.DhtMalformed);
        else if (message.Step == DocumentStep.Buckets)
            _lists?.On(received.From, message);
        else if (Buckets.Offer(message.Bucket) is { IsActive: true } store && (store.Access is null || Admits(store, received.From, message)))
            store.Sync.OnMessage(received.From, message);
    }

    /// <summary>Compares again the buckets in which entries were refused, because the roster or the keys have changed.</summary>
    public void RetryRefused()
    {
        foreach (BucketStore store in Active.Where(store => store.Access!.HasRefused))
        {
            store.Access!.HasRefused = false;
            store.Sync.Resync();
        }
    }

    /// <summary>The members or links have changed.</summary>
    public void OnMembers(bool isAnyNew)
    {
        _keepers.Update();
        foreach (BucketStore store in Active)
            _keepers.Feed(store, isAnyNew);
        _context.LateWrites?.ReviewSoon();
        if (_lists is null)
            return;
        _lists.OnMembers();

        // At the limit, one refusal ends the loop, because each looks through all stores.
        foreach (ulong id in _keepers.Announced.Where(id => Buckets.Find(id) is null))
        {
            if (Buckets.Offer(id) is null)
                break;
        }
    }

    /// <summary>Publishes the current counts to the mesh view and the counters, if they have changed. That visits every bucket.</summary>
    public void PublishCounts()
    {
        if (_areCountsCurrent && _hasCaughtUp)
            return;
        int entries = 0;
        int pending = 0;
        ulong stored = 0;
        bool isCatchingUp = false;
        BucketStore? nearlyFull = null;
        foreach (BucketStore store in Buckets.All)
        {
            entries += store.Table.Entries.Count;
            store.Bucket.State.PendingCount = store.PendingCount;
            pending += store.PendingCount;
            stored += store.Table.Entries.Count > 0 ? store.Bucket.Id : 0;
            isCatchingUp |= store.Bucket is { IsKept: true, State.CatchUp: CatchUpState.Pending };
            nearlyFull ??= store.Table.Replica.Capacity.IsNearlyFull ? store : null;
        }

        if (stored != _storedIds)
            _lists?.Set(Buckets.All.Skip(1).Where(store => store.Table.Entries.Count > 0).Select(store => store.Bucket.Id));
        _storedIds = stored;

        // Buckets that appear later do not make a running peer unready.
        CatchUpState state = Default.Bucket.State.CatchUp;
        bool awaitsBucketLists = state == CatchUpState.Compared && !KnowsAllBuckets;
        _hasCaughtUp |= !isCatchingUp && !awaitsBucketLists;
        bool hasState = _context.Mesh.HasState;
        bool isNearMemoryLimit = hasState ? _capacity.HasFewEntriesLeft : _capacity.IsNearlyFull;
        _context.Mesh.Counters.Documents.Update(entries, pending, _capacity.Bytes);
        _context.Documents.Publish(store => store with
        {
            IsCatchingUp = !_hasCaughtUp || state == CatchUpState.Pending,
            IsShortOfMemory = _context.Mesh.Settings.Memory.LimitsDocuments && isNearMemoryLimit,
            Shortage = DocumentUsage.Shortage(_capacity, nearlyFull),
            OnlyInMemory = hasState ? 0 : pending,
            HasEntriesInMemory = !hasState && entries > 0,
        });
        if (!_hasCaughtUp && !isCatchingUp && !_clock.IsRunning(this))
            _clock.Once(this, _context.Mesh.Settings.Documents.CatchUpTimeout, () => _hasCaughtUp = true);

        // Until then, readiness also depends on the members and their lists of buckets.
        _areCountsCurrent = _hasCaughtUp;
    }

    /// <summary>Waits until other members have the documents of all buckets, as far as that can succeed (<see cref="LastCopies"/>).</summary>
    public void HandOver(Action onEnded)
    {
        IReadOnlyList<BucketStore> stores = Active;
        int running = stores.Count;
        foreach (BucketStore store in stores)
            store.Sync.LastCopies.Begin(OnBucketEnded);

        void OnBucketEnded()
        {
            running--;
            if (running == 0)
                onEnded();
        }
    }

    /// <summary>Ends the hand-over, and warns of the documents that end with this peer.</summary>
    public void ReportLastCopies()
    {
        foreach (BucketStore store in Active)
        {
            store.Sync.LastCopies.End();
            if (store.Sync.LastCopies.Count is > 0 and var count)
                MeshLog.LastCopiesLost.To(_context.Log, count, store.Bucket, Network);
        }
    }

    /// <summary>Notifies the subscribers that this is no longer the home network.</summary>
    public void ResetFeeds()
    {
        foreach (IDocumentFeed feed in _context.FeedsOf(Network))
            feed.Reset(Buckets.Find(Buckets.IdOf(feed.Bucket))?.Table);
    }

    /// <inheritdoc cref="BucketStore.End" />
    public void End(string reason, MeshProtocol.Refused refused)
    {
        _clock.Stop();
        foreach (BucketStore store in Buckets.All.ToArray())
            store.End(reason, refused);
    }

    // Ids are short enough for a member to find a permitted name with the same id, so the names have to match too.
    private bool Admits(BucketStore store, PeerId from, DocumentMessage message)
    {
        Bucket bucket = store.Bucket;
        BucketName? claimed = BucketName.Validate(message.BucketName) is null ? BucketName.Parse(message.BucketName!) : null;
        if (bucket.Name is null && claimed is not null && Buckets.IdOf(claimed) == bucket.Id)
        {
            bucket.Name = claimed;
            _keepers.Feed(store, isAnyNew: false);
        }

        bool namesMatch = claimed is null || claimed == bucket.Name;
        bool hasNothingToReveal = bucket.Name is null && store.Table.Entries.Count == 0;
        if (store.Access!.BothRead(from) ? namesMatch : hasNothingToReveal)
            return true;

        // With the name, the member sees for itself that the two may not share the bucket.
        if (claimed is null && bucket.Name is { } name && message.Step == DocumentStep.Compare)
            _context.Transport.Send(from, new DocumentMessage(DocumentStep.Close, [], [], []) { Bucket = bucket.Id, BucketName = name.Value });
        return false;
    }

    private BucketStore StoreOf(MeshProtocol.UseStorage call)
    {
        if (call.BucketId is null)
            Authorize(call.Command, call.Bucket.Value);
        BucketStore store = call.BucketId is not { } id
            ? Buckets.Use(call.Bucket)
            : Buckets.Find(id) ?? throw new MeshException(MeshErrors.Busy, "the buckets of this peer have changed during the call; try again");
        if (call is { BucketId: not null, Command: IWrite })
            Authorize(call.Command, store.Bucket.Name?.Value ?? BucketName.Wildcard);
        return store;
    }

    private void Authorize(ICommand command, string bucket)
    {
        if (command is AwaitCatchUp || _context.Mesh.Ports.Managed is not { } managed)
            return;

        // A removed member may still read and export its documents, because they are on its own disk anyway.
        if (command is IWrite)
            managed.Access.Require(Permission.Write, bucket);
        else if (managed.Admission.State != MeshRoster.Admission.Removed)
            managed.Access.Require(Permission.Read, bucket);
    }
}
