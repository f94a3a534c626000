using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>More writers, versions and restarts than a version can list. What was replaced or deleted stays gone.</summary>
public sealed class ManyWritersTests : DocumentBench
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [Trait("Tier", "Commit")]
    public void Seventy_concurrent_creations_are_resolved_by_one_edit_or_deletion(bool areDefaults, bool isEdited)
    {
        SimulatedPeer[] peers = Members(2);
        (SimulatedPeer server, SimulatedPeer device) = (peers[0], peers[1]);
        List<Action> disks = [];
        for (var i = 0; i < 70; i++)
        {
            RestartOffline(device, device.Disk.Clear);
            Run(() => areDefaults ? device.Mesh.Storage.StoreDefaultAsync("code", $"{i}")
                : device.Mesh.Storage.StoreAsync("code", $"{i}", new() { Space = DocumentSpace.Shared }));
            disks.Add(device.Disk.BackUp());
            Visit(device);
        }

        Assert.Equal(areDefaults ? "0" : "69", Read(server, "code"));
        Assert.Equal(areDefaults ? 16 : 70, server.Disk.VersionsOf("family:code").Count);
        if (isEdited)
        {
            Store(server, "code", "edited");
            ReturnAll();
            Assert.Equal(["edited"], Values(server, "code"));
        }

        Assert.True(Delete(server, "code"));
        ReturnAll();

        Assert.All(peers, peer => Assert.Null(Read(peer, "code")));
        Store(device, "code", "new");
        Visit(device);
        Assert.Equal(["new"], Values(server, "code"));

        void ReturnAll()
        {
            foreach (int index in (int[])[0, 20, 40, 53, 68, 69])
            {
                RestartOffline(device, disks[index]);
                Visit(device);
            }
        }
    }

    [Fact]
    public void After_many_restarts_an_old_version_is_no_conflict_and_a_recent_offline_edit_is()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[0], "status", "old");
        World.Advance(Minute);
        peers[1].Crash();
        for (var day = 0; day < 50; day++)
        {
            RestartOffline(peers[0]);
            Store(peers[0], "status", $"day {day}");
            if (day == 30)
            {
                Visit(peers[0]);
                RestartOffline(peers[2]);
                Store(peers[2], "status", "offline");
            }

            World.Advance(Second);
        }

        Restart(peers);
        World.Advance(3 * Minute);

        Assert.All(peers, peer => Assert.Equal(["day 49", "offline"], Values(peer, "status")));
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Deletions_of_one_run_are_stored_as_a_range()
    {
        const int Runs = 600;
        SimulatedPeer peer = Members(1)[0];

        for (var i = 0; i < Runs; i++)
        {
            RestartOffline(peer);
            Store(peer, "scratch", i);
            Delete(peer, "scratch");
        }

        Assert.InRange(Run(() => peer.Mesh.Storage.GetUsageAsync()).Bytes, Runs * 16, Runs * 50);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(72)]
    public void Versions_replaced_by_an_expired_version_do_not_reappear(int hoursAway)
    {
        SimulatedPeer[] peers = Members(4);
        Store(peers[0], "code", "old");
        World.Advance(Minute);
        peers[1].Crash();
        Run(() => peers[2].Mesh.Storage.StoreAsync("code", "new", new() { Space = DocumentSpace.Shared, TimeToLive = 60 * Minute }));
        World.Advance(Minute);
        peers[2].Crash();

        peers[0].ClockSkew = peers[1].ClockSkew = peers[3].ClockSkew = TimeSpan.FromHours(hoursAway);
        Restart(peers[0], peers[3]);
        World.Advance(90 * Minute);
        Assert.Equal(hoursAway < 24 ? 1 : 0, peers[0].Disk.VersionsOf("family:code").Count);
        Visit(peers[1]);

        Assert.All(peers[..2], peer => Assert.Null(Read(peer, "code")));
    }

    [Fact]
    public void A_member_whose_clock_is_far_ahead_deletes_nothing_that_is_valid_for_the_others()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "code", "old");
        Run(() => peers[0].Mesh.Storage.StoreAsync("code", "new", new() { Space = DocumentSpace.Shared, TimeToLive = Day }));
        World.Advance(Minute);

        peers[1].ClockSkew = 10 * Day;
        World.Advance(150 * Minute);

        Assert.Equal(("new", null), (Read(peers[0], "code"), Read(peers[1], "code")));
    }
}
