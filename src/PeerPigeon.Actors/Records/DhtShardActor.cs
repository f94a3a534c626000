using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Records;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using static PeerPigeon.Actors.Records.DhtShardProtocol;

namespace PeerPigeon.Actors;

/// <summary>Stores the records of one slice of a network's key space. It has two phases: <see cref="Opening"/> and <see cref="Serving"/>.</summary>
/// <remarks>Nothing is acknowledged before it is durable (<see cref="ShardCommits"/>).</remarks>
internal sealed class DhtShardActor : UntypedActor, IWithUnboundedStash, IWithTimers
{
    private static readonly TimeSpan ReopenDelay = TimeSpan.FromSeconds(5);

    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly int _slice;
    private readonly ShardUsage _usage;
    private long _lastRequest;

    public DhtShardActor(MeshContext mesh, NetworkName network, int slice)
    {
        _mesh = mesh;
        _network = network;
        _slice = slice;
        _usage = new(mesh, slice);
    }

    public IStash Stash { get; set; } = null!;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MeshContext mesh, NetworkName network, int slice) =>
        ActorFactory<DhtShardActor>.Props(() => new DhtShardActor(mesh, network, slice));

    protected override void PreStart() => Open();

    protected override void PreRestart(Exception reason, object message)
    {
        base.PreRestart(reason, message);
        Context.Parent.Tell(new Restarted(_lastRequest));
    }

    protected override void PostStop() => _usage.Clear();

    protected override void OnReceive(object message) => Opening(message);

    private void Opening(object message)
    {
        switch (message)
        {
            case Opened m: BecomeServing(m.Store); break;
            case OpenFailed m when SqliteFaults.IsInUse(m.Error): AwaitFile(); break;
            case OpenFailed m: throw new InvalidOperationException($"record shard {_slice} of network '{_network}' cannot be opened", m.Error);
            case Reopen: Open(); break;
            default: Stash.Stash(); break;
        }
    }

    private void Serving(object message, ShardRecords records, ShardReplication replication, ShardWrites writes)
    {
        if (message is Request request)
            _lastRequest = request.Number;
        switch (message)
        {
            case Read m: Sender.Tell(new ReadDone(m.Number, records.Find(m.Key))); break;
            case Write m: writes.Write(m); break;
            case Watch m: writes.Watch(m); break;
            case ShardCommits.Committed m: records.Commits.OnCommitted(m); break;
            case Compare m: Sender.Tell(replication.Compare(m)); break;
            case HeldBy m: replication.OnHeldBy(m); break;
            case PeerRestarted m: records.Replication.Forget(m.Peer); break;
            case Scan { ChangedOnly: true } m: replication.ScanChanged(m.Holders); break;
            case Scan m: replication.ScanAll(m.Holders); break;
            default: Unhandled(message); break;
        }
    }

    private void Open()
    {
        ValueTask<IRecordStore> opening = OpenStoreAsync();
        if (opening.IsCompletedSuccessfully)
            BecomeServing(opening.Result);
        else
            opening.AsTask().PipeTo(Self, useConfigureAwait: true, success: store => new Opened(store), failure: error => new OpenFailed(error));
    }

    private ValueTask<IRecordStore> OpenStoreAsync()
    {
        DhtSettings settings = _mesh.Settings.Dht;
        RecordRules rules = new(_network) { MaxValueBytes = (int)settings.ValueBytes };
        StoreBounds bounds = settings.Store with { ClockMayBeAhead = true };
        if (_mesh.Settings.Memory.LimitsRecords && _mesh.Ports.Records is SqliteRecordStorage disk)
            return disk.OpenWithinBoundsAsync(rules, bounds, _slice, settings.Shards);

        // Opening erases the records that have expired by the given date. With 1970 it erases none, and leaves that to RecordErasure.
        return _mesh.Ports.Records.OpenAsync(rules, bounds, DateTimeOffset.UnixEpoch, _slice, settings.Shards);
    }

    // A backup can hold the file for hours, so the requests must not pile up.
    private void AwaitFile()
    {
        Request? last = Stash.ClearStash().Select(envelope => envelope.Message).OfType<Request>().LastOrDefault();
        if (last is not null)
            Context.Parent.Tell(new Discarded(last.Number));
        Timers.StartSingleTimer(nameof(Reopen), new Reopen(), ReopenDelay);
    }

    private void BecomeServing(IRecordStore store)
    {
        ShardRecords records = new(_mesh, _network, store, _usage, Context);
        ShardReplication replication = new(records);
        ShardWrites writes = new(records, replication);
        records.Erasure.Sweep();
        records.CountUsage();
        Become(message => Serving(message, records, replication, writes));
        records.Commits.Flush();      // commits the removal of records that expired while the store was closed
        Stash.UnstashAll();
    }

    private sealed record Opened(IRecordStore Store) : IDeadLetterSuppression;

    private sealed record Reopen : IDeadLetterSuppression;

    private sealed record OpenFailed(Exception Error) : IDeadLetterSuppression;
}
