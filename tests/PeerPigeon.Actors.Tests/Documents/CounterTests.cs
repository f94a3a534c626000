using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>A counter has one sum for each writer, however often that restarts, and stays exact when disks are restored.</summary>
[Trait("Tier", "Commit")]
public sealed class CounterTests : DocumentBench
{
    [Fact]
    public void Restarts_add_no_entries_and_clearing_releases_the_space()
    {
        SimulatedPeer[] peers = Members(2);
        AddInRuns(peers[0], 20);
        long early = BytesOf(peers[0]);

        AddInRuns(peers[0], 200);
        Visit(peers[0]);

        Assert.Equal(220, Total(peers[1]));
        Assert.InRange(BytesOf(peers[1]), 1, early + 10);
        Do(() => CounterOf(peers[1]).ClearAsync());
        World.Advance(Minute);
        Assert.All(peers, peer => Assert.Equal(Protocol.DocumentKind.Removal, Assert.Single(peer.Disk.Entries).Slot.Kind));
    }

    [Theory]
    [InlineData(1, 0, false)]
    [InlineData(10, -5, false)]
    [InlineData(10, 5, true)]
    [InlineData(60, 0, true)]
    [InlineData(60, -5, false)]
    public void Both_branches_of_a_restored_sum_count(int runsAfterBackup, int clockHours, bool isPrivate)
    {
        SimulatedPeer[] peers = Members(2, isPrivate ? NetworkKey.Create(new(1)) : null);
        AddInRuns(peers[0], 20);
        Action restore = peers[0].Disk.BackUp();
        AddInRuns(peers[0], runsAfterBackup);
        Visit(peers[0]);

        peers[0].ClockSkew = TimeSpan.FromHours(clockHours);
        RestartOffline(peers[0], restore);
        Add(peers[0], 1000);
        Visit(peers[0]);

        Assert.All(peers, peer => Assert.Equal(1020 + runsAfterBackup, Total(peer)));
        Add(peers[0], 1);
        World.Advance(Minute);
        Assert.All(peers, peer => Assert.Equal(1021 + runsAfterBackup, Total(peer)));
        Assert.All(peers, peer => Assert.Single(peer.Disk.Entries, row => row.Slot.Kind == Protocol.DocumentKind.Counter));
    }

    [Fact]
    public void A_restored_peer_that_starts_many_times_offline_loses_no_branch()
    {
        SimulatedPeer[] peers = Members(2);
        AddInRuns(peers[0], 3);
        Visit(peers[0]);
        Action restore = peers[0].Disk.BackUp();
        AddInRuns(peers[0], 5);
        Visit(peers[0]);

        RestartOffline(peers[0], restore);
        AddInRuns(peers[0], 40);
        Visit(peers[0]);

        Assert.All(peers, peer => Assert.Equal(48, Total(peer)));
    }

    [Fact]
    public void Run_that_continued_after_the_backup_counts_once_after_many_offline_starts()
    {
        SimulatedPeer[] peers = Members(2);
        Add(peers[0], 100);
        World.Advance(Minute);
        Action restore = peers[0].Disk.BackUp();
        Add(peers[0], 1000);
        World.Advance(Minute);

        RestartOffline(peers[0], restore);
        AddInRuns(peers[0], 20);
        Visit(peers[0]);

        Assert.All(peers, peer => Assert.Equal(1120, Total(peer)));
    }

    [Fact]
    public void Additions_to_a_restored_sum_count_although_it_was_cleared_and_released()
    {
        SimulatedPeer[] peers = Members(2);
        AddInRuns(peers[0], 5);
        Action restore = peers[0].Disk.BackUp();
        AddInRuns(peers[0], 5);
        Visit(peers[0]);
        Do(() => CounterOf(peers[1]).ClearAsync());
        World.Advance(Minute);

        RestartOffline(peers[0], restore);
        AddInRuns(peers[0], 3);
        RestartOffline(peers[0]);
        Visit(peers[0]);

        Assert.All(peers, peer => Assert.Equal(3, Total(peer)));
    }

    [Fact]
    public void Clear_that_arrives_many_restarts_later_subtracts_only_what_it_observed()
    {
        SimulatedPeer[] peers = Members(2);
        AddInRuns(peers[0], 5);
        Visit(peers[0]);

        Apart(peers, () =>
        {
            Do(() => CounterOf(peers[1]).ClearAsync());
            AddInRuns(peers[0], 40);
        });

        Assert.All(peers, peer => Assert.Equal(40, Total(peer)));
    }

    private static ISharedCounter CounterOf(SimulatedPeer peer) => peer.Mesh.Storage.Counter("orders");

    private long Total(SimulatedPeer peer) => Run(() => CounterOf(peer).GetAsync());

    private long BytesOf(SimulatedPeer peer) => Run(() => peer.Mesh.Storage.GetUsageAsync()).Bytes;

    private void Add(SimulatedPeer peer, long amount) => Run(() => CounterOf(peer).AddAsync(amount));

    private void AddInRuns(SimulatedPeer peer, int runs)
    {
        for (var i = 0; i < runs; i++)
        {
            RestartOffline(peer);
            Add(peer, 1);
            World.Advance(Second);
        }
    }
}
