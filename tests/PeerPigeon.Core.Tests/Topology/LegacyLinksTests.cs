namespace PeerPigeon.Core.Tests;

/// <summary>Legacy neighbours forward neither membership nor routed frames.</summary>
public sealed class LegacyLinksTests
{
    private static readonly TopologyState Nobody = TopologyState.Start(Given.Peer(50), Given.Start);

    [Fact]
    public void Mesh_with_only_legacy_links_seeks_known_native_peers()
    {
        TopologyState state = Nobody;
        for (var legacy = 1; legacy <= 3; legacy++)
            state = Topology.Opened(state, Given.Peer(legacy), Given.Start);
        Assert.Empty(Offers(state));

        TopologyEffect.Offer[] offers = Offers(state.Knowing(10).Knowing(11).Knowing(12));

        Assert.Equal(2, offers.Length);
        Assert.All(offers, offer => Assert.Equal(LinkNeed.Links, offer.Need));
    }

    private static TopologyEffect.Offer[] Offers(TopologyState state) =>
        [.. Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.Start).Effects.OfType<TopologyEffect.Offer>()];
}
