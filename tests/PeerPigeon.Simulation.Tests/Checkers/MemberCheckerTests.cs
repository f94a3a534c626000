using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

[Trait("Tier", "Commit")]
public sealed class MemberCheckerTests : CheckerBench
{
    [Fact]
    public void Members_that_know_each_other_cause_no_violation()
    {
        for (var i = 0; i < 5; i++)
            Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(30));
        Context.Members.CheckViews(TimeSpan.FromSeconds(10));

        AssertClean();
        Assert.All(World.Peers, peer => Assert.Equal((4, 5), (peer.Mesh.GetMembers().Members.Length, peer.Mesh.GetMembers().Estimate)));
    }

    [Fact]
    public void A_member_that_is_not_known_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(20));

        Plant(one, new(one.Home, [], Estimate: 1));
        Context.Members.CheckViews(TimeSpan.FromSeconds(10));

        AssertFound(nameof(MembersTruthful), $"{one.Id} does not list {other.Id}");
    }

    [Fact]
    public void A_member_that_is_long_gone_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(20));
        Actors.MeshMembers before = one.Mesh.GetMembers();

        other.Crash();
        Context.Advance(Context.Members.MaxStaleLimit + TimeSpan.FromSeconds(10));
        AssertClean();
        Plant(one, before);

        AssertFound(nameof(MembersTruthful), $"{one.Id} lists {other.Id} as a member");
    }

    [Fact]
    public void Membership_shorter_than_a_second_is_recognized()
    {
        SimulatedPeer visitor = Peer("gaming"), host = Peer("global");
        Context.Advance(TimeSpan.FromSeconds(5));
        Say(visitor, status => status with { NetworkName = NetworkName.Global, IsInFallbackMode = true });
        Plant(host, new(NetworkName.Global, [new(visitor.Id, NetworkName.Global, [], null, false, false)], Estimate: 2));

        Context.World.Observers.Sample(World.Now);

        Assert.Empty(Found(nameof(MembersTruthful)));
    }

    [Fact]
    public void Inflated_size_estimate_does_not_extend_the_accepted_lease()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Plant(other, new(one.Home, [], Estimate: 1_000_000));
        Context.Advance(TimeSpan.FromSeconds(20));
        Actors.MeshMembers before = one.Mesh.GetMembers();

        other.Crash();
        Context.Advance(Context.Members.MaxStaleLimit + TimeSpan.FromSeconds(10));
        Plant(one, before);

        AssertFound(nameof(MembersTruthful), $"{one.Id} lists {other.Id} as a member");
    }

    [Fact]
    public void Member_of_another_network_and_self_in_the_member_list_are_detected()
    {
        SimulatedPeer one = Peer("gaming"), stranger = Peer("work");
        Context.Advance(TimeSpan.FromSeconds(5));
        Actors.MeshMember Member(SimulatedPeer peer) => new(peer.Id, one.Home, [], null, IsSuspected: false, Verified: true);

        Plant(one, new(one.Home, [Member(stranger), Member(one)], Estimate: 3));

        AssertFound(nameof(MembersTruthful), $"{one.Id} lists {stranger.Id} as a member");
        AssertFound(nameof(MembersTruthful), $"{one.Id} lists itself");
    }

    [Theory]
    [InlineData("""{"type":"pigeon","kind":"goodbye","reason":"left network"}""")]
    [InlineData("""{"type":"pigeon","kind":"members"}""")]
    [InlineData("""{"id":"0123456789abcdef0123456789abcdef","type":"gossip","subtype":"pigeon-member","content":{}}""")]
    public void Native_only_frame_sent_to_a_legacy_peer_is_detected(string frame)
    {
        SimulatedPeer one = Peer("gaming");
        LegacyPeer tab = Context.AddLegacyPeer("gaming", TimeSpan.Zero);

        Send(one, tab, "gaming", System.Text.Encoding.UTF8.GetBytes(frame));

        AssertFound(nameof(NothingForeign), $"{one.Id} sends the 1.1.3 peer {tab.Id}");
    }

    [Fact]
    public void Legacy_compatible_frame_causes_no_violation_whatever_its_content()
    {
        SimulatedPeer one = Peer("gaming");
        LegacyPeer tab = Context.AddLegacyPeer("gaming", TimeSpan.Zero);

        Send(one, tab, "gaming", Frame(one, "gaming", "a \"type\":\"pigeon\" flew by"));

        AssertClean();
    }

    private void Plant(SimulatedPeer liar, Actors.MeshMembers members) =>
        Context.Members.GetMembers = peer => peer == liar ? members : peer.Mesh.GetMembers();
}
