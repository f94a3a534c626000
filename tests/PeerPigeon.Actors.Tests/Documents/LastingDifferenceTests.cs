using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>A difference that cannot be resolved costs no traffic, and hides no other.</summary>
public sealed class LastingDifferenceTests() : DocumentBench("peerpigeon.storage.bytes = 1 MiB")
{
    private const int Size = 10_000, Count = 80, IdleBytes = 10_000;

    [Fact]
    public void Full_members_catch_up_without_downloading_what_does_not_fit()
    {
        SimulatedPeer[] peers = Full();

        long restart = Meter(() =>
        {
            Restart(peers[0]);
            World.Advance(Minute);
        });

        Assert.Equal(CatchUpState.Compared, peers[0].Mesh.Storage.CatchUp);
        Assert.InRange(restart, 0, 6 * Size);
        Assert.InRange(Meter(() => World.Advance(10 * Minute)), 0, IdleBytes);
    }

    [Fact]
    public void Full_member_gets_edits_and_deletions_and_then_what_it_had_refused()
    {
        SimulatedPeer[] peers = Full();
        RestartOffline(peers[1]);
        Store(peers[0], "0-0", "edited");
        Apart([peers[1]], () => { });
        Assert.Equal("edited", Read(peers[1], "0-0"));

        for (var i = 1; i < Count; i++)
            Delete(peers[0], $"0-{i}");
        World.Advance(5 * Minute);

        Assert.All(peers, peer => Assert.Equal(Count + 1, Names(peer).Length));
    }

    [Fact]
    public void Write_that_only_a_full_member_has_seen_stays_pending()
    {
        SimulatedPeer[] peers = Full();
        int before = peers[0].Mesh.Storage.PendingCount;

        Store(peers[0], "more", new string('x', 2 * Size));
        World.Advance(Minute);

        Assert.Equal(before + 1, peers[0].Mesh.Storage.PendingCount);
    }

    [Fact]
    public void Documents_pass_members_that_block_their_owner_and_reach_them_when_they_unblock_it()
    {
        SimulatedPeer[] peers = Members(10);
        SimulatedPeer[] blocking = NeighboursOf(peers[0]);
        Array.ForEach(blocking, peer => Do(() => peer.Mesh.Storage.BlockOwnerAsync(peers[0].Id)));
        World.Advance(10 * Second);

        Store(peers[0], "price", 1, DocumentSpace.Public);
        World.Advance(5 * Second);

        Assert.All(peers, peer => Assert.Equal(blocking.Contains(peer) ? 0 : 1, Names(peer).Length));
        Do(() => blocking[0].Mesh.Storage.UnblockOwnerAsync(peers[0].Id));
        World.Advance(5 * Second);
        Assert.Single(Names(blocking[0]));
    }

    [Fact]
    public void Forged_entries_are_fetched_once_and_do_not_keep_out_the_genuine_ones()
    {
        SimulatedPeer[] peers = Members(3);
        (SimulatedPeer owner, SimulatedPeer liar, SimulatedPeer victim) = (peers[0], peers[1], peers[2]);
        Array.ForEach(peers, peer => RestartOffline(peer));
        for (var i = 0; i < 20; i++)
            Store(owner, $"d{i}", new string('x', Size), DocumentSpace.Public);
        Store(liar, "honest", 1);
        liar.Crash();
        liar.Disk.Write(liar.Home, [.. owner.Disk.Entries.Select(row => row with
        {
            Entry = row.Entry! with { Entry = row.Entry.Entry.With(signature: null, row.Entry.Entry.Causality! with { Signature = null }) },
        })]);
        Visit(liar);
        Visit(victim);
        Assert.Equal(["honest"], Names(victim));

        long bytes = Meter(() =>
        {
            victim.Leave();
            Visit(victim);
            Restart(liar);
            World.Advance(10 * Minute);
        });
        Visit(owner);

        Assert.InRange(Meter(() => World.Advance(10 * Minute)), 0, IdleBytes);
        Assert.InRange(bytes, 0, 35 * Size);      // once, after the victim's own restart
        Assert.Equal(21, Names(victim).Length);
    }

    private SimulatedPeer[] Full()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "0-0", new string('x', Size));
        World.Advance(Second);
        Array.ForEach(peers, peer => RestartOffline(peer));
        for (var i = 1; i < 2 * Count; i++)
            Store(peers[i % 2], $"{i % 2}-{i / 2}", new string('x', Size));
        Array.ForEach(peers, Visit);
        Assert.All(peers, peer => Assert.InRange(Names(peer).Length, Count + 1, (2 * Count) - 1));
        return peers;
    }
}
