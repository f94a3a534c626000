using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Replicates records to members that should hold them: offers them in a digest, then sends the requested ones.</summary>
/// <remarks>The number of concurrent transfers and the bytes per second are limited.</remarks>
internal sealed class RecordTransfers(
    MeshContext mesh,
    DhtShards shards,
    DhtRequests requests,
    ReceivedRecords received,
    IActorClock clock,
    DhtTicks ticks) : IDhtWork
{
    private const int DigestEntries = 64;
    private const long EntryBytes = 160;

    private readonly DhtSettings _settings = mesh.Settings.Dht;
    private readonly TransferQueue _queue = new();
    private int _inFlight;
    private MonotonicTime _nextAt;

    public bool IsWaiting => !_queue.IsEmpty;

    /// <summary>Queues the records that a shard reports as missing on other members.</summary>
    public void OnLacking(ImmutableSortedDictionary<PeerId, ImmutableArray<RecordVersion>> byMember)
    {
        foreach ((PeerId peer, ImmutableArray<RecordVersion> versions) in byMember)
            _queue.Add(peer, versions);
        ticks.Start();
        Check(clock.Now);
    }

    public void Check(MonotonicTime now)
    {
        while (_inFlight < _settings.Transfers && now >= _nextAt && !_queue.IsEmpty)
        {
            (PeerId peer, ImmutableArray<RecordVersion> batch) = _queue.Take(DigestEntries);
            _inFlight++;
            Pace(batch.Length * EntryBytes);
            Offer(peer, batch);
        }
    }

    private void Offer(PeerId peer, ImmutableArray<RecordVersion> batch) => requests.Ask(
        peer,
        number => new RecordMessage.Digest(
            number, [.. batch.Select(version => new RecordEntry(version.Key, version.Timestamp, version.Publisher, version.Mark))]),
        answer =>
        {
            if (answer.Message is not RecordMessage.Lacking lacking)
            {
                End();
                return;
            }

            shards.OnHeldBy(peer, [.. At(batch, lacking.Kept)]);
            received.TakeBetter(lacking.Records, peer, answer.Originator);
            shards.ReadAll([.. At(batch, lacking.Wanted)], records => Send(peer, records));
        },
        failed: End);

    // Sends one batch, and the rest after the response.
    private void Send(PeerId peer, List<ProvenRecord> records)
    {
        if (records.Count == 0)
        {
            End();
            return;
        }

        ImmutableArray<RawJson> json = TakeBatch(records, out ImmutableArray<ProvenRecord> batch);
        requests.Ask(
            peer,
            number => new RecordMessage.Store(number, json),
            answer =>
            {
                if (answer.Message is RecordMessage.Stored stored)
                {
                    mesh.Counters.Dht.CountReplicated(stored.Kept.Length);
                    foreach (ProvenRecord kept in At(batch, stored.Kept))
                        shards.OnHeldBy(peer, kept);
                    received.TakeBetter(stored.Records, peer, answer.Originator);
                }

                Send(peer, records);
            },
            failed: End);
    }

    private ImmutableArray<RawJson> TakeBatch(List<ProvenRecord> records, out ImmutableArray<ProvenRecord> batch)
    {
        long bytes = 0;
        ImmutableArray<RawJson>.Builder json = ImmutableArray.CreateBuilder<RawJson>();
        foreach (ProvenRecord record in records)
        {
            RawJson encoded = record.Record.Encode();
            if (json.Count > 0 && bytes + encoded.Utf8.Length > _settings.BatchBytes)
                break;
            bytes += encoded.Utf8.Length;
            json.Add(encoded);
        }

        batch = [.. records.Take(json.Count)];
        records.RemoveRange(0, json.Count);
        Pace(bytes);
        return json.ToImmutable();
    }

    private void End()
    {
        _inFlight--;
        ticks.Start();
    }

    private void Pace(long bytes)
    {
        MonotonicTime now = clock.Now;
        _nextAt = (_nextAt > now ? _nextAt : now) + TimeSpan.FromSeconds((double)bytes / _settings.TransferRate);
    }

    // A response refers to items by their index in the request; indexes out of range are ignored.
    private static IEnumerable<T> At<T>(ImmutableArray<T> list, ImmutableArray<int> positions) =>
        positions.Where(position => position < list.Length).Select(position => list[position]);
}
