using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Renews this peer's records before they expire, 24 hours after their timestamp.</summary>
/// <remarks>A renewal must not count as a new write, because other peers may have overwritten or deleted the key since.</remarks>
internal sealed class Renewals(
    MeshContext mesh, OwnRecords own, BackgroundLookups lookups, RecordSpreading spreading, RecordRekeying rekeying, IActorClock clock)
{
    private readonly DhtSettings _settings = mesh.Settings.Dht;
    private readonly HashSet<string> _inFlight = new(StringComparer.Ordinal);

    /// <summary>Renews one of this peer's records that is due.</summary>
    /// <remarks>
    /// A partitioned peer cannot know about later writes, so it waits until the holders respond. It renews without them only if the record is about
    /// to expire.
    /// </remarks>
    public void OnDue(ProvenRecord due)
    {
        DhtRecord old = due.Record;
        if (!_inFlight.Add(old.StoredKey))
            return;
        rekeying.FetchKeys(old);
        lookups.Start(old.Key, static () => false, search =>
        {
            _inFlight.Remove(old.StoredKey);
            bool isStillLatest = search.Best is { } best && best.Mark == due.Mark;
            if (isStillLatest && (search.AllHoldersResponded || IsAboutToExpire(old)))
                Renew(old, old.Timestamp, renewal => spreading.Spread(renewal, search.Lookup, static _ => { }));
        });
    }

    // The margin covers two scans and one lookup.
    private bool IsAboutToExpire(DhtRecord record) =>
        record.Expires - clock.UnixTime <= ((2 * _settings.CheckInterval) + _settings.LookupTimeout).TotalMilliseconds;

    private void Renew(DhtRecord old, long after, Action<DhtRecord> renewed) =>
        own.Write(rekeying.Apply(old.Renew(Math.Max(clock.UnixTime, after + 1))), (renewal, written) =>
        {
            if (written.Verdict.IsHeld())
                renewed(renewal);
        });
}
