using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class LearnedRoutesTests
{
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(10), VerifiedAge = TimeSpan.FromSeconds(30);
    private static readonly PeerId Origin = Given.Peer(1), Seven = Given.Peer(7), Eight = Given.Peer(8), Nine = Given.Peer(9), Ten = Given.Peer(10);

    [Fact]
    public void Route_prefers_the_neighbour_that_delivered_the_last_frame_first()
    {
        LearnedRoutes routes = New();
        Hint(routes, 1, Seven);
        Hint(routes, 1, Eight, 1, "next");
        routes.LearnAgain(Origin, Frame("next"), Nine);
        routes.LearnAgain(Origin, Frame("other"), Ten);

        Assert.Equal([Eight, Nine], Ways(routes, at: 2));
        Assert.Equal(1, routes.Hints);
    }

    [Fact]
    public void Detoured_frame_adds_a_hint_only_when_there_is_no_valid_one()
    {
        LearnedRoutes routes = New();

        Assert.True(routes.Learn(Origin, Frame("dm"), Seven, Given.Start, claimsKey: false, mayDetour: true));
        Assert.False(routes.Learn(Origin, Frame("dm2"), Eight, Given.At(10), claimsKey: false, mayDetour: true));
        Assert.True(routes.Learn(Origin, Frame("dm3"), Nine, Given.At(11), claimsKey: false, mayDetour: true));
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(10.001, false)]
    public void Hint_expires_after_its_lifetime(double at, bool believed)
    {
        LearnedRoutes routes = New();
        Hint(routes, 1, Seven);

        Assert.Equal(believed, Ways(routes, at).Length > 0);
        Assert.True(routes.Knows(Origin));
        Assert.False(routes.IsProven(Origin));
    }

    [Fact]
    public void Verified_route_precedes_hints_until_it_expires()
    {
        LearnedRoutes routes = New();
        Verify(routes, Seven, 1, 1);
        Hint(routes, 1, Eight, 1);

        Assert.Equal([Seven, Eight], Ways(routes, at: 2));
        Assert.Equal([Seven], Ways(routes, at: 20));
        Assert.Empty(Ways(routes, at: 31));
        Assert.True(routes.IsProven(Origin));
    }

    [Theory]
    [InlineData(2, 5, false)]
    [InlineData(3, 4, false)]
    [InlineData(3, 5, false)]
    [InlineData(3, 6, true)]
    [InlineData(4, 0, true)]
    public void Route_from_the_newer_announcement_wins(long incarnation, long sequence, bool wins)
    {
        LearnedRoutes routes = New();
        Verify(routes, Seven, 3, 5);

        Assert.Equal(wins, Verify(routes, Eight, incarnation, sequence));
        Assert.Equal(wins ? Eight : Seven, Ways(routes, at: 1)[0]);
    }

    [Fact]
    public void Up_to_three_neighbours_of_one_announcement_are_kept_in_order()
    {
        LearnedRoutes routes = New();
        Verify(routes, Nine, 1, 1);
        Verify(routes, Seven, 1, 1);
        Verify(routes, Nine, 1, 1);
        Verify(routes, Eight, 1, 1);
        Verify(routes, Ten, 1, 1);

        Assert.Equal([Nine, Seven, Eight], Ways(routes, at: 1));
    }

    [Fact]
    public void Copies_of_the_announcement_are_alternatives_whether_they_came_before_or_after_it_was_verified()
    {
        LearnedRoutes routes = New();
        Hint(routes, 1, Seven, 0, "alive");
        routes.LearnAgain(Origin, Frame("alive"), Eight);
        routes.Verify(Origin, Seven, 1, 1, Frame("alive"), Given.Start);
        routes.LearnAgain(Origin, Frame("alive"), Nine);
        Hint(routes, 1, Ten, 1, "forged");
        routes.LearnAgain(Origin, Frame("forged"), Given.Peer(11));

        Assert.Equal([Seven, Eight, Nine, Ten, Given.Peer(11)], Ways(routes, at: 1));
    }

    [Fact]
    public void Confirmed_route_is_preferred()
    {
        LearnedRoutes routes = New();
        Verify(routes, Seven, 1, 1);
        Verify(routes, Eight, 1, 1);
        Verify(routes, Nine, 1, 1);

        Assert.True(routes.Confirm(Origin, Ten, Frame("ack"), signedAt: 100, Given.At(1)));
        Assert.False(routes.Confirm(Origin, Nine, Frame("replayed"), signedAt: 99, Given.At(2)));

        Assert.Equal([Ten, Seven, Eight], Ways(routes, at: 1));
        Assert.False(Verify(routes, Nine, 1, 0));
    }

    [Theory]
    [InlineData(3, 1, true)]
    [InlineData(4, 1, false)]
    [InlineData(4, 11, true)]
    public void Detour_replaces_a_shorter_route_only_when_that_route_is_old(int links, double at, bool wins)
    {
        LearnedRoutes routes = New();
        routes.Confirm(Origin, Seven, Frame("found"), signedAt: 100, Given.Start, links: 3);

        Assert.Equal(wins, routes.Confirm(Origin, Eight, Frame("dm"), signedAt: 101, Given.At(at), links, mayDetour: true));
        Assert.Equal(wins ? Eight : Seven, Ways(routes, at)[0]);
    }

    [Fact]
    public void Signed_broadcast_renews_the_route_only_for_a_verified_origin()
    {
        LearnedRoutes routes = New();
        Assert.False(routes.Renew(Origin, Seven, Frame("stranger"), signedAt: 1, Given.Start, links: 2));
        Verify(routes, Seven, 1, 1);
        Verify(routes, Eight, 1, 1);

        Assert.True(routes.Renew(Origin, Nine, Frame("chat"), signedAt: 10, Given.At(1), links: 5));
        routes.LearnAgain(Origin, Frame("chat"), Ten, links: 6);
        Assert.False(routes.Renew(Origin, Seven, Frame("late"), signedAt: 9, Given.At(2), links: 1));

        Assert.Equal([Nine, Ten], Ways(routes, at: 2));
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(12, false)]
    public void Broadcast_does_not_replace_a_recently_confirmed_next_hop(double at, bool stays)
    {
        LearnedRoutes routes = New();
        Verify(routes, Seven, 1, 1);
        routes.Confirm(Origin, Eight, Frame("ack"), signedAt: 10, Given.At(1), links: 6);

        routes.Renew(Origin, Seven, Frame("chat"), signedAt: 11, Given.At(at), links: 1);

        Assert.Equal(stays ? [Eight, Seven] : [Seven], Ways(routes, at));
    }

    [Fact]
    public void Verifying_an_announcement_keeps_the_route_already_learned_from_it()
    {
        LearnedRoutes routes = New();
        Verify(routes, Seven, 1, 1);
        routes.Renew(Origin, Eight, Frame("alive"), signedAt: 10, Given.At(1), links: 2);
        routes.LearnAgain(Origin, Frame("alive"), Nine, links: 3);

        Assert.True(routes.Verify(Origin, Ten, 1, 2, Frame("alive"), Given.At(1)));

        Assert.Equal([Eight, Nine], Ways(routes, at: 1));
    }

    [Fact]
    public void Neighbour_without_a_route_is_tried_last_for_that_destination()
    {
        LearnedRoutes routes = New();
        Hint(routes, 1, Seven);
        Verify(routes, Seven, 1, 1);
        Verify(routes, Eight, 1, 1);
        Hint(routes, 2, Seven);

        routes.Fail(Origin, Seven);

        Assert.Equal([Eight, Seven], Ways(routes, at: 1));
        Assert.Equal(Seven, Assert.Single(routes.WaysTo(Given.Peer(2), Given.Start, out _)));
    }

    [Fact]
    public void Alternatives_are_ordered_by_distance_and_exclude_paths_through_the_local_peer()
    {
        LearnedRoutes routes = New();
        routes.Learn(Origin, Frame("chat"), Seven, Given.Start, claimsKey: true, links: 4);
        routes.LearnAgain(Origin, Frame("chat"), Eight, links: 5);
        routes.LearnAgain(Origin, Frame("chat"), Nine, links: 3);
        routes.LearnAgain(Origin, Frame("chat"), Ten, links: 6);

        Assert.Equal([Seven, Nine, Eight], Ways(routes, at: 1));
    }

    [Fact]
    public void Flood_of_hints_does_not_evict_verified_routes()
    {
        LearnedRoutes routes = New(capacity: 2);
        Verify(routes, Seven, 1, 1);
        for (var i = 20; i < 40; i++)
            Hint(routes, i, Eight, 1);

        Assert.Equal([Seven], Ways(routes, at: 2));
        Assert.Equal((2, 1), (routes.Hints, routes.Verified));
        Assert.True(routes.Knows(Given.Peer(39)));
        Assert.False(routes.Knows(Given.Peer(37)));
    }

    [Fact]
    public void Departed_neighbour_is_removed_from_routes_and_origins_stay_verified()
    {
        LearnedRoutes routes = New();
        Hint(routes, 1, Seven);
        Hint(routes, 2, Eight);
        Verify(routes, Seven, 1, 1);

        routes.ForgetNeighbour(Seven);

        Assert.Empty(Ways(routes, at: 0));
        Assert.True(routes.IsProven(Origin));
        Assert.Equal(Eight, Assert.Single(routes.WaysTo(Given.Peer(2), Given.Start, out _)));
    }

    [Fact]
    public void Hints_match_a_reference_model() => Given.ForSeeds(200, seed =>
    {
        const int capacity = 5;
        var random = new SeededRandom((ulong)seed);
        LearnedRoutes routes = New(capacity);
        List<(int Origin, int Neighbour, MonotonicTime At)> model = [];
        MonotonicTime now = Given.Start;
        for (var i = 0; i < 100; i++)
        {
            now += TimeSpan.FromSeconds(random.Next(4));
            int origin = random.Next(8), neighbour = random.Next(100, 104);
            if (random.Next(10) == 0)
            {
                routes.ForgetNeighbour(Given.Peer(neighbour));
                model.RemoveAll(route => route.Neighbour == neighbour);
            }
            else
            {
                routes.Learn(Given.Peer(origin), Frame($"{i}"), Given.Peer(neighbour), now, claimsKey: false);
                model.RemoveAll(route => route.Origin == origin);
                if (model.Count == capacity)
                    model.RemoveAt(0);
                model.Add((origin, neighbour, now));
            }

            int asked = random.Next(8);
            PeerId[] expected = [
                .. model.Where(route => route.Origin == asked && now - route.At <= Age).Select(route => Given.Peer(route.Neighbour))];
            Assert.Equal(expected, (PeerId[])[.. routes.WaysTo(Given.Peer(asked), now, out int verified)]);
            Assert.Equal(0, verified);
            Assert.Equal(model.Count, routes.Hints);
        }
    });

    private static LearnedRoutes New(int capacity = 10) => new(capacity, Age, VerifiedAge);

    private static FrameId Frame(string text) => FrameId.FromText(text);

    private static void Hint(LearnedRoutes routes, int origin, PeerId neighbour, double at = 0, string frame = "frame") =>
        routes.Learn(Given.Peer(origin), Frame(frame), neighbour, Given.At(at), claimsKey: false);

    private static bool Verify(LearnedRoutes routes, PeerId neighbour, long incarnation, long sequence) =>
        routes.Verify(Origin, neighbour, incarnation, sequence, frame: null, Given.Start);

    private static PeerId[] Ways(LearnedRoutes routes, double at) => [.. routes.WaysTo(Origin, Given.At(at), out _)];
}
