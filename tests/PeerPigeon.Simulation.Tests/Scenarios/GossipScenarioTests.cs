using PeerPigeon.Hocon;

namespace PeerPigeon.Simulation.Tests;

public sealed class GossipScenarioTests
{
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(3, 1UL)]
    [InlineData(5, 2UL)]
    public void Broadcasts_reach_all_members_within_copy_and_hop_limits_despite_loss_and_crashes(int maxPeers, ulong seed)
    {
        using var trace = new SimulationTrace();

        ScenarioResult result = GossipScenario.Run(new(Nodes: 40, seed, maxPeers), trace);

        ScenarioAssert.NoViolations(result, "gossip", nodes: 40, seed, maxPeers);
        Assert.InRange(Measure(result, "copiesRatio"), 1, 1.05);
        Assert.InRange(Measure(result, "lossCopiesRatio"), 0, 1.6);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Island_of_legacy_peers_is_reported_and_every_connected_peer_receives_every_message()
    {
        using var trace = new SimulationTrace();

        ScenarioResult result = GossipScenario.RunMixed(new(Nodes: 40, Seed: 1), trace, isolated: 3);

        ScenarioAssert.NoViolations(result, "gossip", nodes: 40, seed: 1);
        Assert.InRange(Measure(result, "mixedCutOff"), 3, 8);
        Assert.InRange(Measure(result, "mixedDelivery"), 0.5, 0.999);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Burst_that_fits_the_history_is_delivered_to_every_member_once() => Assert.Equal(0, SendBurst(seed: 1, historyFrames: 8192));

    // A member that falls further behind than the history reaches cannot request what it missed.
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void Burst_beyond_the_history_is_delivered_once_or_reported_as_missed(ulong seed) =>
        Assert.InRange(SendBurst(seed, historyFrames: 200), 0, 0.05);

    [Fact]
    [Trait("Tier", "Commit")]
    public void Broadcast_during_a_partition_reaches_both_halves_after_healing_but_not_later_joiners()
    {
        using var trace = new SimulationTrace();
        using var context = new ScenarioContext(new(Nodes: 20, Seeds.Of(5), MaxPeers: 3), trace) { BroadcastProbability = 0 };
        for (var i = 0; i < context.Nodes; i++)
            context.AddPeer("gaming", TimeSpan.FromSeconds(5));
        context.Advance(TimeSpan.FromSeconds(5) + ScenarioContext.RecoveryTime);
        SimulatedPeer[] members = [.. context.World.Peers];

        List<TrackedBroadcast> said = [];
        using (context.World.Partition(members[..10]))
        {
            context.Advance(TimeSpan.FromSeconds(30));
            foreach (int speaker in (int[])[0, 5, 10, 15])
                said.Add(context.Ledger.Broadcast(members[speaker]));
            context.Advance(TimeSpan.FromSeconds(10));
            Assert.All(said, utterance => Assert.Equal(9, utterance.Reached.Count));
        }

        context.Advance(TimeSpan.FromSeconds(40));
        SimulatedPeer late = context.AddPeer("gaming", TimeSpan.Zero);
        context.Advance(TimeSpan.FromSeconds(30));

        Assert.True(late.HasLink(late.Home));
        Assert.All(said, utterance => Assert.Equal(
            members.Where(member => member != utterance.Sender).Select(member => member.Id).Order(), utterance.Reached.Order()));
        Assert.Empty(context.Findings.All);
    }

    /// <summary>
    /// Sends far more than the links' rate. Asserts that the links slow the sender down, that no peer is penalized, and that each member receives
    /// each broadcast once or is notified that it missed it.
    /// </summary>
    /// <returns>The share of deliveries that were missed.</returns>
    private static double SendBurst(ulong seed, int historyFrames)
    {
        const int Messages = 5_000, Lanes = 128;
        using var trace = new SimulationTrace();
        using var context = new ScenarioContext(
            new(Nodes: 6, Seeds.Of(seed), MaxPeers: 3), trace,
            HoconConfig.Parse($"peerpigeon {{ scoring {{ frames-per-second = 500, frame-burst = 500 }}, gossip.history-frames = {historyFrames} }}"));
        for (var i = 0; i < context.Nodes; i++)
            context.AddPeer("gaming", TimeSpan.FromSeconds(2));
        context.Advance(TimeSpan.FromSeconds(2) + ScenarioContext.RecoveryTime);
        SimulatedPeer[] members = [.. context.World.Peers], receivers = members[1..];
        List<string> sent = [];

        for (var lane = 0; lane < Lanes; lane++)
        {
            int first = lane;
            context.World.Begin(() => SendAsync(first));
        }

        Assert.True(context.AdvanceUntil(() => sent.Count == Messages, TimeSpan.FromMinutes(1)));
        context.Advance(TimeSpan.FromMinutes(1));

        Assert.All(receivers, member => Assert.DoesNotContain(sent, id => member.Received(id) > 1));
        Assert.All(receivers, member => Assert.InRange(Missed(member), 0, member.Counters.Gossip.Missed));
        Assert.Empty(context.Findings.All);
        Assert.True(receivers.Sum(member => member.Counters.Gossip.Slowed) > Messages);
        Assert.All(members, member => Assert.Equal(0, member.Counters.Refused));
        return receivers.Average(Missed) / Messages;

        int Missed(SimulatedPeer member) => sent.Count(id => member.Received(id) == 0);

        async Task SendAsync(int lane)
        {
            for (int i = lane; i < Messages; i += Lanes)
                sent.Add((await members[0].Mesh.SendMessageAsync($"{i}")).MessageId);
        }
    }

    private static double Measure(ScenarioResult result, string name) => result.Measures.Single(measure => measure.Name == name).Value;
}
