using FsCheck;
using FsCheck.Fluent;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class GossipTreesTests
{
    private static readonly PeerId Origin = Given.Peer(1);
    private readonly GossipTrees _trees = new(4);

    [Fact]
    public void After_a_few_messages_each_member_gets_one_copy_over_the_shortest_path_in_any_topology() =>
        Prop.ForAll<int, int, ulong>((nodes, degree, seed) =>
        {
            var model = new TreeModel(2 + (Math.Abs(nodes % 60)), 2 + Math.Abs(degree % 5), seed);
            for (var message = 0; message < 20; message++)
                model.Say();
            Assert.Equal(model.Distances(), model.Hops());
            Assert.Equal(model.Hops().Length - 1, model.Copies);
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void Every_member_is_reached_from_the_first_message()
    {
        for (ulong seed = 0; seed < 20; seed++)
        {
            var model = new TreeModel(50, 4, seed);
            for (var message = 0; message < 10; message++)
            {
                model.Say();
                Assert.DoesNotContain(null, model.Hops());
            }
        }
    }

    [Fact]
    public void Unknown_origin_is_flooded() => Assert.True(_trees.LazyFor(Origin).IsEmpty);

    [Fact]
    public void Pruned_link_gets_ids_until_it_is_grafted()
    {
        _trees.Prune(Origin, 3);
        Assert.True(_trees.LazyFor(Origin).Contains(3));

        _trees.Graft(Origin, 3);
        Assert.True(_trees.LazyFor(Origin).IsEmpty);
    }

    [Fact]
    public void New_link_gets_ids_of_announcements_until_it_is_grafted()
    {
        LinkSet first = default(LinkSet).With(1).With(2), later = first.With(3);
        Assert.True(_trees.LazyForAnnouncement(Origin, first, redundant: default).IsEmpty);
        Assert.Equal(default(LinkSet).With(3), _trees.LazyForAnnouncement(Origin, later, redundant: default));

        _trees.Graft(Origin, 3);

        Assert.True(_trees.LazyForAnnouncement(Origin, later, redundant: default).IsEmpty);
        Assert.True(_trees.LazyFor(Origin).IsEmpty);
    }

    [Fact]
    public void Announcement_of_a_newcomer_is_forwarded_over_the_links_that_the_beacon_takes()
    {
        LinkSet open = default(LinkSet).With(1).With(2).With(3), redundant = default(LinkSet).With(2);

        Assert.Equal(redundant, _trees.LazyForAnnouncement(Origin, open, redundant));
        Assert.Equal(redundant, _trees.LazyForAnnouncement(Origin, open, redundant: default(LinkSet).With(3)));
    }

    [Fact]
    public void Link_that_repaired_the_tree_stays_when_earlier_requests_are_answered()
    {
        _trees.Came(Origin, 1, pulled: true);
        _trees.Came(Origin, 2, pulled: true);

        Assert.Equal(new TreeMove(Prune: 2, LinkSet.None), _trees.CameAgain(Origin, via: 2, viaHops: 3, slot: 1, hops: 3));
        Assert.Equal(new TreeMove(Prune: 2, LinkSet.None), _trees.CameAgain(Origin, via: 1, viaHops: 3, slot: 2, hops: 3));
    }

    [Fact]
    public void First_of_two_equal_paths_is_kept()
    {
        _trees.Came(Origin, 1, pulled: false);
        Assert.Equal(new TreeMove(Prune: 2, LinkSet.None), _trees.CameAgain(Origin, via: 1, viaHops: 3, slot: 2, hops: 3));

        // The next frame arrives over the other link first, because the prune was still in flight.
        _trees.Came(Origin, 2, pulled: false);
        Assert.Equal(new TreeMove(Prune: 2, LinkSet.None), _trees.CameAgain(Origin, via: 2, viaHops: 3, slot: 1, hops: 3));
    }

    [Fact]
    public void Shorter_path_is_kept_and_grafted_if_it_was_pruned()
    {
        _trees.Came(Origin, 1, pulled: false);
        _trees.CameAgain(Origin, via: 1, viaHops: 3, slot: 2, hops: 4);

        Assert.Equal(new TreeMove(Prune: 1, Graft: 2), _trees.CameAgain(Origin, via: 1, viaHops: 4, slot: 2, hops: 3));
    }

    [Fact]
    public void Neighbour_nearer_to_the_origin_replaces_the_parent()
    {
        _trees.Came(Origin, 1, pulled: false);

        Assert.Equal(TreeMove.Nothing, _trees.Offered(Origin, via: 1, viaHops: 4, slot: 2, hops: 3));
        Assert.Equal(new TreeMove(Prune: 1, Graft: 2), _trees.Offered(Origin, via: 1, viaHops: 4, slot: 2, hops: 2));
    }

    [Fact]
    public void One_native_path_is_kept_beside_a_flood_only_neighbour()
    {
        Assert.Equal(TreeMove.Nothing, _trees.CameAgain(Origin, LinkSet.None, viaHops: 1, slot: 1, hops: 3));
        Assert.Equal(new TreeMove(Prune: 2, LinkSet.None), _trees.CameAgain(Origin, LinkSet.None, viaHops: 1, slot: 2, hops: 2));
    }

    [Fact]
    public void Reused_link_slot_has_no_state()
    {
        _trees.Prune(Origin, 3);

        _trees.Forget(3);

        Assert.True(_trees.LazyFor(Origin).IsEmpty);
    }

    [Fact]
    public void Table_is_bounded_and_evicts_the_least_recently_seen_origins()
    {
        for (var origin = 1; origin <= 100; origin++)
        {
            _trees.Came(Given.Peer(origin), 3, pulled: false);
            _trees.Prune(Given.Peer(origin), 3);
            _trees.Came(Origin, 3, pulled: false);
            _trees.Prune(Origin, 3);
        }

        Assert.InRange(_trees.Count, 4, 8);
        Assert.False(_trees.LazyFor(Origin).IsEmpty);
        Assert.True(_trees.LazyFor(Given.Peer(50)).IsEmpty);
    }

    [Fact]
    public void Fake_origins_from_a_neighbour_evict_no_trees()
    {
        _trees.Came(Origin, 1, pulled: false);
        _trees.Prune(Origin, 3);
        for (var origin = 1; origin <= 100; origin++)
            _trees.Prune(Given.Peer(origin), 3);

        Assert.InRange(_trees.Count, 1, 4);
        Assert.True(_trees.LazyFor(Origin).Contains(3));
    }
}
