using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Features.Dht;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Internal.Features.Dht.DhtShardProtocol;

namespace PeerPigeon.Actors;

/// <summary>Stores the records of one slice of a network's key space.</summary>
/// <remarks>Nothing is acknowledged before it is durable (<see cref="ShardCommits"/>).</remarks>
internal sealed class DhtShardActor : UntypedActor, IWithUnboundedStash, IWithTimers
{
    // The maximum number of changed records that are replicated early; the rest wait for the next full scan.
    private const int MaxRecentlyChanged = 4096;

    private const double NearlyFull = 0.8;

    private static readonly TimeSpan ReopenDelay = TimeSpan.FromSeconds(5);

    private readonly MeshContext _mesh;
    private readonly MeshClock _clock;
    private readonly DhtSettings _settings;
    private readonly NetworkName _network;
    private readonly int _slice;
    private readonly Replication _replication;
    private readonly KeyWatchers _watchers;
    private readonly List<DhtKey> _recentlyChanged = [];
    private IRecordStore? _store;
    private ShardCommits? _commits;
    private ErasureTime? _erasure, _erasureOfRun;
    private long _openedAt;
    private int _held;
    private bool _isShortOfMemory;
    private long _lastRequest;

    public DhtShardActor(MeshContext mesh, NetworkName network, int slice)
    {
        _mesh = mesh;
        _clock = mesh.ClockOf(Context);
        _settings = mesh.Settings.Dht;
        _network = network;
        _slice = slice;
        _replication = new(DhtSettings.Replicas, _settings.Believed);
        _watchers = new(_settings, mesh.Counters);
    }

    public IStash Stash { get; set; } = null!;

    public ITimerScheduler Timers { get; set; } = null!;

    private DateTimeOffset ErasableBefore => DateTimeOffset.FromUnixTimeMilliseconds(_erasure!.Now);

    private IRecordStore Store => _store!;

    private ShardCommits Commits => _commits!;

    public static Props Props(MeshContext mesh, NetworkName network, int slice) =>
        ActorFactory<DhtShardActor>.Props(() => new DhtShardActor(mesh, network, slice));

    protected override void PreStart() => Open();

    private void Open()
    {
        // Opening erases the records that have expired by the given time. Pass 1970, so that only the erasure time decides what has expired.
        RecordRules rules = new(_network) { MaxValueBytes = (int)_settings.ValueBytes };
        StoreBounds bounds = _settings.Store with { ClockMayBeAhead = true };
        ValueTask<IRecordStore> opening = _mesh.Settings.Memory.LimitsRecords && _mesh.Ports.Records is SqliteRecordStorage disk
            ? disk.OpenWithinBoundsAsync(rules, bounds, _slice, _settings.Shards)
            : _mesh.Ports.Records.OpenAsync(rules, bounds, DateTimeOffset.UnixEpoch, _slice, _settings.Shards);
        if (opening.IsCompletedSuccessfully)
            OnOpened(new Opened(opening.Result));
        else
            opening.AsTask().PipeTo(Self, useConfigureAwait: true, success: store => new Opened(store), failure: error => new OpenFailed(error));
    }

    protected override void PreRestart(Exception reason, object message)
    {
        base.PreRestart(reason, message);
        Context.Parent.Tell(new Restarted(_lastRequest));
    }

    protected override void PostStop()
    {
        _mesh.Counters.Dht.AddHeld(-_held, _slice, _settings.Shards);
        _mesh.Counters.Dht.AddShardsShortOfMemory(_isShortOfMemory ? -1 : 0);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Opened m: OnOpened(m); break;
            case Reopen: Open(); break;
            case OpenFailed m when SqliteFaults.IsInUse(m.Error): AwaitFile(); break;
            case OpenFailed m: throw new InvalidOperationException($"record shard {_slice} of network '{_network}' cannot be opened", m.Error);
            default: Stash.Stash(); break;
        }
    }

    // A backup can hold the file for hours, so the requests must not pile up.
    private void AwaitFile()
    {
        if (Stash.ClearStash().Select(envelope => envelope.Message).OfType<Request>().LastOrDefault() is { } last)
            Context.Parent.Tell(new Discarded(last.Number));
        Timers.StartSingleTimer(nameof(Reopen), new Reopen(), ReopenDelay);
    }

    private void Serving(object message)
    {
        if (message is Request request)
            _lastRequest = request.Number;
        switch (message)
        {
            case Read m: Sender.Tell(new ReadDone(m.Number, Find(m.Key, _clock.UtcNow))); break;
            case Write m: OnWrite(m); break;
            case Compare m: OnCompare(m); break;
            case Scan m: OnScan(m); break;
            case HeldBy m: OnHeldBy(m); break;
            case PeerRestarted m: _replication.Forget(m.Peer); break;
            case Watch m: _watchers.Watch(m.Key.Stored, m.Peer, m.Until, _clock.Now); break;
            case ShardCommits.Committed m: Commits.OnCommitted(m); break;
            default: Unhandled(message); break;
        }
    }

    private void OnOpened(Opened opened)
    {
        _store = opened.Store;
        _erasure = RecordErasure.TimeFor(Store.Records(), _clock);
        _erasureOfRun = RecordErasure.TimeFor([], _clock);
        _openedAt = _clock.UnixTime;
        Store.Sweep(ErasableBefore);
        _commits = new(opened.Store, Self, Context.Parent);
        CountHeld();
        Become(Serving);
        _commits.Flush();      // commits the removal of records that expired while the store was closed
        Stash.UnstashAll();
    }

    // The record of a removed or forbidden publisher is hidden but not erased, because the policy may be corrected.
    // An unknown publisher's record stays visible, because the roster may be incomplete.
    private bool IsHidden(ProvenRecord held) => _mesh.ManagedIn(_network)?.Roster is { } roster
        && (roster.RemovalOf(held.Record.Publisher) is not null
            || roster.Find(held.Record.Publisher)?.Allows(Permission.Use, PolicyFeatures.Records) == false);

    private ProvenRecord? Find(DhtKey key, DateTimeOffset now) => FindIntact(key, now) is { } held && !IsHidden(held) ? held : null;

    // A row has no checksum, so a damaged value would be returned as verified, and its publisher would sign it again in a renewal.
    // The signature is checked on first use, because checking all of them would delay the start.
    private ProvenRecord? FindIntact(DhtKey key, DateTimeOffset now)
    {
        ProvenRecord? held = Store.Get(key, now);
        if (held is not { NeedsCheck: true } || _mesh.Ports.Verifier.Prove(held.Record).Level != ProofLevel.Forged)
        {
            held?.NeedsCheck = false;
            return held;
        }

        Store.Remove(key);
        _replication.Remove(key.Stored);
        CountHeld();
        Commits.Flush();
        Context.Parent.Tell(new Damaged(key));
        return null;
    }

    private void OnWrite(Write write)
    {
        DateTimeOffset now = _clock.UtcNow;
        ProvenRecord? before = FindIntact(write.Record.Key, now);
        ProvenRecord incoming = write.Proof is { } proof ? new(write.Record, proof) : Prove(write.Record, before);

        // Other members refuse a hidden record, so it must not win over a later write of its key.
        if (before is not null && IsHidden(before) && incoming.Proof.Level == ProofLevel.Verified)
            Store.Remove(before.Record.Key);
        RecordVerdict verdict = before is null && _mesh.Ports.Heap?.Admits(write.Record.Value.Utf8.Length) == false
            ? RecordVerdict.Full
            : Put(incoming, now);
        ProvenRecord? held = Find(write.Record.Key, now);
        if (!verdict.IsHeld())
            _mesh.Counters.Dht.Refuse(verdict);
        if (verdict == RecordVerdict.Accept)
        {
            Commits.OnChanged(write.Record.Key);
            CountHeld();
            if (_recentlyChanged.Count < MaxRecentlyChanged)
                _recentlyChanged.Add(write.Record.Key);
            Context.Parent.Tell(new Changed(incoming, _watchers.Of(write.Record.StoredKey, _clock.Now)));
        }

        if (write.Holder is { } holder && held is not null && verdict.IsHeld() && IsLoaded(held))
            _replication.Offered(holder, DhtShards.VersionOf(held), _clock.Now.ToCore());
        var written = new Written(write.Number, verdict, held);
        if (verdict.IsHeld())
        {
            Commits.Add(written);
            return;
        }

        Context.Parent.Tell(written);
        if (verdict == RecordVerdict.Full)
            Commits.Flush();      // the store may be full of changes that a failing disk rejected, and the disk may have recovered
    }

    // A full shard cannot wait for the erasure time, which lags for a day after a start, so the clocks of the members count as evidence too.
    // Only comparisons of documents report those. Without one, the record has the clock of its publisher.
    private RecordVerdict Put(ProvenRecord incoming, DateTimeOffset now)
    {
        RecordVerdict verdict = Store.Put(incoming, now);
        if (verdict != RecordVerdict.Full)
            return verdict;
        long ofMembers = _mesh.Clocks.FindReachedTime(_clock) ?? (incoming.Record.Publisher.SameBytes(_mesh.Self) ? 0 : incoming.Record.Timestamp);
        long agreed = Math.Min(ofMembers, _erasureOfRun!.Now);
        long confirmed = Math.Max(agreed, _erasure!.Now);
        return Store.Sweep(DateTimeOffset.FromUnixTimeMilliseconds(confirmed)) > 0 ? Store.Put(incoming, now) : verdict;
    }

    // Signature verification dominates the cost of a write, so skip it if the identical record is already stored.
    private ProvenRecord Prove(DhtRecord record, ProvenRecord? held) =>
        held is not null && held.Record.Fingerprint == record.Fingerprint && held.Record.Signature == record.Signature
            ? held
            : new(record, _mesh.Ports.Verifier.Prove(record));

    private void OnCompare(Compare compare)
    {
        DateTimeOffset now = _clock.UtcNow;
        ProvenRecord? held = Find(compare.Key, now);
        RecordEntry entry = compare.Entry;
        bool same = held is not null && held.Mark == entry.Mark;
        bool better = held is not null && !same && !held.Record.Key.IsFrozen
            && (held.Record.Timestamp, held.Record.Publisher).CompareTo((entry.Timestamp, entry.Publisher)) > 0;
        if (same && IsLoaded(held!))
            _replication.Offered(compare.Holder, DhtShards.VersionOf(held!), _clock.Now.ToCore());

        // The member may drop its copy on this answer. Without a confirmation it sends the record, and the reply to that waits for the commit.
        Sender.Tell(new Compared(compare.Number, (same || better) && Commits.IsDurable(compare.Key), better ? held : null));
    }

    private void OnHeldBy(HeldBy held)
    {
        foreach (RecordVersion version in held.Versions)
            _replication.Held(held.Peer, version, _clock.Now.ToCore());
    }

    private void OnScan(Scan scan)
    {
        DateTimeOffset now = _clock.UtcNow;
        ProvenRecord[] fresh = [.. _recentlyChanged.Select(key => Find(key, now)).OfType<ProvenRecord>().Where(IsLoaded)];
        _recentlyChanged.Clear();
        if (scan.ChangedOnly)
        {
            Replicate(fresh, scan.Holders);
            return;
        }

        IEnumerable<ProvenRecord> unloaded = (Store as PartlyLoadedRecordStore)?.ScanNextPage(ErasableBefore) ?? [];
        IReadOnlyList<ProvenRecord> records = Store.Records();
        Sweep(records, now);
        records = [.. records.Where(IsLive)];
        Replicate(records, scan.Holders);
        foreach (ProvenRecord due in records.Concat(unloaded.Where(IsLive)).Where(record => IsDueForRenewal(record, now)))
            Context.Parent.Tell(new IsDue(due));
        _watchers.Sweep(_clock.Now);
        Commits.Flush();

        bool IsLive(ProvenRecord record) => record.Record.Expires > now.ToUnixTimeMilliseconds() && !IsHidden(record);
    }

    // The erasure time lags for a day after a start. Short-lived records must not pile up meanwhile, and the running time proves the expiry of
    // those that were written since.
    private void Sweep(IReadOnlyList<ProvenRecord> records, DateTimeOffset now)
    {
        long timeOfRun = _erasureOfRun!.Now;
        foreach (DhtRecord expired in records.Select(held => held.Record).Where(record => record.Expires <= now.ToUnixTimeMilliseconds()))
        {
            _replication.Remove(expired.StoredKey);
            if (expired.Timestamp >= _openedAt && expired.Expires <= timeOfRun)
                Store.Remove(expired.Key);
        }

        Store.Sweep(ErasableBefore);
    }

    // Tracking the holders of records that are not loaded would take the memory that leaving them on disk saves.
    private bool IsLoaded(ProvenRecord held) => Store is not PartlyLoadedRecordStore partly || partly.IsLoaded(held.Record.Key);

    private void Replicate(IReadOnlyList<ProvenRecord> records, Holders holders)
    {
        ReplicationPlan plan = _replication.Plan(records.Select(DhtShards.VersionOf), holders, _clock.Now.ToCore());
        SortedSet<string> dropped = new(plan.Drop, StringComparer.Ordinal);
        foreach (ProvenRecord record in records.Where(record => dropped.Contains(record.Record.StoredKey)))
        {
            Store.Remove(record.Record.Key);
            _replication.Remove(record.Record.StoredKey);
            _mesh.Counters.Dht.CountHandedOver();
        }

        CountHeld();
        if (dropped.Count > 0)
            Commits.Flush();
        if (!plan.Tell.IsEmpty)
            Context.Parent.Tell(new Lacking(plan.Tell));
    }

    private bool IsDueForRenewal(ProvenRecord held, DateTimeOffset now) =>
        !held.Record.IsTombstone && OwnRecords.IsKeptAlive(_mesh, held)
        && now.ToUnixTimeMilliseconds() - held.Record.Timestamp >= _settings.Republish.TotalMilliseconds;

    private void CountHeld()
    {
        _mesh.Counters.Dht.AddHeld(Store.Count - _held, _slice, _settings.Shards);
        _held = Store.Count;
        if (!_mesh.Settings.Memory.LimitsRecords || _isShortOfMemory == (Store.Bytes >= _settings.Store.MaxBytes * NearlyFull))
            return;
        _isShortOfMemory = !_isShortOfMemory;
        _mesh.Counters.Dht.AddShardsShortOfMemory(_isShortOfMemory ? 1 : -1);
        _mesh.Monitor?.Tell(new MonitorProtocol.Review());
    }

    private sealed record Opened(IRecordStore Store) : IDeadLetterSuppression;

    private sealed record Reopen : IDeadLetterSuppression;

    private sealed record OpenFailed(Exception Error) : IDeadLetterSuppression;
}
