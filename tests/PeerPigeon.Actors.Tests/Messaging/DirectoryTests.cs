using System.ComponentModel.DataAnnotations;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class DirectoryTests() : MessagingSpec("peerpigeon.members { ring = 2, sample = 2, handed-on = 4 }")
{
    [Fact]
    public void Newcomer_finds_every_member_of_a_private_network_that_exceeds_its_partial_view()
    {
        string key = NetworkKey.Create(new Random(1)).ToText();
        for (var i = 0; i < 30; i++)
            Serve(Add($"edge-{i}", mesh => mesh.SetSecrets(key)));
        Pass(40);
        TestPeer office = Add("office", mesh => mesh.SetSecrets(key));

        Assert.Equal(30, AskAll(office, To.Tag("role", "edge")).Select(reply => reply.Value).Distinct().Count());
        Assert.Equal(World.Peers[17].Id, World.Run(() => office.Mesh.ResolveAsync(To.Name("edge-17"))));
        Pass(300);
        MeshMember member = Assert.Single(office.Mesh.FindMembers(To.Name("edge-17")));
        Assert.InRange((World.Time.GetUtcNow() - member.LastSeen!.Value).TotalSeconds, 0, 75);
    }

    [Fact]
    public void Name_that_two_members_claim_is_an_error_that_lists_both()
    {
        TestPeer office = Add("office"), one = Add("edge"), two = Add("edge");
        Serve(one);
        Pass(10);

        string message = Fails(MeshErrors.AmbiguousName, () => Ask(office, To.Name("edge"))).Message;
        Assert.All([one, two], peer => Assert.Contains(peer.Id.ToString(), message, StringComparison.Ordinal));
        two.Leave();
        Pass(1);
        Assert.Equal("edge", Ask(office, To.Name("edge")));
    }

    [Fact]
    public void Stream_to_a_tag_of_several_members_is_an_error_that_asks_for_a_choice()
    {
        TestPeer office = Add("office"), one = Add("edge-1"), two = Add("edge-2");
        Pass(10);

        MeshException error = Fails(
            MeshErrors.AmbiguousName, () => World.Run(() => office.Mesh.SendStreamAsync(To.Tag("role", "edge"), Stream.Null)));

        Assert.All([$"edge-1 ({one.Id})", $"edge-2 ({two.Id})", "FindMembers"], part => Assert.Contains(part, error.Message));
        Assert.DoesNotContain("its own name", error.Message);
    }

    [Fact]
    public void Missing_member_error_mentions_the_hub_only_while_the_caller_has_no_link()
    {
        World.Hub.Crash();
        TestPeer office = Add("office");
        Serve(Add("edge"));

        Assert.All(Errors(), message => Assert.Contains("check its connection to the hub", message, StringComparison.Ordinal));
        World.Hub.Start();
        World.WaitUntil(() => office.Mesh.FindMembers(To.Name("edge")).Count == 1);
        Assert.All(Errors(), message => Assert.DoesNotContain("this peer", message, StringComparison.Ordinal));

        string[] Errors() =>
        [
            Fails(MeshErrors.UnknownPeer, () => Ask(office, To.Name("other"))).Message,
            Fails(MeshErrors.NoHandler, () => Ask(office, To.Any, "other")).Message,
        ];
    }

    [Theory, InlineData(-9), InlineData(9), InlineData(-24 * 365)]
    public void Member_with_a_wrong_clock_can_ask_and_be_asked_through_a_forwarder(int hours)
    {
        TestPeer office = Add("office"), edge = Add("edge");
        World.Links.ForbidLink(office.Id, edge.Id);
        Add("forwarder");
        edge.Crash();
        edge.ClockOffset = TimeSpan.FromHours(hours);
        edge.Start();
        Array.ForEach([office, edge], peer => Serve(peer));
        Pass(900);

        Assert.Equal(["edge", "office"], [Ask(office, To.Name("edge")), Ask(edge, To.Name("office"))]);
    }

    [Theory, InlineData(""), InlineData("edge 1"), InlineData("edge\u202e"), InlineData("6df5443ab4f278bf64871644a590c0581762fc89")]
    public void Malformed_name_is_refused(string name)
    {
        Assert.Throws<ValidationException>(() => Add(name));
        Fails(MeshErrors.BadName, () => To.Name(name));
    }

    [Fact]
    public void Peers_in_global_reach_only_handlers_that_opted_in_and_everything_works_after_the_return()
    {
        TestPeer edge = Add("edge", mesh => mesh.AllowGlobalFallback = true), stranger = World.AddPeer("global");
        List<int> started = Serve(edge);
        Serve(edge, "public", options: new() { InGlobal = true });
        Serve(stranger, "help");
        List<TopicMessage<int>> home = Subscribe<int>(edge, "n"), open = Subscribe<int>(edge, "n", new() { InGlobal = true });
        World.WaitUntil(() => edge.Mesh.IsUsingGlobalFallback);
        Pass(5);

        Publish(stranger, "n", 1);
        Fails(MeshErrors.NoHandler, () => Ask(stranger, edge.Id));
        Assert.Equal("edge", Ask(stranger, edge.Id, "public"));
        Assert.Null(Assert.Single(stranger.Mesh.FindMembers(To.All)).Name);
        Fails(MeshErrors.HomeAway, () => Publish(edge, "for-others", 0));
        Fails(MeshErrors.HomeAway, () => Ask(edge, To.Any, "help"));
        Assert.Null(Ask(edge, To.Any, "help", new() { InGlobal = true }));
        Assert.Equal((0, 0, 1), (started.Count, home.Count, open.Count));

        TestPeer office = Add("office");
        World.WaitUntil(() => !edge.Mesh.IsUsingGlobalFallback);
        Publish(office, "n", 2);
        Assert.Equal("edge", Ask(office, To.Name("edge")));
        Pass(1);
        Assert.Equal(2, Assert.Single(home).Value);
    }

    [Fact]
    public void Peer_in_global_that_has_a_session_cannot_call_a_home_handler()
    {
        TestPeer edge = Add("edge", mesh => mesh.AllowGlobalFallback = true), stranger = World.AddPeer("global");
        List<int> started = Serve(edge);
        // This many patterns are announced as ">", so the peer in global sends any request.
        for (var i = 0; i < 200; i++)
            Serve(edge, $"public{i}", options: new() { InGlobal = true });
        World.WaitUntil(() => edge.Mesh.IsUsingGlobalFallback);

        Assert.Contains("does not handle", Fails(MeshErrors.NoHandler, () => Ask(stranger, edge.Id)).Message, StringComparison.Ordinal);
        Assert.Empty(started);
    }
}
