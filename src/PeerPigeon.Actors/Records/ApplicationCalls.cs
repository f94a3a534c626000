using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Tracks the application's pending put, get and delete calls. Each call has a number and gets exactly one reply.</summary>
internal sealed class ApplicationCalls(MeshContext mesh, NetworkName network)
{
    private readonly DhtSettings _settings = mesh.Settings.Dht;
    private readonly Dictionary<long, IActorRef> _callers = [];
    private long _last;

    /// <summary>The error for a call that cannot start because too many lookups are running.</summary>
    public Refused TooBusy => new(
        MeshErrors.Busy, $"{_settings.Lookups} lookups (dht.lookup.at-once) are in progress in network '{network}'; await some of them first");

    /// <summary>The error for a read that timed out, so the record may exist although it was not found.</summary>
    public Refused TimedOut => new(
        MeshErrors.Busy,
        $"some holders of the record in network '{network}' did not respond within {_settings.LookupTimeout.TotalSeconds:0.###} s "
        + $"(dht.lookup.timeout){FaultOrRetry}");

    /// <summary>The error for an empty read of a peer that does not know the holders yet.</summary>
    public Refused StillJoining => new(
        MeshErrors.Busy, $"no record was found, but this peer is still joining network '{network}'{FaultOrRetry}");

    /// <summary>The error for an empty read of a key whose copies may not have been restored yet.</summary>
    public Refused HolderLost => new(
        MeshErrors.Busy, $"no record was found, but network '{network}' has just lost a member that would hold it; read it again in half a minute");

    /// <summary>The error for a write that this peer could not store.</summary>
    public Refused NotStored => new(
        MeshErrors.StoreFull,
        "the record store is full or cannot be written to disk"
        + (DiskFault is { } fault ? $": {fault}" : ExplainFullStore()));

    private string? DiskFault => (mesh.Ports.Records as SqliteRecordStorage)?.Fault;

    private string FaultOrRetry => DiskFault is { } fault ? $", and at this peer {fault}" : "; read it again later";

    private string ExplainFullStore() => mesh.Ports.Memory is { IsRefused: true } room
        ? $": {room.Shortage}; {RoomMemory.Remedy}"
        : "; check the disk and the memory, or raise dht.store.records and dht.store.bytes";

    /// <summary>Starts a call.</summary>
    /// <param name="replyTo">Receives the reply.</param>
    /// <param name="start">Receives the call's number; returns false if too many lookups are running.</param>
    public void Begin(IActorRef replyTo, Func<long, bool> start)
    {
        long call = ++_last;
        _callers.Add(call, replyTo);
        if (!start(call))
            Answer(call, TooBusy);
    }

    public void Answer(long call, object answer)
    {
        if (!_callers.Remove(call, out IActorRef? replyTo))
            return;
        switch (answer)
        {
            case DhtProtocol.PutDone: mesh.Counters.Dht.CountWritten(); break;
            case DhtProtocol.Got got: mesh.Counters.Dht.CountRead(isFound: got.Record is not null); break;
            default: mesh.Counters.Dht.CountRefusedCommand(); break;
        }

        replyTo.Tell(answer);
    }

    /// <summary>Fails all pending calls, because the DHT is stopping.</summary>
    public void FailAll()
    {
        foreach ((_, IActorRef replyTo) in _callers.OrderBy(pair => pair.Key))
        {
            replyTo.Tell(new Refused(
                MeshErrors.NotConnected,
                $"the mesh left network '{network}' before the record was found or written; try again in the current network"));
        }
    }
}
