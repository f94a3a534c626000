using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

[Trait("Category", "Long")]
public sealed class AttackTests
{
    [Theory]
    [InlineData("sybil", 40)]
    [InlineData("eclipse", 40)]
    [InlineData("censor", 40)]
    [InlineData("cold-boot", 40)]
    [InlineData("covert-flash", 40)]
    [InlineData("spam", 30)]
    [InlineData("route-poison", 60)]
    [InlineData("forged-ack", 100)]      // with fewer, two that forward only broadcasts can partition the honest peers
    [InlineData("impersonate", 30)]
    [InlineData("replay", 60)]
    [InlineData("replay", 16)]      // some peers have links only to adversaries
    public void Honest_peers_keep_communicating_during_an_attack(string plan, int nodes)
    {
        ScenarioResult result = Play(plan, nodes);

        ScenarioAssert.NoViolations(result, "attack", nodes, seed: 1, options: $" --plan {plan}");
        Assert.Equal(0, result.Measures.Single(measure => measure.Name == $"{plan}.honestRefused").Value);
    }

    // Control: without the replacement of idle links, the same adversaries succeed.
    [Fact]
    public void Peers_that_drop_all_frames_cut_off_the_mesh_when_idle_links_are_not_replaced()
    {
        ScenarioResult result = Play("censor", 40, "peerpigeon.scoring.barren-frames = 0");

        Assert.Contains(result.Violations, found => found.Violation.Checker == "HonestDelivery");
    }

    private static ScenarioResult Play(string plan, int nodes, string? settings = null)
    {
        using var trace = new SimulationTrace();
        ScenarioArguments arguments = new(nodes, Seed: 1, MaxPeers: 3, plan);
        return settings is null ? AttackScenario.Run(arguments, trace) : AttackScenario.Run(arguments, trace, HoconConfig.Parse(settings));
    }
}

public sealed class AttackCheckerTests : CheckerBench
{
    [Fact]
    public void Delivered_forgery_is_detected()
    {
        World.Observers.Add(new NoForgeryVerified(World, Context.Findings));
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");

        World.Observers.MessageReceived(one, Message(other.Id, "forged 1", verified: false));

        AssertFound(nameof(NoForgeryVerified), "forged signature");
    }

    [Fact]
    public void Impersonated_message_marked_as_verified_is_detected()
    {
        World.Observers.Add(new NoForgeryVerified(World, Context.Findings));
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        World.Observers.MessageReceived(one, Message(other.Id, "pretended 1", verified: false));
        AssertClean();

        World.Observers.MessageReceived(one, Message(other.Id, "pretended 1", verified: true));

        AssertFound(nameof(NoForgeryVerified), "as verified");
    }

    [Fact]
    public void Honest_peer_closed_for_misbehaviour_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");

        Send(one, other, "gaming", new LinkControl.Goodbye(Core.LinkReasons.Misbehaved).Encode());

        AssertFound(nameof(HonestNotRefused), "the honest peer");
    }

    [Fact]
    public void Acknowledgement_of_an_undelivered_message_is_detected()
    {
        var direct = new NoFalseAcknowledgement(World, Context.Findings);
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
        direct.Send(one, other);
        Context.Advance(TimeSpan.FromSeconds(5));
        World.Observers.Add(direct);

        AssertFound(nameof(NoFalseAcknowledgement), "never received it");
    }

    private static MeshMessage Message(PeerId from, string text, bool verified) =>
        new(from, text, Network("gaming"), "id", 0, 1, Direct: false, Encrypted: false, verified);
}
