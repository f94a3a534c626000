using PeerPigeon.Protocol;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>The size of a store depends on its contents and its number of writers, not on its history.</summary>
[Trait("Tier", "Commit")]
public sealed class GarbageCollectionTests : DocumentBench
{
    private static readonly StoreOptions Brief = new() { Space = DocumentSpace.Shared, TimeToLive = TimeSpan.FromMinutes(10) };

    public GarbageCollectionTests() : base("peerpigeon.storage { bytes = 1 MiB, cache-bytes = 64 KiB }")
    {
    }

    [Fact]
    public void Jobs_that_are_added_and_removed_leave_a_summary_for_each_writer()
    {
        SimulatedPeer[] peers = Members(3);

        long[] few = Work(peers, 0, 100), many = Work(peers, 100, 1000);

        Assert.All(many.Zip(few), sizes => Assert.InRange(sizes.First, 1, sizes.Second + 100));
        Assert.All(peers, peer => Assert.InRange(peer.Disk.Entries.Count, 1, 2 * peers.Length));
    }

    [Fact]
    public void Tombstones_between_live_documents_are_merged_incrementally()
    {
        SimulatedPeer[] peers = Members(2);
        for (var i = 0; i < 1000; i++)
            Store(peers[0], $"d{i}", i);

        for (var i = 0; i < 1000; i += 2)
            Delete(peers[0], $"d{i}");
        World.Advance(3 * Minute);

        Assert.All(peers, peer => Assert.Equal(500, Names(peer).Length));
        Assert.All(peers, peer => Assert.InRange(peer.Disk.Entries.Count, 501, 580));
    }

    [Fact]
    public void Adding_an_element_again_and_clearing_a_counter_again_leave_nothing_behind()
    {
        SimulatedPeer[] peers = Members(2);
        for (var i = 0; i < 100; i++)
        {
            Do(() => peers[0].Mesh.Storage.Set("online").AddAsync(i % 2));
            Assert.Equal(1, Run(() => peers[0].Mesh.Storage.Counter("daily").AddAsync()));
            World.Advance(Second);
            Do(() => peers[1].Mesh.Storage.Counter("daily").ClearAsync());
            World.Advance(Second);
        }

        World.Advance(Minute);      // two concurrent removals would both stay
        Assert.Equal(2, Run(() => peers[1].Mesh.Storage.Set("online").GetAsync()).Length);
        Do(() => peers[1].Mesh.Storage.Set("online").ClearAsync());
        World.Advance(3 * Minute);

        Assert.All(peers, peer => Assert.Equal(DocumentKind.Removal, Assert.Single(peer.Disk.Entries).Slot.Kind));
    }

    [Fact]
    public void Document_expires_unless_it_is_rewritten_even_by_a_member_unknown_to_its_writer()
    {
        SimulatedPeer[] peers = Members(2);
        foreach (string name in (string[])["lapsed", "renewed"])
            Assert.Equal(World.Now.AddMinutes(10).ToUnixTimeMilliseconds(), Run(() => peers[0].Mesh.Storage.StoreAsync(name, "first", Brief)).Expires);
        World.Advance(Minute);

        Apart([peers[1]], () =>
        {
            Store(peers[1], "renewed", "second");
            World.Advance(10 * Minute);
            Assert.Empty(Names(peers[0]));
            Assert.Equal(["renewed"], Names(peers[1]));
        });

        Assert.All(peers, peer => Assert.Equal("second", Read(peer, "renewed")));
        Assert.All(peers, peer => Assert.Empty(peer.Disk.VersionsOf("family:lapsed")));
    }

    [Fact]
    public void Expired_document_of_a_vanished_owner_is_removed_after_a_day()
    {
        SimulatedPeer[] peers = Members(2);
        Run(() => peers[0].Mesh.Storage.StoreAsync("cache", 1, Brief with { Space = DocumentSpace.Private }));
        World.Advance(Minute);
        peers[0].Crash();
        Assert.Single(Names(peers[1]));

        World.Advance(Day / 2);
        Assert.Equal((0, 1), (Names(peers[1]).Length, peers[1].Disk.Entries.Count));
        World.Advance((Day / 2) + (15 * Minute));

        Assert.Empty(peers[1].Disk.Entries);
    }

    [Fact]
    public void Documents_of_a_blocked_owner_are_removed_and_not_sent_again_even_after_a_restart()
    {
        SimulatedPeer[] peers = Members(3);
        (SimulatedPeer owner, SimulatedPeer blocking) = (peers[0], peers[1]);
        for (var i = 0; i < 10; i++)
            Store(owner, $"d{i}", new string('x', 40_000), DocumentSpace.Public);
        Store(owner, "common", 1);
        World.Advance(3 * Minute);
        owner.Crash();
        StorageShare largest = Run(() => blocking.Mesh.Storage.GetUsageAsync()).Shares[0];
        Assert.Equal((DocumentKind.Document, owner.Id, 10), (largest.Kind, largest.Owner, largest.Entries));

        Assert.Equal(10, Run(() => blocking.Mesh.Storage.BlockOwnerAsync(owner.Id)));
        World.Advance(Second);
        Restart(blocking);
        World.Advance(5 * Minute);

        Assert.Equal(["common"], Names(blocking));
        Assert.Equal([owner.Id], Run(() => blocking.Mesh.Storage.GetUsageAsync()).BlockedOwners.ToArray());
        Assert.InRange(blocking.Mesh.GetPeers().Sum(link => link.BytesIn), 1, 80_000);
        Assert.Equal(11, Names(peers[2]).Length);
        Do(() => blocking.Mesh.Storage.UnblockOwnerAsync(owner.Id));
        World.Advance(3 * Minute);
        Assert.Equal(11, Names(blocking).Length);
    }

    [Fact]
    public void Unblocking_survives_a_crash_straight_after_it_was_confirmed()
    {
        SimulatedPeer[] peers = Members(2);
        Do(() => peers[1].Mesh.Storage.BlockOwnerAsync(peers[0].Id));
        peers[1].Disk.Latency = 4 * Second;

        Do(() => peers[1].Mesh.Storage.UnblockOwnerAsync(peers[0].Id));
        Restart(peers[1]);

        Assert.Empty(Run(() => peers[1].Mesh.Storage.GetUsageAsync()).BlockedOwners);
    }

    [Fact]
    public void A_full_store_on_a_full_disk_with_a_backlog_is_reported_early_and_accepts_deletions()
    {
        SimulatedPeer[] peers = Members(2);
        for (var i = 0; i < 17; i++)
        {
            Assert.Null(MeshProbe.StorageShortageOf(peers[0].Mesh));
            peers[1].Disk.IsFull = i > 8;
            Store(peers[0], $"d{i}", new string('x', 50_000));
            World.Advance(Second);
        }

        Assert.Contains("storage.bytes", MeshProbe.StorageShortageOf(peers[0].Mesh), StringComparison.Ordinal);
        Assert.Equal(MeshErrors.StoreFull, Refused(() => Store(peers[1], "more", 1)));
        Assert.All(Enumerable.Range(0, 17), i => Assert.True(Delete(peers[1], $"d{i}")));
        World.Advance(Minute);
        Assert.Null(MeshProbe.StorageShortageOf(peers[0].Mesh));
        Assert.Equal(DocumentKind.Removal, Assert.Single(peers[1].Disk.Entries).Slot.Kind);
    }

    private long[] Work(SimulatedPeer[] peers, int from, int to)
    {
        for (int job = from; job < to; job++)
        {
            ISharedSet jobs = peers[job % peers.Length].Mesh.Storage.Set("jobs");
            Assert.True(Run(() => jobs.AddAsync(job)) && Run(() => jobs.RemoveAsync(job)));
        }

        World.Advance(3 * Minute);
        return [.. peers.Select(peer => Run(() => peer.Mesh.Storage.GetUsageAsync()).Bytes)];
    }
}
