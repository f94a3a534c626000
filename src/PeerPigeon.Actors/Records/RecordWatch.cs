using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>What one subscriber knows of a record. It outlives the DHT actors, two of which can report to it during a move.</summary>
/// <param name="network">The network in which the subscription begins.</param>
/// <param name="changed">Queues a notification for the subscriber.</param>
internal sealed class RecordWatch(NetworkName network, Action<DhtChange> changed)
{
    private readonly Lock _gate = new();
    private ProvenRecord? _last;
    private bool _hasBaseline;

    public NetworkName Network { get; private set; } = network;

    /// <summary>Reports the record of the former network as deleted. The record of the next network then counts as a change.</summary>
    public void MoveTo(NetworkName next)
    {
        lock (_gate)
        {
            ProvenRecord? former = _last;
            Network = next;
            _last = null;
            _hasBaseline = true;
            if (former is { Record.IsTombstone: false })
                changed(new DhtChange(former.Record.Key.Name, Value: null));
        }
    }

    /// <summary>Reports a record if it has changed. The result of the first lookup does not count as a change.</summary>
    public void Observe(ProvenRecord? record, bool isLookup)
    {
        lock (_gate)
        {
            bool isBaseline = isLookup && !_hasBaseline;
            _hasBaseline |= isLookup;
            if (record is null || record.Record.Key.Network != Network)
                return;
            if (_last is not null && RecordOrder.Compare(record, _last) <= 0)
                return;

            bool isSame = _last?.Record is { } seen && HasSameValue(record.Record, seen);
            _last = record;

            // The name in a record does not show whether its network is private.
            if (!isBaseline && !isSame)
                changed(new DhtChange(record.Record.Key.Name, DhtValue.From(record) is { } value ? value with { NetworkName = Network } : null));
        }
    }

    // A renewal has other bytes if it was encrypted for the new keys of its readers.
    private static bool HasSameValue(DhtRecord next, DhtRecord seen)
    {
        bool renewsSeen = next.IsRenewal && next.Written == seen.Written && next.Publisher == seen.Publisher;
        return next.IsTombstone == seen.IsTombstone && (next.Value == seen.Value || renewsSeen);
    }
}
