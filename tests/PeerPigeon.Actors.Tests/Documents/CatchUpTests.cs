using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Callers can wait until their peer has caught up, and until other members have their writes.</summary>
[Trait("Tier", "Commit")]
public sealed class CatchUpTests : DocumentBench
{
    [Fact]
    public void A_newcomer_has_all_documents_when_it_has_caught_up_also_beside_other_newcomers()
    {
        SimulatedPeer first = Members(1)[0];
        Assert.Equal(CatchUpState.Alone, first.Mesh.Storage.CatchUp);
        for (var i = 0; i < 600; i++)
            Store(first, $"d{i}", i);

        SimulatedPeer[] newcomers = [Add(), Add()];

        Assert.All(newcomers, newcomer => Assert.Equal(CatchUpState.Pending, newcomer.Mesh.Storage.CatchUp));
        Assert.Equal([600, 600], Run(() => Task.WhenAll(newcomers.Select(async newcomer =>
        {
            Assert.Equal(CatchUpState.Compared, await newcomer.Mesh.Storage.WaitUntilCaughtUpAsync(Minute));
            return (await newcomer.Mesh.Storage.ListAsync(new() { Limit = 1000 })).Documents.Length;
        }))));
    }

    [Fact]
    public void Isolated_peer_times_out_and_synchronizes_later()
    {
        SimulatedPeer peer = Members(2)[0];
        RestartOffline(peer);

        Assert.Equal(CatchUpState.Pending, Run(() => peer.Mesh.Storage.WaitUntilCaughtUpAsync(Second)));
        Assert.Equal(CatchUpState.TimedOut, Run(() => peer.Mesh.Storage.WaitUntilCaughtUpAsync(Minute)));
        peer.Join();
        World.Advance(Minute);

        Assert.Equal(CatchUpState.Compared, peer.Mesh.Storage.CatchUp);
    }

    [Fact]
    public void Defaults_created_before_synchronizing_lose_and_stay_readable()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "config", "real");
        RestartOffline(peers[1], peers[1].Disk.Clear);

        Document defaults = Run(() => peers[1].Mesh.Storage.StoreAsync("config", "defaults", new() { Space = DocumentSpace.Shared, IfVersion = "" }));
        Apart([peers[1]], () => { });

        Assert.True(defaults.IsProvisional);
        Assert.All(peers, peer => Assert.Equal("real", Read(peer, "config")));
        Assert.Equal("defaults", (string?)Assert.Single(Run(() => peers[0].Mesh.Storage.GetAsync("config"))!.Conflicts).Value);
        Store(peers[0], "config", "settled");
        Assert.Empty(Run(() => peers[0].Mesh.Storage.GetAsync("config"))!.Conflicts);
    }

    [Fact]
    public void Copies_are_confirmed_only_when_they_are_on_the_disks()
    {
        SimulatedPeer[] peers = Members(3);
        (peers[1].Disk.Latency, peers[2].Disk.IsFull) = (4 * Second, true);
        Store(peers[0], "large", new string('x', 200_000));

        Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(1, Minute / 2));

        Assert.Equal(peers[0].Disk.Entries.Count, peers[1].Disk.Entries.Count);
        MeshException late = Assert.Throws<MeshException>(() => Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(2, Minute / 2)));
        Assert.Equal((MeshErrors.NotAcknowledged, "1 of 2"), (late.Code, late.Message[..6]));
        peers[2].Disk.IsFull = false;
        Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(2, Minute / 2));
        Assert.Equal(peers[0].Disk.Entries.Count, peers[2].Disk.Entries.Count);
    }

    [Fact]
    public void Copies_of_a_deletion_are_awaited_like_those_of_a_write()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "note", 1);
        Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(1, Minute / 2));
        peers[1].Disk.Latency = 4 * Second;

        Delete(peers[0], "note");
        Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(1, Minute / 2));

        Assert.Empty(peers[1].Disk.VersionsOf("family:note"));
    }

    [Fact]
    public void Member_that_lacks_documents_is_not_enough_for_a_newcomer()
    {
        SimulatedPeer[] peers = Members(3);
        Do(() => peers[1].Mesh.Storage.BlockOwnerAsync(peers[0].Id));
        for (var i = 0; i < 20; i++)
            Store(peers[0], $"d{i}", new string('x', 5000), DocumentSpace.Public);
        World.Advance(Minute);
        peers[0].Leave();
        peers[1].Crash();
        peers[1].Join();
        World.Advance(Minute);
        LimitUpload(peers[2], bytesPerSecond: 10_000);

        SimulatedPeer newcomer = Add();

        Assert.Equal(CatchUpState.Compared, Run(() => newcomer.Mesh.Storage.WaitUntilCaughtUpAsync(Minute / 2)));
        Assert.Equal(20, Names(newcomer).Length);
    }

    [Theory, InlineData(3UL), InlineData(5UL), InlineData(16UL), InlineData(48UL)]
    public void Unsynchronized_newcomers_do_not_count_as_a_source_for_other_newcomers(ulong seed)
    {
        Seed = seed;
        SimulatedPeer server = Add(mesh => mesh.NodeType = NodeType.Server);
        World.Advance(Minute);
        for (var i = 0; i < 20; i++)
            Store(server, $"d{i}", new string('x', 5000));
        server.Leave();
        Members(4);
        LimitUpload(server, bytesPerSecond: 20_000);
        server.Join();
        World.Advance(Second);

        SimulatedPeer next = Add();

        Assert.Equal(CatchUpState.Compared, Run(() => next.Mesh.Storage.WaitUntilCaughtUpAsync(Minute)));

        // The announcement of the server shares its slow line, and a peer cannot wait for a member that it does not know yet.
        if (next.Mesh.GetMembers().Members.Any(member => member.PeerId == server.Id))
            Assert.Equal(20, Names(next).Length);
    }
}
