using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class TopologyDeadlineTests
{
    private static readonly TopologyState Nobody = TopologyState.Start(Given.Peer(50), Given.Start);
    private static readonly TimeSpan NextMoment = TimeSpan.FromTicks(1);

    [Fact]
    public void State_changes_without_input_only_at_the_deadline()
    {
        var waits = 0;
        Given.ForSeeds(200, seed =>
        {
            var random = new SeededRandom((ulong)seed);
            var scenario = new TopologyScenario(Given.Rules, random);
            for (var step = 0; step < 60; step++)
            {
                scenario.Step();
                MonotonicTime now = scenario.Now;
                TopologyRules rules = Given.Rules with { AutoDiscovery = seed % 4 != 0 };
                TopologyState state = Topology.Decide(scenario.State, rules, random, now).Next;
                MonotonicTime deadline = Topology.NextDeadline(state, rules, now);
                Assert.True(deadline > now, "a deadline that has passed makes its caller spin");
                if (deadline - now == NextMoment)
                    continue;

                waits++;
                var early = Topology.Decide(state, rules, random, now + ((deadline - NextMoment - now) * random.NextDouble()));
                if (!MayOfferForOneMore(state, early.Effects))
                    Assert.Equal((state, 0), (early.Next, early.Effects.Length));
                var then = Topology.Decide(state, rules, random, deadline);
                Assert.True(then.Effects.Length > 0 || then.Next != state || Topology.NextDeadline(then.Next, rules, deadline) > deadline);
            }
        });
        Assert.True(waits > 100, $"{waits} times there was something to wait for");
    }

    [Fact]
    public void Leader_waits_for_the_next_beacon_unless_it_needs_links()
    {
        TopologyState leader = Nobody.Linked(60).Linked(61).Linked(62);
        Assert.Equal(leader.Component.BeaconDue(Given.Rules), Topology.NextDeadline(leader, Given.Rules, Given.Start));
        Assert.Equal(leader.Component.BeaconDue(Given.Rules), Topology.CalmUntil(leader, Given.Rules, Given.Start));

        // A peer that lacks links has something to do only if it knows another.
        TopologyState lacking = Nobody.Linked(60);
        Assert.Equal(lacking.Component.BeaconDue(Given.Rules), Topology.NextDeadline(lacking, Given.Rules, Given.Start));
        lacking = Topology.Discovered(lacking, leader.Links.Keys.Last(), PeerTraits.Ours, Given.Rules, Given.Start);
        Assert.Equal(Given.Start + NextMoment, Topology.NextDeadline(lacking, Given.Rules, Given.Start));
        Assert.Equal(MonotonicTime.MinValue, Topology.CalmUntil(lacking, Given.Rules, Given.Start));
    }

    // A peer with enough links fills a free slot only at the deadline.
    private static bool MayOfferForOneMore(TopologyState state, ImmutableArray<TopologyEffect> effects) =>
        LinkSeeking.HasEnough(state, Given.Rules) && LinkSeeking.IsLacking(state, Given.Rules)
        && effects.Length > 0 && effects.All(effect => effect is TopologyEffect.Offer { Need: LinkNeed.None });
}
