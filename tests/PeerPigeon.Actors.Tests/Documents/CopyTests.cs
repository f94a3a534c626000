using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Waiting for copies succeeds only for copies that exist at that time.</summary>
public sealed class CopyTests : DocumentBench
{
    [Fact]
    public void Writes_of_an_earlier_run_need_copies_too()
    {
        SimulatedPeer[] peers = Confirmed();

        Restart(peers[0]);

        Assert.Equal((true, false), (HasCopies(peers[0], 2), HasCopies(peers[0], 3)));
    }

    [Fact]
    public void Member_that_has_left_no_longer_counts()
    {
        SimulatedPeer[] peers = Confirmed();

        peers[2].Crash(noticed: false);

        Assert.Equal((true, false), (HasCopies(peers[0], 1), HasCopies(peers[0], 2)));
    }

    [Fact]
    public void Member_that_lost_its_disk_counts_only_when_it_has_the_writes_again()
    {
        SimulatedPeer[] peers = Confirmed();
        RestartOffline(peers[2], peers[2].Disk.Clear);
        peers[2].Disk.IsFull = true;
        Visit(peers[2]);
        Assert.False(HasCopies(peers[0], 2));

        peers[2].Disk.IsFull = false;

        Assert.True(HasCopies(peers[0], 2));
    }

    [Fact]
    public void Member_that_blocks_the_writer_no_longer_counts()
    {
        SimulatedPeer[] peers = Confirmed();

        Do(() => peers[2].Mesh.Storage.BlockOwnerAsync(peers[0].Id));

        Assert.False(HasCopies(peers[0], 2));
    }

    [Fact]
    public void Repeated_wait_asks_only_for_the_later_writes()
    {
        SimulatedPeer[] peers = Members(2);
        for (var i = 0; i < 500; i++)
            Store(peers[0], $"d{i}", i);
        Assert.True(HasCopies(peers[0], 1));
        Store(peers[0], "last", 1);
        World.Advance(Second);

        Assert.InRange(Meter(() => Assert.True(HasCopies(peers[0], 1))), 1, 1000);
    }

    private SimulatedPeer[] Confirmed()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[0], "ledger", 1, DocumentSpace.Public);
        Assert.True(HasCopies(peers[0], 2));
        return peers;
    }

    private bool HasCopies(SimulatedPeer writer, int members)
    {
        Exception? error = Record.Exception(() => Do(() => writer.Mesh.Storage.WaitForCopiesAsync(members, 20 * Second)));
        Assert.True(error is null or MeshException { Code: MeshErrors.NotAcknowledged }, error?.Message);
        return error is null;
    }
}
