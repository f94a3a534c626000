using PeerPigeon.Core;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Private documents go to their readers and a few custodians.</summary>
[Trait("Tier", "Commit")]
public sealed class CustodianTests : DocumentBench
{
    private const string Diary = "diary";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public void Three_members_hold_a_document_and_lost_ones_are_replaced_without_the_owner()
    {
        SimulatedPeer[] peers = Members(9);
        Write(peers[0], new string('x', 100_000));
        SimulatedPeer[] custodians = Holders(peers[0]);
        Assert.Equal(3, custodians.Length);

        Array.ForEach([peers[0], custodians[0], custodians[1]], peer => peer.Crash());
        World.Advance(3 * Minute);
        Assert.Equal(3, Holders(peers[0]).Length);

        Array.ForEach(custodians[..2], Visit);
        Assert.Equal(5, Holders(peers[0]).Length);
        World.Advance(Hour);
        Assert.Equal(custodians, Holders(peers[0]));
    }

    [Fact]
    public void Restarted_owner_does_not_mistake_its_neighbours_for_its_custodians()
    {
        SimulatedPeer[] peers = Members(12);
        Write(peers[0], "text");

        for (var i = 0; i < 3; i++)
        {
            peers[0].Leave();
            Visit(peers[0]);
        }

        Assert.Equal(3, Holders(peers[0]).Length);
    }

    [Fact]
    public void Servers_are_preferred_and_neither_leaves_nor_members_without_a_disk_are_chosen()
    {
        SimulatedPeer server = Add(mesh => mesh.NodeType = NodeType.Server);
        SimulatedPeer[] members = Members(6);
        SimulatedPeer[] leaves = [Add(mesh => mesh.NodeType = NodeType.Leaf), Add(mesh => mesh.NodeType = NodeType.Leaf)];
        Array.ForEach(members[2..], peer => peer.HasDisk = false);
        Restart(members[2..]);
        World.Advance(Minute);

        Write(leaves[0], "text");
        World.Advance(Hour);

        Assert.Equal([server, members[0], members[1]], Holders(leaves[0]));
    }

    [Fact]
    public void Leaf_reads_what_it_was_granted_while_the_owner_is_away_and_loses_it_on_revocation()
    {
        SimulatedPeer[] peers = Members(8);
        (SimulatedPeer owner, SimulatedPeer reader) = (peers[0], Add(mesh => mesh.NodeType = NodeType.Leaf));
        World.Advance(Minute);
        reader.Leave();
        Write(owner, "text");

        InTurns(() => owner.Mesh.Storage.GrantAsync(Diary, reader.Id));
        Assert.Equal("text", (string?)Run(() => reader.Mesh.Storage.GetAsync(Diary, new() { Owner = owner.Id }))!.Value);

        InTurns(() => owner.Mesh.Storage.RevokeAsync(Diary, reader.Id));
        Assert.Equal(MeshErrors.NotReadable, Refused(() => Read(reader, $"@{owner.Id}/{Diary}")));

        InTurns(() => owner.Mesh.Storage.DeleteAsync(Diary));
        Assert.Empty(Holders(owner));

        void InTurns(Func<Task> change)
        {
            if (reader.IsUp)
                reader.Leave();
            if (!owner.IsUp)
                Visit(owner);
            Do(change);
            Do(() => owner.Mesh.Storage.WaitForCopiesAsync(1, Minute / 2));
            owner.Leave();
            Restart([.. Holders(owner).Where(holder => holder != reader)]);      // they have to read the readers from their disks
            Visit(reader);
        }
    }

    [Theory]
    [InlineData(NodeType.Member)]
    [InlineData(NodeType.Leaf)]
    public void Owner_that_lost_its_disk_has_its_documents_when_it_has_caught_up(NodeType type)
    {
        Members(12);
        SimulatedPeer owner = Add(mesh => mesh.NodeType = type);
        World.Advance(Minute);
        Write(owner, new string('x', 100_000));
        owner.Leave();
        World.Advance(Hour);
        owner.Disk.Clear();

        owner.Join();

        Assert.Equal(CatchUpState.Compared, Run(() => owner.Mesh.Storage.WaitUntilCaughtUpAsync(Minute / 2)));
        Assert.Equal(100_000, Read(owner, Diary)?.Length);
    }

    [Fact]
    public void More_copies_than_custodians_are_confirmed_and_stay()
    {
        SimulatedPeer[] peers = Members(9);
        Write(peers[0], "text");

        Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(6, 4 * Second));
        peers[0].Leave();
        World.Advance(Hour);

        Assert.Equal(6, Holders(peers[0]).Length);
    }

    [Fact]
    public void Another_member_replaces_a_custodian_with_a_full_disk_and_keeps_its_copy()
    {
        SimulatedPeer[] peers = Members(7);
        Write(peers[0], "first");
        SimulatedPeer full = Holders(peers[0])[0];
        full.Disk.IsFull = true;
        Store(peers[0], Diary, "second", DocumentSpace.Private);

        Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(3, Minute / 2));
        World.Advance(Hour);
        Assert.Equal(4, Holders(peers[0]).Length);

        full.Disk.IsFull = false;
        World.Advance(2 * Hour);
        Assert.Equal(3, Holders(peers[0]).Length);
    }

    [Fact]
    public void Upgraded_members_release_current_and_outdated_copies_without_reporting_a_deletion()
    {
        SimulatedPeer[] peers = Members(8);
        Write(peers[0], "first");
        SimulatedPeer[] custodians = Holders(peers[0]), others = [.. peers[1..].Except(custodians)];
        StoredEntry[] outdated = [.. peers[0].Disk.Entries];
        Write(peers[0], "second");
        foreach ((int index, SimulatedPeer peer) in others.Index())
            RestartOffline(peer, () => peer.Disk.Write(peer.Home, index % 2 == 0 ? outdated : peers[0].Disk.Entries));
        peers[0].Leave();
        Array.ForEach(others, Visit);
        List<DocumentChange> changes = [];
        World.Runtime.Begin(async () =>
        {
            await foreach (DocumentChange change in others[1].Mesh.Storage.SubscribeAsync(Diary))
                changes.Add(change);
        });
        Assert.Equal(7, Holders(peers[0]).Length);

        World.Advance(2 * Hour);

        Assert.Equal(custodians, Holders(peers[0]));
        Assert.DoesNotContain(changes, change => change.IsDeleted);
    }

    [Fact]
    public void Document_that_is_held_elsewhere_is_not_readable_and_not_absent()
    {
        SimulatedPeer[] peers = Members(8);
        SimulatedPeer leaf = Add(mesh => mesh.NodeType = NodeType.Leaf);
        Write(peers[0], "text");
        SimulatedPeer other = peers[1..].Except(Holders(peers[0])).First();
        peers[0].Leave();
        World.Advance(Minute);

        Assert.All([other, leaf], peer =>
        {
            Assert.Equal(MeshErrors.NotReadable, Refused(() => Read(peer, $"@{peers[0].Id}/{Diary}")));
            Assert.Null(Read(peer, $"@{peers[0].Id}/absent"));
        });
        Array.ForEach(Holders(peers[0]), peer => peer.Crash(noticed: false));
        Assert.Equal(MeshErrors.Busy, Refused(() => Read(other, $"@{peers[0].Id}/{Diary}")));
    }

    [Fact]
    public void Public_version_does_not_outlive_the_change_to_private()
    {
        SimulatedPeer[] peers = Members(8);
        Store(peers[0], Diary, "open", DocumentSpace.Public);
        World.Advance(Minute);
        peers[7].Leave();

        Write(peers[0], "secret");
        Visit(peers[7]);

        Assert.All(peers[1..], peer => Assert.Equal(MeshErrors.NotReadable, Refused(() => Read(peer, $"@{peers[0].Id}/{Diary}"))));
    }

    private void Write(SimulatedPeer owner, string text)
    {
        Store(owner, Diary, text, DocumentSpace.Private);
        World.Advance(10 * Second);
    }

    private SimulatedPeer[] Holders(SimulatedPeer owner) => [.. World.Peers.Where(peer => peer != owner && peer.IsUp
        && peer.StoredEntries.Any(row => row.Entry!.Entry.Key.Name == $"@{owner.Id}/{Diary}"))];
}
