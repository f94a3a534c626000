using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>How a removal reaches the removed member, and those that depend on it.</summary>
[Trait("Tier", "Commit")]
public sealed class RemovedMemberTests : ManagedSpec
{
    [Fact]
    public void Member_learns_of_its_removal_by_an_admin_that_it_never_knew_and_remembers_it()
    {
        TestPeer shop = Admit("shop");
        shop.Leave();
        TestPeer laptop = Admit("laptop", "admin");
        Remove(shop, laptop);
        Pass(5);
        shop.Start();
        World.WaitUntil(() => shop.Mesh.Roster.State == MeshRoster.Admission.Removed);

        Office.Leave();
        laptop.Leave();
        Restart(shop);

        AssertForbidden("has been removed", () => shop.Mesh.EnqueueAsync(To.Name("office"), "sales", 1, TimeSpan.FromDays(1)));
    }

    [Fact]
    public void Remembered_removal_ends_when_the_recovery_key_voids_it()
    {
        (TestPeer thief, TestPeer shop) = (Admit("laptop", "admin"), Admit("shop"));
        string lastValid = Office.Mesh.Roster.GetHistory()[^1].Id;
        Remove(shop, thief);
        Pass(5);
        shop.Crash();
        Office.Crash();
        ManagedSetup.Recover(ViewOf(Office).Managed!, World.RecoveryKey, thief.Id, lastValid, World.Time.GetUtcNow());
        Office.Start();
        shop.Start();

        AwaitAdmission(shop);
        Assert.Equal(["office", "shop"], NamesAt(shop));
    }

    [Fact]
    public void Removed_member_passes_its_removal_on_and_closes_its_links()
    {
        (TestPeer server, TestPeer[] leaves) = AddServerWithLeaves();
        using (World.Partition([server, .. leaves]))
        {
            Remove(server);
            ManagedNetwork admin = ViewOf(Office).Managed!;
            Office.Crash();
            ViewOf(server).Managed!.OnRemoved(RevocationProof.Of(admin.Roster.RemovalOf(server.Id)!).ToMessage());
            Pass(5);

            Assert.Empty(server.Mesh.GetPeers());
            Assert.All(leaves, leaf => Assert.DoesNotContain("server", NamesAt(leaf)));
        }
    }

    [Fact]
    public void Leaves_reach_an_admin_while_their_removed_server_stays_at_the_hub()
    {
        (TestPeer server, TestPeer[] leaves) = AddServerWithLeaves();
        Pass(600);
        Remove(server);
        Pass(3600);
        Restart(leaves[0]);
        Serve(leaves[0]);
        Pass(60);

        Assert.All(leaves, leaf => Assert.Equal(Office.Id, Assert.Single(leaf.Mesh.GetPeers()).PeerId));
        Assert.Equal("leaf-0", Ask(Office, To.Name("leaf-0")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(200)]
    public void Leaves_learn_through_the_hub_that_their_silent_server_is_removed(int missedStatements)
    {
        (TestPeer server, TestPeer[] leaves) = AddServerWithLeaves();
        ManagedNetwork stolen = ViewOf(server).Managed!;
        stolen.Access = new Silent(stolen);
        leaves[0].Leave();
        Remove(server);
        for (var i = 0; i < missedStatements; i++)
            World.Run(() => Office.Mesh.Roster.SetRolesAsync(leaves[1].Id, ["shop", $"role-{i}"]));
        Pass(30);
        Assert.DoesNotContain("server", NamesAt(leaves[1]));

        Pass(3 * 3600);
        leaves[0].Start();
        Serve(leaves[0]);
        Pass(60);

        Assert.Empty(server.Mesh.GetPeers());
        Assert.Equal("leaf-0", Ask(Office, To.Name("leaf-0")));
        Pass(2 * 3600);
        server.Crash();
        long before = World.Hub.Connections.Counters.MessagesToHubs;
        Pass(6 * 3600);
        Assert.InRange(World.Hub.Connections.Counters.MessagesToHubs - before, 0, 5);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    [InlineData(60)]
    public void Leaf_is_listed_although_a_short_partition_has_swallowed_its_first_frames(int milliseconds)
    {
        (TestPeer server, _) = AddServerWithLeaves();
        TestPeer leaf = Redeem(Invite("late"), mesh => mesh.NodeType = NodeType.Leaf);
        World.WaitUntil(() => leaf.Mesh.GetPeers().Count > 0);
        Pass(milliseconds / 1000.0);
        using (World.Partition(leaf))
            Pass(10);
        Pass(300);

        Assert.Contains(server.Mesh.GetMembers().Members, member => member.PeerId == leaf.Id);
    }

    [Fact]
    public void Leaf_is_listed_whenever_a_short_partition_begins_during_its_handshake()
    {
        (TestPeer server, _) = AddServerWithLeaves();
        foreach (int milliseconds in Enumerable.Range(0, 20).Select(step => 5 * step))
        {
            TestPeer leaf = Redeem(Invite($"late-{milliseconds}"), mesh => mesh.NodeType = NodeType.Leaf);
            AwaitAdmission(leaf);
            Pass(milliseconds / 1000.0);
            using (World.Partition(leaf))
                Pass(10);
            Pass(120);

            Assert.Contains(server.Mesh.GetMembers().Members, member => member.PeerId == leaf.Id);
        }
    }

    [Fact]
    public void Admin_sees_a_cloned_machine_but_not_one_that_only_restarts()
    {
        TestPeer shop = Admit("shop");
        for (var i = 0; i < 5; i++)
        {
            shop.ClockOffset = TimeSpan.FromHours(i % 2);
            Restart(shop);
            Pass(10);
        }

        Assert.Empty(Office.Mesh.Roster.GetSnapshot().Problems);
        CloneDetector clones = ViewOf(Office).Managed!.Clones;
        Assert.Equal([false, false, true, false], new long[] { 1, 2, 1, 2 }.Select(run => clones.OnAnnounced(shop.Id, run)));
        Assert.Contains("is cloned", Assert.Single(Office.Mesh.Roster.GetSnapshot().Problems), StringComparison.Ordinal);
        Assert.True(Office.Mesh.Roster.GetSnapshot().Members.Single(member => member.PeerId == shop.Id).IsCloned);

        clones.Sweep();
        clones.Sweep();
        Assert.Empty(Office.Mesh.Roster.GetSnapshot().Problems);
    }

    private (TestPeer Server, TestPeer[] Leaves) AddServerWithLeaves()
    {
        TestPeer server = Admit("server", configure: mesh => mesh.NodeType = NodeType.Server);
        TestPeer[] leaves = [.. Enumerable.Range(0, 3).Select(i => Admit($"leaf-{i}", configure: mesh => mesh.NodeType = NodeType.Leaf))];
        Pass(60);
        Assert.All(leaves, leaf => Assert.Equal(server.Id, Assert.Single(leaf.Mesh.GetPeers()).PeerId));
        return (server, leaves);
    }

    private sealed class Silent(ManagedNetwork network) : RosterAccess(network)
    {
        public override RevocationProof? OwnRemoval => null;
    }
}
