using PeerPigeon.Actors.Ports;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class NameTakeoverTests : MessagingSpec
{
    private static readonly To Bob = To.Name("bob");

    [Theory]
    [InlineData(1, false, 0), InlineData(1, true, 0), InlineData(1, false, 3), InlineData(1, false, 20)]
    [InlineData(10, false, 0), InlineData(10, true, 0), InlineData(10, false, 3)]
    [Trait("Tier", "Commit")]
    public void Restarted_service_answers_every_caller_two_seconds_after_linking(int callers, bool linksClose, int pause)
    {
        // Otherwise the links only go silent, as with WebRTC.
        if (linksClose)
            World.Links.Options = World.Links.Options with { DetectionTime = TimeSpan.FromMilliseconds(1) };
        AddCallers(callers);
        TestPeer bob = AddBob();
        Pass(60);

        AssertAllReach(Restart(bob, pause));
    }

    [Fact, Trait("Category", "Long")]
    public void Takeover_reaches_callers_that_the_hub_does_not_notify()
    {
        AddCallers(40);
        Pass(30);
        TestPeer bob = AddBob();
        Pass(60);

        AssertAllReach(Restart(bob));
    }

    [Fact]
    public void Name_is_taken_over_again_and_again()
    {
        AddCallers(4);
        TestPeer bob = AddBob();
        Pass(30);

        for (var i = 0; i < 5; i++)
        {
            bob = Restart(bob, pause: 1);
            AssertAllReach(bob);
        }
    }

    [Fact, Trait("Category", "Long")]
    public void Service_that_is_killed_while_its_announcement_spreads_is_replaced_everywhere()
    {
        AddCallers(20);
        TestPeer bob = AddBob();
        Pass(60);

        for (var i = 0; i < 6; i++)
        {
            Serve(bob, "another");
            Pass(0.2);
            bob = Restart(bob, pause: 1);
            AssertAllReach(bob);
            Pass(15);
        }
    }

    [Theory, InlineData(NodeType.Leaf), InlineData(NodeType.Member), InlineData(NodeType.Server)]
    [Trait("Tier", "Commit")]
    public void Leaves_reach_the_successor_whether_or_not_they_knew_the_predecessor(NodeType type)
    {
        Add("office", mesh => mesh.NodeType = NodeType.Server);
        TestPeer[] leaves = AddCallers(3, NodeType.Leaf);
        TestPeer bob = AddBob(type);
        Pass(60);
        Ask(leaves[0], Bob);

        AssertAllReach(Restart(bob, type: type));
    }

    [Theory, InlineData(false), InlineData(true)]
    [Trait("Tier", "Commit")]
    public void Claimant_that_has_lost_its_hub_but_still_answers_keeps_the_name_ambiguous(bool losesOneLink)
    {
        TestPeer[] callers = AddCallers(8);
        TestPeer bob = AddBob();
        AddBob();
        Pass(60);
        List<PeerId> left = [];
        Array.ForEach(callers, caller => caller.Mesh.MemberLeft += (_, member) => left.Add(member.PeerId));

        bob.Outages++;
        World.Hub.Connections.Cut(bob.Id);
        using IDisposable? cut = losesOneLink ? World.Links.Partition([bob.Id], [bob.Mesh.GetPeers()[0].PeerId]) : null;
        Pass(60);

        Assert.Empty(left);
        Assert.All(callers, caller => Fails(MeshErrors.AmbiguousName, () => Ask(caller, Bob)));
    }

    [Fact]
    public void Claimant_that_is_back_at_the_hub_keeps_the_name_ambiguous_without_a_link()
    {
        World.Links.Options = World.Links.Options with { DetectionTime = TimeSpan.FromSeconds(1) };
        TestPeer alice = Add("alice");
        TestPeer bob = AddBob();
        AddBob();
        Pass(30);
        World.Hub.Connections.Cut(bob.Id);
        Pass(30);

        using IDisposable cut = World.Partition(bob);
        Pass(8);

        Fails(MeshErrors.AmbiguousName, () => Ask(alice, Bob));
    }

    [Fact]
    public void Claimant_that_returns_from_an_outage_makes_the_name_ambiguous_again()
    {
        TestPeer alice = Add("alice");
        TestPeer bob = AddBob();
        TestPeer other = AddBob();
        Pass(30);

        using (World.Disconnect(bob))
        {
            Pass(3);
            Assert.Equal($"{other.Id}", Ask(alice, Bob));
        }

        Pass(60);
        Fails(MeshErrors.AmbiguousName, () => Ask(alice, Bob));
    }

    [Fact]
    public void Predecessor_with_state_is_not_replaced_early()
    {
        TestPeer alice = Add("alice");
        TestPeer bob = Add("bob", mesh => mesh.StatePath = "bob");
        Pass(30);

        Restart(bob, pause: 3);

        Fails(MeshErrors.AmbiguousName, () => Ask(alice, Bob));
    }

    [Fact]
    public void Durable_messages_keep_their_pin()
    {
        TestPeer alice = Add("alice", mesh => mesh.StatePath = "alice");
        TestPeer pinned = Add("bob", mesh => mesh.StatePath = "first");
        Pass(30);
        pinned.Leave();
        TestPeer bob = AddBob();
        Pass(30);

        bob.Crash();
        Serve(Add("bob", mesh => mesh.StatePath = "second"));
        Pass(4);

        Assert.Equal("bob", Ask(alice, Bob));
        Fails(MeshErrors.NameChanged, () => World.Run(() => alice.Mesh.EnqueueAsync(Bob, "work", 1, TimeSpan.FromHours(1))));
    }

    [Fact]
    public void Forwarded_port_keeps_its_pin()
    {
        var alice = (PeerPigeonMesh)Add("alice").Mesh;
        TestPeer bob = AddBob();
        Pass(30);
        var target = new PinnedMember(alice, alice.View, Bob);
        Assert.Equal(bob.Id, World.Run(() => target.ResolveAsync().AsTask()).MemberId);

        AssertAllReach(Restart(bob));

        Assert.Equal(bob.Id, World.Run(() => target.ResolveAsync().AsTask()).MemberId);
    }

    private TestPeer[] AddCallers(int count, NodeType type = NodeType.Member) =>
        [.. Enumerable.Range(0, count).Select(number => Add($"caller-{number}", mesh => mesh.NodeType = type))];

    private TestPeer AddBob(NodeType type = NodeType.Member)
    {
        TestPeer bob = Add("bob", mesh => mesh.NodeType = type);
        bob.Mesh.Handle<int, string>("work", (_, _) => Task.FromResult($"{bob.Id}"));
        return bob;
    }

    /// <summary>Kills bob, and returns his successor two seconds after its first link.</summary>
    private TestPeer Restart(TestPeer bob, int pause = 0, NodeType type = NodeType.Member)
    {
        bob.Crash();
        Pass(pause);
        TestPeer successor = AddBob(type);
        World.WaitUntil(() => successor.Mesh.GetStatus().ConnectedCount > 0);
        Pass(2);
        return successor;
    }

    private void AssertAllReach(TestPeer bob)
    {
        Task<string>[] calls = [.. World.Peers.Where(peer => peer.IsRunning).Select(peer => BeginAsk(peer, Bob))];
        Assert.All(World.Run(() => Task.WhenAll(calls)), answer => Assert.Equal($"{bob.Id}", answer));
    }
}
