using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Records;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Serves DHT requests from legacy neighbours: adopts the records they store and runs lookups for their queries.</summary>
/// <remarks>docs/internals/dht.md, "Requests of legacy peers".</remarks>
internal sealed class LegacyRequests(
    MeshContext mesh,
    RecordValidator checks,
    RequestRateLimiter rateLimiter,
    DhtLookups lookups,
    BackgroundLookups background,
    AdoptedRecords adopted,
    LegacyRefusals refusals,
    IActorClock clock,
    IActorRef self)
{
    private readonly DhtSettings _settings = mesh.Settings.Dht;
    private readonly SortedDictionary<PeerId, int> _queries = [];
    private readonly HashSet<object> _awaitingStorage = new(ReferenceEqualityComparer.Instance);
    private int _adopting;      // records whose lookup is queued or running

    /// <summary>Handles a neighbour's request to store a record.</summary>
    public void OnStore(DhtRecord record, PeerId from)
    {
        if (!checks.IsOfThisNetwork(record.Network))
            return;
        if (!rateLimiter.TryTake(from, cost: 2, out _) || _adopting >= _settings.Lookups)
        {
            mesh.Counters.Drop(DropReason.DhtBusy);
            return;
        }

        mesh.ReceiverOf(UnicastKind.Document)?.Tell(new LegacyRecordProtocol.LegacyStored(record), ActorRefs.NoSender);
        // Look up first, so that a legacy peer's stale copy does not overwrite a newer record or a tombstone.
        _adopting++;
        background.Start(record.Key, static () => false, search =>
        {
            _adopting--;
            // This message is never used to store another peer's record, so the sender is responsible for it.
            if (checks.Accept(record, search.Best, originator: from) is not null)
                adopted.Adopt(record, search.Lookup);
        });
    }

    /// <summary>Handles a neighbour's query. It always gets a response.</summary>
    public void OnQuery(DhtMessage.Query query, PeerId from, IActorRef link)
    {
        if (!checks.IsOfThisNetwork(query.Key.Network) || !TryLookUp(query, from, link))
            Answer(link, query, found: null);
    }

    /// <summary>Sends the current record of a key to legacy neighbours. They keep whichever record is later.</summary>
    public void SendRecord(DhtRecord record, IEnumerable<IActorRef> links)
    {
        byte[] frame = new DhtMessage.Store(record).Encode(mesh.Self, clock.UnixTime);
        foreach (IActorRef link in links)
            TrySend(link, record.Key, frame);
    }

    /// <summary>Continues a query with the storage actor's reply. A reply to a request from before a restart is ignored.</summary>
    public void OnDocumentFound(LegacyRecordProtocol.FoundForLegacyPeer reply)
    {
        if (_awaitingStorage.Remove(reply.Request))
            LookUp(reply.Request.Query, reply.Request.From, reply.Request.Link, reply.Document);
    }

    private bool TryLookUp(DhtMessage.Query query, PeerId from, IActorRef link)
    {
        int inFlight = _queries.GetValueOrDefault(from);
        if (inFlight >= _settings.NeighbourQueries)
        {
            mesh.Counters.Drop(DropReason.DhtBusy);
            return false;
        }

        _queries[from] = inFlight + 1;
        LegacyRecordProtocol.FindForLegacyPeer request = new(query, from, link);
        _awaitingStorage.Add(request);
        if (mesh.ReceiverOf(UnicastKind.Document) is { } storage)
            storage.Tell(request, self);
        else
            OnDocumentFound(new LegacyRecordProtocol.FoundForLegacyPeer(request, Document: null));
        return true;
    }

    // For a legacy peer, documents and records share one namespace; return the later of the two.
    private void LookUp(DhtMessage.Query query, PeerId from, IActorRef link, DhtRecord? document)
    {
        bool isStarted = lookups.TryStart(query.Key, DhtSettings.NeighbourTimeout, search => OnFound(
            search.Best is { Record.IsTombstone: false } found && !(document?.Written >= found.Record.Written) ? found.Record : document));
        if (!isStarted)
            OnFound(document);

        void OnFound(DhtRecord? found)
        {
            EndQuery(from);
            Answer(link, query, found is { IsTombstone: true } ? null : found);
        }
    }

    private void EndQuery(PeerId from)
    {
        int left = _queries[from] - 1;
        if (left == 0)
            _queries.Remove(from);
        else
            _queries[from] = left;
    }

    private void Answer(IActorRef link, DhtMessage.Query query, DhtRecord? found)
    {
        byte[] frame = new DhtMessage.Response(query.Request, found).Encode(mesh.Self, clock.UnixTime);
        if (!TrySend(link, query.Key, frame) && found is not null)
            Answer(link, query, found: null);
    }

    private bool TrySend(IActorRef link, DhtKey key, byte[] frame)
    {
        int maxBytes = ProtocolLimits.Default.MaxFrameBytes;
        if (frame.Length > maxBytes)
        {
            refusals.Report(key, "frame", $"it needs a frame of {frame.Length} bytes, and such a peer accepts {maxBytes}; split it");
            return false;
        }

        link.Tell(new RemotePeerProtocol.SendFrame(frame));
        return true;
    }
}
