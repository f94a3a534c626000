using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Simulation;
using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>The cost of a comparison follows the differences, and not the size of the store.</summary>
[Trait("Category", "Long")]
public sealed class LargeStoreTests(ITestOutputHelper output) : DocumentBench("peerpigeon.storage { documents = 1000000, bytes = 1 GiB }")
{
    [Fact]
    public void A_hundred_differences_among_half_a_million_entries_are_found_quickly()
    {
        SimulatedPeer[] peers = Members(2);
        StoredEntry[] rows = Rows(peers[0], 500_050);
        RestartOffline(peers[0], () => peers[0].Disk.Write(peers[0].Home, rows[..^50]));
        RestartOffline(peers[1], () => peers[1].Disk.Write(peers[1].Home, rows[50..]));
        Visit(peers[0]);
        TimeSpan time = default;

        long bytes = Meter(() =>
        {
            peers[1].Join();
            time = TimeUntil(() => peers.All(peer => peer.Counters.Documents.Held == rows.Length), Minute / 2);
        });

        output.WriteLine($"{bytes} bytes, {time.TotalSeconds} s");
        Assert.InRange(time, TimeSpan.Zero, 10 * Second);
        Assert.InRange(bytes, 0, 100 * 4000);
    }

    [Fact]
    public void Partner_that_falls_behind_the_change_log_catches_up_by_full_comparison()
    {
        const int Count = 34_000;
        SimulatedPeer[] peers = Members(2);
        LimitUpload(peers[0], bytesPerSecond: 10_000);

        for (var i = 0; i < Count; i++)
            Store(peers[0], $"d{i}", i);
        World.Links.LimitBandwidth(peers[0].Id, null, null);
        World.Advance(5 * Minute);

        Assert.Equal((Count, 0), (peers[1].Counters.Documents.Held, peers[0].Mesh.Storage.PendingCount));
    }

    private static StoredEntry[] Rows(SimulatedPeer writer, int count) => [.. Enumerable.Range(0, count)
        .Select(number => DocumentEntry.Create(DhtKey.Plain(writer.Home, $"d{number}"), RawJson.FromString("v"), writer.Id, time: 1))
        .Select(entry => new StoredEntry(entry.Slot, new(entry, RecordProof.Unsigned), IsPending: false))];
}
