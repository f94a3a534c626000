using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

// Routes expire within the test, and no announcement refreshes them.
public sealed class StaleRouteTests() : FleetSpec(shops: 29, "peerpigeon { members.interval = 6 hours, router.verified-route-age = 2 minutes }")
{
    [Fact, Trait("Category", "Long")]
    public void AskAll_after_an_idle_period_and_churn_needs_few_route_searches()
    {
        Array.ForEach(Shops, shop => Serve(shop));
        Pass(5);
        foreach (TestPeer shop in Shops[..5])
        {
            shop.Leave();
            Pass(10);
        }

        Pass(150);
        long searches = Total(RoutingEvent.SearchSent);

        Assert.InRange(SecondsOf(() => Assert.Equal(24, AskAll(Office, To.Tag("role", "shop")).Count(reply => reply.Error is null))), 0, 5);
        Assert.InRange(Total(RoutingEvent.SearchSent) - searches, 0, 2);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Messages_after_a_rolling_restart_take_short_paths_without_guesses_or_searches()
    {
        foreach (TestPeer shop in Shops)
        {
            shop.Leave();
            shop.Start();
            Pass(3);
        }

        Pass(600);
        (long hops, long misses, long searches) = (Forwarded, Total(RoutingEvent.RouteMissed), Total(RoutingEvent.SearchSent));

        foreach (TestPeer shop in Shops)
            World.Run(() => Office.Mesh.SendDirectMessageAsync(shop.Id, "hello"));

        Assert.Equal((misses, searches), (Total(RoutingEvent.RouteMissed), Total(RoutingEvent.SearchSent)));
        Assert.InRange((Forwarded - hops) / (2.0 * Shops.Length), 1, 4);      // a message and its acknowledgement
    }
}
