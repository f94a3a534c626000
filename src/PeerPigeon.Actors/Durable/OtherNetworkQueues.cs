using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A snapshot of the durable messages that this peer has stored in former home networks. They do not change until it returns.</summary>
internal sealed class OtherNetworkQueues
{
    private readonly Dictionary<ulong, NetworkName> _streams = [];
    private readonly List<Registration> _registrations = [];

    // The storage has only the derived name of a private network, and an application's own storage cannot list its queues.
    private ImmutableArray<NetworkName> _homes = [];

    /// <inheritdoc cref="MeshStatus.WaitingInOtherNetworks" />
    public ImmutableSortedDictionary<string, int> Waiting { get; private set; } =
        ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);

    /// <summary>The subscribers of those networks, unless one of them has deleted it.</summary>
    public IEnumerable<SubscriberTopic> Subscribers =>
        _registrations.GroupBy(entry => entry.Topic).Where(same => !same.Any(entry => entry.IsDeleted)).Select(same => same.Key);

    /// <summary>The error for a message that was enqueued in another network; null for any other id.</summary>
    public MeshException? Explain(DurableId? id) => id is not null && _streams.TryGetValue(id.Origin.Replica, out NetworkName network)
        ? new(
            MeshErrors.NetworkChanged,
            $"message {id} belongs to network '{network}', which this peer has left; do not send it again, but return there to deliver or cancel it")
        : null;

    /// <summary>Reads the snapshot for a new home network, and logs what waits.</summary>
    public async ValueTask<OtherNetworkQueues> ReloadAsync(IDocumentStorage documents, NetworkName home, ILoggingAdapter log)
    {
        IQueueStorage storage = documents as IQueueStorage ?? new EntryQueueStorage(documents);
        OtherNetworkQueues found = new() { _homes = [home] };
        try
        {
            foreach (NetworkName network in _homes.Union(await storage.ListQueuesAsync()).Where(network => network != home))
                found.Add(network, storage.ReadAll(network, await storage.LoadQueueAsync(network)), log);
        }
        catch (IOException error)
        {
            MeshLog.DocumentsUnusable.To(log, $"the durable messages of other networks cannot be counted: {error.Message}");
        }

        return found;
    }

    private void Add(NetworkName network, IEnumerable<QueueRow> rows, ILoggingAdapter log)
    {
        int waiting = 0;
        bool hasRows = false;
        foreach (QueueRow row in rows)
        {
            hasRows = true;
            var fields = new BinaryFieldReader(row.Head);
            RowKind kind = RowKinds.Read(ref fields);

            // Archived messages are not read, but the ledger has their streams.
            if (kind == RowKind.Outcomes && fields.ReadPeer() == OutcomeLedger.Own)
                _streams[fields.ReadFixed()] = network;
            if (kind == RowKind.Registration && Registration.Read(ref fields) is { } registration)
                _registrations.Add(registration);
            if (kind == RowKind.Segment && LogSegment.Read(row.Number, ref fields) is { } segment)
                waiting += Add(network, segment);
            if (kind == RowKind.FanOutPart)
                OutgoingMessage.ReadPart(ref fields);
            bool isOwn = kind is RowKind.Outgoing or RowKind.Kept or RowKind.FanOutPart;
            OutgoingMessage? own = isOwn ? OutgoingMessage.Read(row.Number, ref fields, static text => text) : null;
            if ((kind == RowKind.FanOut ? FanOut.Read(row.Number, ref fields)?.Id : own?.MessageId) is { } id)
                _streams[id.Origin.Replica] = network;
            if (own is { HasBody: true } || kind is RowKind.Incoming or RowKind.FailedIncoming)
                waiting++;
        }

        _homes = hasRows ? _homes.Add(network) : _homes;
        if (waiting == 0)
            return;
        Waiting = Waiting.SetItem(network.Value, waiting);
        MeshLog.MessagesInOtherNetwork.To(log, waiting, network);
    }

    /// <returns>The number of its jobs that wait or have failed.</returns>
    private int Add(NetworkName network, LogSegment segment)
    {
        var unfinished = 0;
        foreach (int index in Bits.In(segment.Present))
        {
            _streams[segment[index].Id.Origin.Replica] = network;
            foreach (Job job in segment.JobsOf(index))
            {
                _streams[job.MessageId.Origin.Replica] = network;
                unfinished += job.HasContent ? 1 : 0;
            }
        }

        return unfinished;
    }
}
