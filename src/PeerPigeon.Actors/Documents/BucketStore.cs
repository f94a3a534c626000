using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Actors.Migrations;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The documents of one bucket: wires up the store's components and executes the application's calls.</summary>
internal sealed class BucketStore : ISyncedStore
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
    private readonly AgreedTime _agreed;
    private readonly DocumentWrites _writes;
    private readonly SharedWrites _shared;
    private readonly BucketCounters _counters;
    private readonly RetiredOwners _retired;
    private readonly BucketNameNote _nameNote;
    private readonly DocumentExpiry _expiry;
    private readonly DeletionHorizon _horizon;
    private readonly LegacyDocumentFeed _legacyFeed;
    private readonly ChangeNotifier _notifier;
    private readonly Action _publishCounts;
    private bool _isStopped;
    private int _calls;

    /// <param name="blocked">The blocked owners of the default bucket, which all buckets share; null if this is the default bucket.</param>
    /// <remarks>Several components subscribe to the table when they are created, so their order is the order in which they see a change.</remarks>
    public BucketStore(StorageContext context, SharedByBuckets shared, Capacity capacity, BlockedOwners? blocked)
    {
        MeshContext mesh = context.Mesh;
        IActorClock clock = context.Clock;
        _context = context;
        _run = shared.Run;
        _publishCounts = shared.PublishCounts;
        Network = context.Bucket.KeyNetwork;

        // The entries, in memory and on the disk.
        EntryCache cache = new(mesh.Ports.Documents as IIndexedDocumentStorage, Network, shared.Cache, OnLost);
        _table = new(mesh, context.Bucket, capacity, cache);
        EntryIndex index = new(_table.Encryption);
        _commits = new(mesh.Ports.Documents, _table, index, _pending.Contains, clock, context.Self, mesh.Settings.Memory);
        _loader = new(mesh, _table, index);

        // Reads.
        _names = new(mesh, _table, clock);
        _catalogue = new(_table);
        _notifier = new(context, _table, _catalogue);
        CatchUp catchUp = new(context.Memory, Bucket.State, mesh.Settings.Documents.CatchUpTimeout, clock, mesh.Ports.Managed?.Admission);

        // Local writes.
        _agreed = new(clock);
        _writeQueue = new(Run);
        ExpiryClock expiryClock = new(mesh.Self, _table.Replica, _run, _agreed, Postpone);
        Writers = CreateWriters();
        _writes = new(mesh, _table, _names, _catalogue, Writers, expiryClock, catchUp);
        _shared = new(mesh, _table, _names, Writers);
        _counters = new(context, _table, _names, Writers, _commits, _pending, catchUp, TimeForRemovingShares, Write);

        // Replication, and the rules for which entries stay.
        Blocked = new(mesh, _table, Writers, blocked);
        _expiry = new(mesh, _table, Writers, _agreed, expiryClock, clock);
        _horizon = new(mesh, _table, _pending, Writers, _agreed);
        Sync = new(context, _table, _pending, Writers, _writes, catchUp, Blocked, _horizon, _agreed, this);
        _retired = new(context, _table, Writers, _agreed);
        _nameNote = new(context, _table, Writers);
        UnreadableEntries unreadable = new(_table, _names, Writers, _writes, _shared);
        Pruning = new(mesh, _table, () => _agreed.Now ?? _run.Now, catchUp, _retired, _counters.Retired, unreadable);
        Dropped = Bucket.IsKept ? null : new(context, _table, Sync);

        // Legacy peers, which know only the default bucket.
        _legacyFeed = new(FindForLegacyPeers, SendToLegacyPeers, () => _run.Now);
        Legacy = new(context, _table, _catalogue, Sync.Rules, Publish, _legacyFeed);
        if (Bucket.IsDefault)
            context.Documents.Feeds.Add(_legacyFeed);

        FollowReplication();
        FollowTable();
        FollowCounts(shared.InvalidateCounts);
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
    private bool IsCurrent => Sync.CatchUp.HasCompared && Memory.Keepers.Count > 0;

    private bool MayWrite => Access?.MayWrite(_context.Mesh.Self) != false;

    /// <summary>Restores the rows stored by an earlier run.</summary>
    /// <exception cref="IOException">The storage cannot be read.</exception>
    public void Restore(IReadOnlyList<object> rows)
    {
        int forged = _loader.Restore(rows, Sync.OnPending, _commits);
        if (forged > 0)
            MeshLog.DocumentsDamaged.To(_context.Log, forged);
        Blocked.Sweep();
        Dropped?.Begin();
        _expiry.PurgeQueues();
        _horizon.OnLoaded();
        Sync.OnLoaded();
        _notifier.IsSuppressed = false;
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
            case IWrite m: OnWriteCall(m, replyTo); break;
            default: replyTo.Tell(Read(command)); break;
        }
    }

    /// <summary>Answers a call that writes nothing.</summary>
    /// <exception cref="MeshException">It is refused.</exception>
    public object Read(ICommand command) => command switch
    {
        Get m => new Found(_names.Find(m.Name, m.Options.Owner, m.Options.Space) is { } key ? _catalogue.Read(key, m.Admit) : null),
        GetPage m => new FoundPage(_catalogue.ReadPage(m.Places.Span)),
        GetItem m => _shared.Get(m),
        GetItems m => _shared.Get(m),
        GetConflicts m => _shared.Get(m),
        GetTotal m => _counters.Writes.Get(m.Name),
        ExportCounter m => _counters.Backups.Export(m.Name),
        List m => _catalogue.List(m.Query, m.Query.After is { } after ? _names.Parse(after) : null),
        FindStale m => FindStale(m.Branch),
        _ => throw new InvalidOperationException($"{command.GetType().Name} is not a document command"),
    };

    /// <summary>Queues a write behind earlier writes to the same name, with or without an owner prefix.</summary>
    public void Write(IWrite write, Action<object> reply)
    {
        string label = DhtKey.TryName(Network, write.Name, out DhtKey? key, out _) ? key.Label : write.Name;
        IWrite queued = write is SetItem set ? set with { After = _run.Writes } : write;
        _writeQueue.Add(label, queued, reply);
    }

    /// <summary>Handles a new link to a legacy peer.</summary>
    public void OnLegacyLinked() => _legacyFeed.NotifyAll();

    /// <summary>Runs periodic maintenance: removes obsolete entries and checks for damaged rows.</summary>
    public void RunMaintenance()
    {
        _expiry.PurgeQueues();
        _horizon.RunMaintenance(IsCurrent);
        _counters.Upkeep.RunMaintenance();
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
        _notifier.IsSuppressed = true;
        _context.Documents.Feeds.Remove(_legacyFeed);
        _writeQueue.Refuse(refused);
        _expiry.End();
        _counters.Upkeep.End();
        Sync.End(refused);
        _commits.End($"{reason}, but the change may have been applied; read it again");
        (_context.Clock as ScopedClock)?.Stop();
    }

    private Writers CreateWriters()
    {
        OwnEntries entries = new(_context.Mesh, _table, _commits, Publish, makeRoom: () => _horizon.Purge());
        OwnRemovals removals = new(_context.Mesh, _table, entries, _run, _agreed);
        OwnVersions versions = new(_table, entries, removals, _run);
        return new(_run, entries, removals, versions);
    }

    private void FollowReplication()
    {
        Sync.Compared += _ => OnCompared();
        Sync.ClockReported += OnClockReported;
        _retired.Ended += Sync.Resync;
        if (Dropped is not null)
            Dropped.HandOverEnded += Bucket.IsDefault ? Sync.Resync : Leave;
    }

    private void FollowTable()
    {
        _table.Replica.Added += _run.Observe;
        _table.Replica.Added += _commits.OnAdded;
        _table.Replica.Dropped += _commits.OnDropped;
        _table.Replica.Changed += _pending.OnChanged;
        _table.Replica.Changed += _counters.Upkeep.OnChanged;
        _table.Replica.Changed += _notifier.OnPlaceChanged;
        _table.DocumentChanged += _notifier.OnDocumentChanged;
        _pending.Shared += _commits.Rewrite;
        _commits.Failed += error => MeshLog.DocumentsUnusable.To(_context.Log, error);
    }

    private void FollowCounts(Action invalidate)
    {
        _table.Replica.Changed += (_, _) => invalidate();
        _pending.CountChanged += invalidate;
        Sync.CatchUp.StateChanged += invalidate;
    }

    private void OnCompared()
    {
        _counters.Upkeep.OnCompared();
        if (Sync.CatchUp.HasCompared)
            _horizon.OnCaughtUp();
        Dropped?.OnCompared();
    }

    private void OnClockReported(PeerId member, long time)
    {
        _agreed.OnClock(member, time);
        if (Bucket.IsKept && MayWrite)
            _horizon.RenewUnsent();
    }

    private long? TimeForRemovingShares() => IsCurrent && MayWrite ? _agreed.Now : null;

    public bool IsDiskBehind() => _commits.IsBehind;

    private DhtRecord? FindForLegacyPeers(string label) =>
        DhtKey.TryName(Network, label, out DhtKey? key, out _) && !key.IsOwned ? Legacy.Find(key) : null;

    private void SendToLegacyPeers(DhtRecord record) =>
        _context.Networks.Tell(new NetworkProtocol.ToDht(Network, new DhtProtocol.SendToLegacyPeers(record)), ActorRefs.NoSender);

    private void OnWriteCall(IWrite write, IActorRef replyTo)
    {
        _calls++;
        Write(write, answer =>
        {
            _calls--;
            replyTo.Tell(answer);
        });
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
                case Count m: _counters.Writes.Count(m, End); break;
                case MergeCounter m: _counters.Backups.Merge(m.Name, m.Entries, End); break;
                case SetCounter m: _counters.Backups.Set(m, End); break;
                case Clear { Kind: DocumentKind.Counter } m: _counters.Writes.Clear(m.Name, End); break;
                case Clear m: _shared.Clear(m, End); break;
                case Block m: Blocked.Set(m, End); break;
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
            case DocumentKind.Counter when !head.Writer.SameBytes(_context.Mesh.Self): _counters.Retired.TakeOver(head, end); break;
            default: _counters.Writes.Rewrite(head, end); break;
        }
    }

    // Writes a version again with a later expiry.
    private void Postpone(EntryHead head, long expires, Action then)
    {
        Write(new DeferredWrite(head.Description.Label ?? "", RewriteIfHeld), _ => then());

        void RewriteIfHeld(Action<object> end)
        {
            if (head.IsHeld)
                _writes.Rewrite(head, end, expires: expires);
            else
                end(new Done());
        }
    }

    // The commits continue, because they erase the rows.
    private void Leave()
    {
        Memory.Clear();
        Sync.End(new MeshProtocol.Refused(MeshErrors.BucketNotKept, $"bucket '{Bucket}' is no longer kept, and has been erased"));
    }

    private Stale FindStale(int branch)
    {
        Reencryption search = new(_context.Mesh, _table, _names, mayTakeOver: sum => Sync.CatchUp.HasCompared && _counters.Retired.IsRetired(sum));
        Stale stale = search.Find(branch);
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

    // Whether to refuse an entry from another member.
    public bool IsUnwanted(EntryHead head)
    {
        if (Blocked.Blocks(head))
            return true;
        if (_expiry.IsOutdated(head) || _horizon.IsOutdated(head))
            return true;
        if (_commits.IsBehind && !head.IsDeletion)
            return true;
        if (Dropped?.Refuses(head) == true || _retired.Refuses(head))
            return true;
        return head.Kind == DocumentKind.Note && !AcceptsNote(head);
    }

    private bool AcceptsNote(EntryHead note)
    {
        if (CompatibilityNotes.IsNote(note))
            return Bucket.IsDefault && !CompatibilityNotes.IsOutdated(note, _context.Mesh, _context.Clock);
        return Custody.IsNote(note) || _retired.Accepts(note) || _nameNote.Accepts(note);
    }

    // Deferred, because the table may be in the middle of a change.
    private void OnLost(EntryHead head) => _context.Clock.Next(() =>
    {
        if (_isStopped || !head.IsHeld)
            return;
        DropQuietly(head);
        Sync.OnLost();
    });

    public void DropQuietly(EntryHead head)
    {
        _notifier.IsSuppressed = true;
        _table.Replica.Drop(head);
        _notifier.IsSuppressed = false;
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
        int unreadable = _context.Transport.Network.AwaitsKeys ? 0 : DocumentUsage.CountUnreadable(_table);
        if (unreadable > 0)
            MeshLog.DocumentsUnreadable.To(_context.Log, unreadable, Bucket);
        if (_isStopped || _context.Mesh.Ports.Documents is not IIndexedDocumentStorage storage)
            return;
        storage.FindDamagedAsync(Network).AsTask().PipeTo(
            _context.Self, useConfigureAwait: true, success: damaged => new ActorClock.Due(() => Repair([.. damaged])),
            failure: error => new ActorClock.Due(() => MeshLog.DocumentsUnusable.To(_context.Log, error.Message)));
    }

    private void Repair(HashSet<ulong> damaged)
    {
        if (damaged.Count == 0)
            return;
        foreach (EntryHead head in _table.Entries.All.Where(head => damaged.Contains(DocumentSlots.NumberOf(head.SlotIn(Network)))))
            _commits.Rewrite(head);
    }
}
