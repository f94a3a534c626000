using Akka.Actor;
using PeerPigeon.Actors.Compatibility.Legacy;
using PeerPigeon.Actors.Compatibility.V020;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Internal.Features.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Internal.Features.Documents;

/// <summary>The documents of one bucket: wires up the store's components and executes the application's calls.</summary>
internal sealed class BucketStore
{
    private static readonly TimeSpan FirstCheckAfter = TimeSpan.FromSeconds(3);

    private readonly StorageContext _context;
    private readonly DocumentTable _table;
    private readonly DocumentNames _names;
    private readonly DocumentCatalogue _catalogue;
    private readonly DocumentCommits _commits;
    private readonly DocumentLoader _loader;
    private readonly PendingEntries _pending = new();
    private readonly WriteQueue _writeQueue;
    private readonly RunClock _run;
    private readonly DocumentWrites _writes;
    private readonly SharedWrites _shared;
    private readonly CounterWrites _counters;
    private readonly CounterUpkeep _counterUpkeep;
    private readonly CounterBackups _counterBackups;
    private readonly RetiredShares _retiredShares;
    private readonly RetiredOwners _retired;
    private readonly BucketNameNote _nameNote;
    private readonly DocumentExpiry _expiry;
    private readonly DeletionHorizon _horizon;
    private readonly LegacyDocumentFeed _legacyFeed;
    private readonly Action _publishCounts;
    private bool _suppressEvents = true;      // suppresses change events for entries that are loaded, or lost from the disk
    private bool _isStopped;
    private int _calls;

    public BucketStore(StorageContext context, SharedByBuckets shared, Capacity capacity, BlockedOwners? blocked)
    {
        RunClock run = shared.Run;
        _context = context;
        _run = run;
        _publishCounts = shared.PublishCounts;
        Network = context.Bucket.KeyNetwork;
        MeshContext mesh = context.Mesh;
        IActorClock clock = context.Clock;
        NetworkName network = Network;
        _table = new(mesh, context.Bucket, capacity, new EntryCache(mesh.Ports.Documents as IIndexedDocumentStorage, network, shared.Cache, OnLost));
        (_names, _catalogue, _writeQueue) = (new(mesh, _table, clock), new(_table), new(Run));
        EntryIndex index = new(_table.Encryption);
        _commits = new(mesh.Ports.Documents, _table, index, _pending.Contains, clock, context.Self, mesh.Settings.Memory);
        _loader = new(mesh, _table, index);

        AgreedTime agreed = new(clock);
        ExpiryClock expiryClock = new(mesh.Self, _table.Replica, run, agreed, Postpone);
        OwnEntries entries = new(mesh, _table, _commits, Publish, () => _horizon!.Purge());
        OwnRemovals removals = new(mesh, _table, entries, run, agreed, HasV020Members);
        Writers writers = Writers = new(run, entries, removals, new OwnVersions(_table, entries, removals, run));
        CatchUp catchUp = new(context.Memory, context.Bucket.State, mesh.Settings.Documents.CatchUpTimeout, clock, mesh.Ports.Managed?.Admission);
        _writes = new(mesh, _table, _names, _catalogue, writers, expiryClock, catchUp, context.Log);
        (_shared, _counters) = (new(mesh, _table, _names, writers), new(mesh, _table, _names, writers, HasV020Members, _pending.Contains));
        Blocked = new(mesh, _table, writers, blocked);
        _expiry = new(mesh, _table, writers, agreed, expiryClock, clock);
        _horizon = new(mesh, _table, _pending, writers, agreed);
        Sync = new(
            context, _table, _pending, writers, _writes, catchUp, Blocked, _horizon, agreed, IsUnwanted, () => _commits.IsBehind, Write, DropQuietly);

        ExclusiveSums exclusive = new(mesh, _table, writers, _counters);
        _counterBackups = new(mesh, _table, _names, writers, _counters, exclusive);
        _retiredShares = new(mesh, _table, writers, _counters, exclusive, _counterBackups, _pending.Contains);
        _counterUpkeep = new(
            _table, _commits, _counters, _retiredShares, new GraceTimers(mesh, _table, writers, clock), () => MayRemoveShares ? agreed.Now : null,
            mesh.Settings.Documents.DeletionsKept, () => catchUp.HasCompared, HasV020Members, Write, clock);
        Sync.Compared += _ => _counterUpkeep.OnCompared();
        Sync.Compared += _ =>
        {
            if (catchUp.HasCompared)
                _horizon.OnCaughtUp();
        };
        Sync.ClockReported += (member, time) =>
        {
            agreed.OnClock(member, time);
            if (Bucket.IsKept && Access?.MayWrite(mesh.Self) != false)
                _horizon.RenewUnsent();
        };
        _retired = new(context, _table, writers, agreed);
        _nameNote = new(context, _table, writers);
        _retired.Ended += Sync.Resync;
        Pruning = new(
            mesh, _table, () => agreed.Now ?? run.Now, catchUp, _retired, _retiredShares,
            new UnreadableEntries(_table, _names, writers, _writes, _shared));
        Dropped = Bucket.IsKept ? null : new(context, _table, Sync);
        if (Dropped is { } dropped)
        {
            Sync.Compared += _ => dropped.OnCompared();
            dropped.HandOverEnded += Bucket.IsDefault ? Sync.Resync : Leave;
        }

        _legacyFeed = new(
            label => DhtKey.TryName(network, label, out DhtKey? key, out _) && !key.IsOwned ? Legacy!.Find(key) : null,
            record => context.Networks.Tell(new NetworkProtocol.ToDht(network, new DhtProtocol.SendToLegacyPeers(record)), ActorRefs.NoSender),
            () => run.Now);
        Legacy = new(_table, _catalogue, Sync.Rules, mesh.Self, Publish, _legacyFeed, clock);
        if (Bucket.IsDefault)
            context.Documents.Feeds.Add(_legacyFeed);

        _table.Replica.Added += run.Observe;
        _table.Replica.Added += _commits.OnAdded;
        _table.Replica.Dropped += _commits.OnDropped;
        _table.Replica.Changed += _pending.OnChanged;
        _table.Replica.Changed += _counterUpkeep.OnChanged;
        _table.Replica.Changed += NotifyItemChanged;
        _table.DocumentChanged += NotifyDocumentChanged;
        _commits.Failed += error => MeshLog.DocumentsUnusable.To(context.Log, error);
        _pending.Shared += _commits.Rewrite;
        _table.Replica.Changed += (_, _) => shared.InvalidateCounts();
        _pending.CountChanged += shared.InvalidateCounts;
        catchUp.StateChanged += shared.InvalidateCounts;

        bool HasV020Members() => Sync!.HasV020Members;
    }

    /// <inheritdoc cref="Bucket.KeyNetwork" />
    public NetworkName Network { get; }

    public Bucket Bucket => _context.Bucket;

    /// <summary>The bucket's keepers, and the links to them.</summary>
    public StorageMemory Memory => _context.Memory;

    public StorageContext Context => _context;

    public DocumentTable Table => _table;

    public Writers Writers { get; }

    public DocumentWrites Writes => _writes;

    /// <inheritdoc cref="StorageContext.Access" />
    public BucketAccess? Access => _context.Access;

    public bool IsLoaded { get; private set; }

    /// <summary>Whether it takes part in replication.</summary>
    public bool IsActive => Bucket.IsKept || Bucket.IsDefault || Dropped!.IsHandingOver;

    /// <summary>Whether closing it would lose nothing.</summary>
    public bool IsIdle => _table.Entries.Count == 0 && _calls == 0 && Bucket.State.CatchUp != CatchUpState.Pending;

    public int PendingCount => _pending.Count;

    public bool IsCommitting => _commits.IsBusy;

    public BlockedOwners Blocked { get; }

    public Pruning Pruning { get; }

    /// <summary>Null if the bucket is kept.</summary>
    public DroppedBucket? Dropped { get; }

    public DocumentSync Sync { get; }

    public LegacyDocumentRequests Legacy { get; }

    // A peer that has been cut off since its comparison may have missed changes.
    private bool IsCurrent => Sync.CatchUp.HasCompared && !Memory.Holders.IsEmpty;

    private bool MayRemoveShares => IsCurrent && Access?.MayWrite(_context.Mesh.Self) != false;

    /// <summary>Restores the rows stored by an earlier run.</summary>
    /// <exception cref="IOException">The storage cannot be read.</exception>
    public void Restore(IReadOnlyList<object> rows)
    {
        if (_loader.Restore(rows, Sync.OnPending, _commits) is > 0 and var forged)
            MeshLog.DocumentsDamaged.To(_context.Log, forged);
        Blocked.Sweep();
        Dropped?.Begin();
        _expiry.PurgeQueues();
        _horizon.OnLoaded();
        Sync.OnLoaded();
        _suppressEvents = false;
        IsLoaded = true;
        if (rows.Count > 0)
            _context.Clock.Once(this, FirstCheckAfter, CheckRows);
    }

    /// <summary>Starts to catch up.</summary>
    public void Start() => Sync.CatchUp.Begin();

    /// <summary>Executes a call of the application.</summary>
    /// <exception cref="MeshException">It is refused.</exception>
    public void Execute(ICommand command, IActorRef replyTo)
    {
        _expiry.ApplyClock();
        switch (command)
        {
            case AwaitCatchUp m: Sync.CatchUp.Wait(replyTo, m.Within); break;
            case AwaitCopies m: Sync.AwaitCopies(m.Members, m.Within, replyTo.Tell); break;
            case Get m when _names.FindElsewhere(m.Name, m.Options) is { } key: LookUp(m, key, replyTo); break;
            case IWrite m:
                _calls++;
                Write(m, answer =>
                {
                    _calls--;
                    replyTo.Tell(answer);
                });
                break;
            default: replyTo.Tell(Read(command)); break;
        }
    }

    /// <summary>Answers a call that writes nothing.</summary>
    /// <exception cref="MeshException">It is refused.</exception>
    public object Read(ICommand command) => command switch
    {
        Get m => new Found(_names.Find(m.Name, m.Options.Owner, m.Options.Space) is { } key ? _catalogue.Read(key, m.Admit) : null),
        GetItems m => _shared.Get(m),
        GetConflicts m => _shared.Get(m),
        GetTotal m => _counters.Get(m.Name),
        ExportCounter m => _counterBackups.Export(m.Name),
        List m => _catalogue.List(m.Query, m.Query.After is { } after ? _names.Parse(after) : null),
        FindStale m => FindStale(m.Branch),
        _ => throw new InvalidOperationException($"{command.GetType().Name} is not a document command"),
    };

    /// <summary>Queues a write behind earlier writes to the same name, with or without an owner prefix.</summary>
    public void Write(IWrite write, Action<object> reply) => _writeQueue.Add(
        DhtKey.TryName(Network, write.Name, out DhtKey? key, out _) ? key.Label : write.Name,
        write is SetItem set ? set with { After = _run.Writes } : write, reply);

    /// <summary>Handles a new link to a legacy peer.</summary>
    public void OnLegacyLinked() => _legacyFeed.NotifyAll();

    /// <summary>Runs periodic maintenance: removes obsolete entries and checks for damaged rows.</summary>
    public void RunMaintenance()
    {
        _expiry.PurgeQueues();
        _horizon.RunMaintenance(IsCurrent);
        _counterUpkeep.RunMaintenance();
        _retired.RunMaintenance();
        Sync.OnMembers(isAnyNew: false);
        CheckRows();
    }

    /// <summary>Fails all pending calls, because the home network changed or the actor is stopping.</summary>
    /// <param name="reason">What has happened.</param>
    /// <param name="refused">The reply to the calls that only wait.</param>
    public void End(string reason, MeshProtocol.Refused refused)
    {
        _isStopped = true;
        _suppressEvents = true;
        _context.Documents.Feeds.Remove(_legacyFeed);
        _writeQueue.Refuse(refused);
        _expiry.End();
        _counterUpkeep.End();
        Sync.End(refused);
        _commits.End($"{reason}, but the change may have been applied; read it again");
        (_context.Clock as ScopedClock)?.Stop();
    }

    private void Run(IWrite call, Action<object> end)
    {
        try
        {
            switch (call)
            {
                case Store m: _writes.Store(m, End); break;
                case Delete m: _writes.Delete(m, End); break;
                case SetReader m: _writes.SetReader(m, End); break;
                case SetItem { IsDefault: true } m: _shared.SetDefault(m, End); break;
                case SetItem m: _shared.Set(m, End); break;
                case Count m: _counters.Count(m, End); break;
                case MergeCounter m: _counterBackups.Merge(m.Name, m.Entries, End); break;
                case SetCounter m: _counterBackups.Set(m, End); break;
                case Clear { Kind: DocumentKind.Counter } m: _counters.Clear(m.Name, End); break;
                case Clear m: _shared.Clear(m, End); break;
                case Block m: Blocked.Set(m, End); break;
                case EndCompatibility: Sync.EndCompatibility(End); break;
                case DeferredWrite m: m.Run(End); break;
                case Rewrite m: Rewrite(_table.Entries.At(m.Place).FirstOrDefault(head => head.Id == m.Id), End); break;
                default: throw new InvalidOperationException($"{call.GetType().Name} is not a document write");
            }
        }
        catch (MeshException refused)
        {
            End(new MeshProtocol.Refused(refused.Code, refused.Message));
        }

        void End(object answer)
        {
            _publishCounts();
            end(answer);
        }
    }

    private void Rewrite(EntryHead? head, Action<object> end)
    {
        switch (head?.Kind)
        {
            case null: end(new Done()); break;      // it was replaced while the call waited
            case DocumentKind.Document: _writes.Rewrite(head, answer => end(answer as MeshProtocol.Refused ?? (object)new Done())); break;
            case DocumentKind.Map or DocumentKind.Set: _shared.Rewrite(head, end); break;
            case DocumentKind.Counter when !head.Writer.SameBytes(_context.Mesh.Self): _retiredShares.TakeOver(head, end); break;
            default: _counters.Rewrite(head, end); break;
        }
    }

    private void Postpone(EntryHead head, long expires, Action then) => Write(
        new DeferredWrite(head.Description.Label ?? "", end =>
        {
            if (head.IsHeld)
                _writes.Rewrite(head, end, expires: expires);
            else
                end(new Done());
        }),
        _ => then());

    // A document may arrive before the bucket's name.
    private IEnumerable<IDocumentFeed> Feeds => _context.FeedsOf(Bucket.Home).Where(feed => Bucket.Name is { } name
        ? feed.Bucket == name
        : feed.Bucket.IdIn(_context.Mesh.Ports.Networks?.Find(Bucket.Home)) == Bucket.Id);

    // The commits continue, because they erase the rows.
    private void Leave()
    {
        Memory.Clear();
        Sync.End(new MeshProtocol.Refused(MeshErrors.BucketNotKept, $"bucket '{Bucket}' is no longer kept, and has been erased"));
    }

    private Stale FindStale(int branch)
    {
        Stale stale = new Reencryption(_context.Mesh, _table, _names, sum => Sync.CatchUp.HasCompared && _retiredShares.IsRetired(sum)).Find(branch);
        if (branch == 0 && _table.Entries.Count > 0)
        {
            _nameNote.Invalidate();
            _nameNote.Refresh();
        }

        return new([.. stale.All.Select(one => one with { Entry = one.Entry with { Bucket = Bucket.ToString() } })]);
    }

    private void Publish(IReadOnlyList<EntryHead> heads)
    {
        Sync.OnWritten(heads);
        if (heads is [{ Kind: not DocumentKind.Note }, ..])
            _nameNote.Refresh();
    }

    private bool IsUnwanted(EntryHead head) => Blocked.Blocks(head) || _expiry.IsOutdated(head) || _horizon.IsOutdated(head)
        || (_commits.IsBehind && !head.IsDeletion) || Dropped?.Refuses(head) == true || _retired.Refuses(head)
        || (head.Kind == DocumentKind.Note && !AcceptsNote(head));

    private bool AcceptsNote(EntryHead note) => Custody.IsNote(note) || _retired.Accepts(note) || _nameNote.Accepts(note)
        || (Bucket.IsDefault && V020Members.IsNote(note) && !Sync.V020.IsOutdated(note));

    // Deferred, because the table may be in the middle of a change.
    private void OnLost(EntryHead head) => _context.Clock.Next(() =>
    {
        if (_isStopped || !head.IsHeld)
            return;
        DropQuietly(head);
        Sync.OnLost();
    });

    private void DropQuietly(EntryHead head)
    {
        _suppressEvents = true;
        _table.Replica.Drop(head);
        _suppressEvents = false;
    }

    private void LookUp(Get get, DhtKey key, IActorRef replyTo) => Sync.Lookups.Begin(key, get.Name, refused =>
    {
        try
        {
            replyTo.Tell(refused ?? Read(get));
        }
        catch (MeshException error)
        {
            replyTo.Tell(new MeshProtocol.Refused(error.Code, error.Message));
        }
    });

    // A damaged row that is never read would otherwise count as a copy. It is rewritten if it is still cached, and reported as lost otherwise.
    private void CheckRows()
    {
        if (!_context.Transport.Network.AwaitsKeys && DocumentUsage.CountUnreadable(_table) is > 0 and var unreadable)
            MeshLog.DocumentsUnreadable.To(_context.Log, unreadable, Bucket);
        if (_isStopped || _context.Mesh.Ports.Documents is not IIndexedDocumentStorage storage)
            return;
        storage.FindDamagedAsync(Network).AsTask().PipeTo(
            _context.Self, useConfigureAwait: true, success: damaged => new ActorClock.Due(() => Repair([.. damaged])),
            failure: error => new ActorClock.Due(() => MeshLog.DocumentsUnusable.To(_context.Log, error.Message)));

        void Repair(HashSet<ulong> damaged)
        {
            foreach (EntryHead head in _table.Entries.All.Where(
                head => damaged.Count > 0 && damaged.Contains(DocumentSlots.NumberOf(head.SlotIn(Network)))))
                _commits.Rewrite(head);
        }
    }

    private void NotifyDocumentChanged(EntryHead? before, EntryHead? after)
    {
        if (_suppressEvents || (after?.Description.Label is null ? before : after) is not { Description.Label: { } label, IsQueued: false } named)
            return;
        Lazy<DocumentChange> change = new(() => new(named.DisplayName!, after is null ? null : _catalogue.Find(after), IsDeleted: after is null));
        foreach (IDocumentFeed feed in Feeds)
            feed.Notify(label, change);
    }

    private void NotifyItemChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        EntryHead head = after.Count > 0 ? after[0] : before[0];
        if (_suppressEvents || head.Kind is not (DocumentKind.Map or DocumentKind.Set or DocumentKind.Counter or DocumentKind.Cleared)
            || (head.Kind == DocumentKind.Set && VersionRules.Visible(before).Count > 0 && VersionRules.Visible(after).Count > 0))
            return;
        foreach (IDocumentFeed feed in Feeds)
            feed.Notify(
                head.Kind == DocumentKind.Cleared ? DocumentKind.Counter : head.Kind, name => _table.Encryption.Hide(name) == head.Name, head.Place);
    }
}
