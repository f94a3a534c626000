using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Serves DHT requests from native members: find, store, compare (digest) and watch.</summary>
internal sealed class MemberRequests(
    DhtSettings settings,
    DhtMembers members,
    DhtShards shards,
    DhtBatcher batcher,
    DhtRequests requests,
    RecordValidator checks,
    ReceivedRecords received,
    ReplicationScheduler replication,
    IActorClock clock)
{
    /// <summary>Answers a request.</summary>
    /// <param name="originator">The peer to penalize if the request is invalid.</param>
    public void Serve(RecordMessage request, PeerId from, PeerId? originator)
    {
        switch (request)
        {
            case RecordMessage.Find find when checks.TryKey(find.Key, out DhtKey? key):
                Find(key, find.Request, from);
                break;
            case RecordMessage.Watch watch when checks.TryKey(watch.Key, out DhtKey? key):
                shards.Watch(from, key, clock.Now + LeaseOf(watch));
                Find(key, watch.Request, from);
                break;
            case RecordMessage.Store store:
                Store(store, from, originator);
                break;
            case RecordMessage.Digest { Entries.IsEmpty: true }:
                replication.OnPeerRestarted(from);
                break;
            case RecordMessage.Digest digest:
                Compare(digest, from);
                break;
        }
    }

    /// <summary>Notifies the watchers of a key of its new record.</summary>
    public void NotifyWatchers(ImmutableArray<PeerId> watchers, DhtRecord record)
    {
        if (watchers.IsEmpty)
            return;
        var notification = new RecordMessage.Changed([record.Encode()]);
        foreach (PeerId watcher in watchers)
            batcher.Tell(watcher, notification);
    }

    // Clamp before converting: the number of milliseconds in a frame may overflow a TimeSpan.
    private TimeSpan LeaseOf(RecordMessage.Watch watch) =>
        TimeSpan.FromMilliseconds(Math.Min(watch.Lease, 2 * settings.WatchLease.TotalMilliseconds));

    private void Find(DhtKey key, long request, PeerId requester) => shards.Read(key, held => batcher.Tell(
        requester,
        new RecordMessage.Found(
            request,
            held?.Record.Encode() ?? default,
            members.Holders.NearestOthers(key.Position, DhtLookups.MaxNearerPeers, requester).RemoveAll(peer => !requests.IsReachable(peer)))));

    private void Store(RecordMessage.Store store, PeerId from, PeerId? originator)
    {
        int left = store.Records.Length;
        List<int> kept = [];
        List<int> refused = [];
        List<RawJson> better = [];
        List<string> causes = [];
        for (var i = 0; i < store.Records.Length; i++)
        {
            int index = i;
            if (!received.TryTake(store.Records[i], from, originator, (_, written) => Done(index, written.Verdict, written.Held)))
                Done(index, RecordVerdict.ForeignNetwork, held: null);
        }

        void Done(int index, RecordVerdict verdict, ProvenRecord? held)
        {
            (verdict.IsHeld() ? kept : refused).Add(index);
            if (!verdict.IsHeld())
                causes.Add(StoreShortfall.CauseOf(verdict));
            if (verdict.IsBeaten() && held is not null)
                better.Add(held.Record.Encode());
            left--;
            if (left == 0)
                batcher.Tell(from, new RecordMessage.Stored(store.Request, [.. kept], [.. refused], [.. better]) { Causes = [.. causes] });
        }
    }

    private void Compare(RecordMessage.Digest digest, PeerId from)
    {
        int left = digest.Entries.Length;
        ImmutableArray<int>.Builder kept = ImmutableArray.CreateBuilder<int>();
        ImmutableArray<int>.Builder wanted = ImmutableArray.CreateBuilder<int>();
        ImmutableArray<RawJson>.Builder better = ImmutableArray.CreateBuilder<RawJson>();
        long bytes = 0;
        for (var i = 0; i < digest.Entries.Length; i++)
        {
            int index = i;
            RecordEntry entry = digest.Entries[i];
            if (!checks.TryKey(entry.Key, out DhtKey? key))
                Done(index, isHeld: true, instead: null);     // a key of another network: do not request the record
            else
            {
                shards.Compare(key, entry, from, compared =>
                {
                    bool isKnown = compared.Better is null || IsLater(compared.Better.Record, entry);
                    Done(index, compared.IsHeld && isKnown, isKnown ? compared.Better : null);
                });
            }
        }

        void Done(int index, bool isHeld, ProvenRecord? instead)
        {
            (isHeld ? kept : wanted).Add(index);
            if (instead?.Record.Encode() is { } encoded)
            {
                bytes += encoded.Utf8.Length + DhtRecord.EnvelopeBytes;
                if (bytes < 3 * settings.BatchBytes)
                    better.Add(encoded);
            }

            left--;
            if (left == 0)
                batcher.Tell(from, new RecordMessage.Lacking(digest.Request, kept.ToImmutable(), wanted.ToImmutable(), better.ToImmutable()));
        }
    }

    // A renewal may stem from an older write than its timestamp suggests. If the digest entry cannot decide the order, request the whole record.
    private static bool IsLater(DhtRecord held, RecordEntry entry) =>
        (held.Written, held.Publisher).CompareTo((entry.Timestamp, entry.Publisher)) > 0;
}
