using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests.Fallback;

public sealed class HomeCensusTests
{
    private static readonly PeerId Self = Given.Peer(100);
    private static readonly PeerId Old = Given.Peer(99);
    private static readonly PeerId B = Given.Peer(1);
    private static readonly PeerId C = Given.Peer(2);
    private static readonly MonotonicTime Start = FallbackScenario.Start;

    private readonly HomeCensus _census = new(Self, ImmutableSortedSet.Create(Old), new());

    private MonotonicTime _now = Start;

    [Fact]
    public void Home_is_unknown_before_the_hub_is_reached() => Assert.False(Count().IsKnown);

    [Fact]
    public void Home_is_empty_and_not_unknown_after_a_fresh_start_without_peers()
    {
        Join();

        Assert.Equal((true, 0), (Count().IsKnown, Count().Home));
    }

    [Fact]
    public void Census_waits_for_the_counts_of_a_hub_that_sends_them()
    {
        _census.SignalingGained(hubCounts: true, inHome: true, _now);
        After(1);
        Assert.False(Count().IsKnown);

        _census.Counted(new(1, 0) { Ids = [Self] }, _now);

        Assert.Equal((true, 0), (Count().IsKnown, Count().Home));
    }

    [Fact]
    public void Current_and_former_ids_of_the_local_peer_are_not_counted()
    {
        Join();
        _census.Seen(Self, _now);
        _census.Seen(Old, _now);
        _census.Linked(Old, _now);
        _census.Sighted(Old, _now);
        _census.Counted(new(2, 1) { Ids = [Self, Old], AwayIds = [Old] }, _now);

        Assert.Equal((0, 0), (Count().Home, Count().Return));
    }

    [Fact]
    public void Present_peers_are_counted_and_departed_peers_are_not()
    {
        Join();
        _census.Seen(B, _now);
        _census.Seen(C, _now);
        Assert.Equal(2, Count().Home);

        _census.Gone(B);

        Assert.Equal(1, Count().Home);
    }

    [Fact]
    public void Linked_peer_still_counts_after_its_hub_session_ends()
    {
        Join();
        _census.Seen(B, _now);
        _census.Linked(B, _now);
        _census.Gone(B);
        Assert.Equal(1, Count().Home);

        _census.Unlinked(B, _now);

        Assert.Equal(0, Count().Home);
    }

    [Fact]
    public void Unlinked_peer_is_unreachable_after_the_reach_timeout_while_the_local_peer_is_home()
    {
        Join();
        _census.Seen(B, _now);
        After(19);
        Assert.Equal(1, Count().Home);
        After(1);
        Assert.Equal(0, Count().Home);
        After(3600);
        Assert.Equal(0, Count().Home);

        _census.Linked(B, _now);

        Assert.Equal(1, Count().Home);
    }

    [Fact]
    public void Unreachable_peer_counts_again_with_backoff_while_the_local_peer_is_away()
    {
        Join(counts: true);
        _census.Counted(new(2, 0) { Ids = [Self, B] }, _now);
        List<double> pauses = [];
        for (var i = 0; i < 6; i++)
        {
            After(20);
            Assert.Equal(0, Count().Return);
            _census.Moved(inHome: false, _now);
            MonotonicTime left = _now;
            while (Count().Return == 0)
                After(1);
            pauses.Add((_now - left).TotalSeconds);
            _census.Moved(inHome: true, _now);
            Assert.Equal(1, Count().Home);
        }

        Assert.Equal([30, 60, 120, 240, 300, 300], pauses);
    }

    [Fact]
    public void Unreachable_peer_counts_again_when_it_rejoins()
    {
        Join();
        _census.Seen(B, _now);
        After(25);
        Assert.Equal(0, Count().Home);

        _census.Gone(B);
        _census.Seen(B, _now);

        Assert.Equal(1, Count().Home);
    }

    [Fact]
    public void With_one_open_link_other_peers_count_as_reachable_through_the_mesh()
    {
        Join();
        _census.Seen(B, _now);
        _census.Seen(C, _now);
        _census.Linked(B, _now);
        After(600);
        Assert.Equal(2, Count().Home);

        _census.Unlinked(B, _now);
        _census.Gone(B);
        After(19);
        Assert.Equal(1, Count().Home);
        After(1);
        Assert.Equal(0, Count().Home);
    }

    [Fact]
    public void No_peer_becomes_unreachable_while_the_local_peer_is_away()
    {
        Join(counts: true);
        _census.Moved(inHome: false, _now);
        _census.Counted(new(1, 1) { Ids = [B], AwayIds = [Self] }, _now);
        After(300);
        Assert.Equal(1, Count().Home);

        _census.Moved(inHome: true, _now);
        After(19);
        Assert.Equal(1, Count().Home);
    }

    [Fact]
    public void Peers_in_fallback_count_only_for_the_return()
    {
        Join(counts: true);
        _census.Counted(new(0, 2) { AwayIds = [Self, B] }, _now);

        Assert.Equal((0, 1), (Count().Home, Count().Return));
    }

    [Fact]
    public void A_large_network_is_counted_by_the_hub()
    {
        Join(counts: true);
        _census.Counted(new(40, 12)
        {
            Ids = [.. Enumerable.Range(1, 8).Select(Given.Peer)], AwayIds = [.. Enumerable.Range(20, 8).Select(Given.Peer)]
        }, _now);

        Assert.Equal((39, 51), (Count().Home, Count().Return));
        Assert.Equal(52, _census.HubCount);
    }

    [Fact]
    public void Peer_missing_from_a_complete_id_list_has_left()
    {
        Join(counts: true);
        _census.Counted(new(3, 0) { Ids = [Self, B, C] }, _now);
        Assert.Equal(2, Count().Home);

        _census.Counted(new(2, 0) { Ids = [Self, C] }, _now);

        Assert.Equal(1, Count().Home);
    }

    [Fact]
    public void Empty_home_after_a_hub_restart_is_unknown_until_the_warmup_ends()
    {
        Join(counts: true);
        _census.Counted(new(2, 0) { Ids = [Self, B] }, _now);
        _census.SignalingLost(_now);
        Assert.False(Count().IsKnown);
        After(3);
        Join(counts: true);
        _census.Counted(new(1, 0) { Ids = [Self] }, _now);
        After(25);
        Assert.False(Count().IsKnown);

        After(5);

        Assert.Equal((true, 0), (Count().IsKnown, Count().Home));
    }

    [Fact]
    public void Seeing_one_peer_ends_the_warmup_after_a_hub_restart()
    {
        Join();
        _census.Seen(B, _now);
        _census.SignalingLost(_now);
        Join();
        Assert.False(Count().IsKnown);

        _census.Seen(C, _now);

        Assert.Equal((true, 1), (Count().IsKnown, Count().Home));
    }

    [Fact]
    public void Home_stays_unknown_when_the_hub_fails_again_during_warmup()
    {
        Join();
        _census.Seen(B, _now);
        _census.SignalingLost(_now);
        Join();
        After(10);
        _census.SignalingLost(_now);
        Join();

        Assert.False(Count().IsKnown);
    }

    [Fact]
    public void Home_that_was_empty_before_the_disconnect_needs_no_warmup()
    {
        Join();
        _census.SignalingLost(_now);
        Join();

        Assert.True(Count().IsKnown);
    }

    [Fact]
    public void Only_open_links_are_counted_while_home_is_unknown()
    {
        Join();
        _census.Linked(B, _now);
        _census.Seen(C, _now);
        _census.SignalingLost(_now);

        Assert.Equal((false, 1, true), (Count().IsKnown, Count().Home, Count().HasLink));
    }

    [Fact]
    public void Sighting_counts_for_the_return_for_a_minute_and_at_home_until_the_reach_timeout()
    {
        Join();
        _census.Moved(inHome: false, _now);
        _census.Sighted(B, _now);
        Assert.Equal((0, 1), (Count().Home, Count().Return));
        After(59);
        Assert.Equal(1, Count().Return);

        _census.Moved(inHome: true, _now);
        After(19);
        Assert.Equal((1, 1), (Count().Home, Count().Return));
        After(1);
        Assert.Equal((0, 0), (Count().Home, Count().Return));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Sighting_is_discarded_after_the_peer_was_seen_at_home(bool byLink)
    {
        Join();
        _census.Moved(inHome: false, _now);
        _census.Sighted(B, _now);
        _census.Moved(inHome: true, _now);
        if (byLink)
        {
            _census.Linked(B, _now);
            _census.Unlinked(B, _now);
        }
        else
        {
            _census.Seen(B, _now);
            _census.Gone(B);
        }

        _census.Moved(inHome: false, _now);
        Assert.Equal((0, 0), (Count().Home, Count().Return));
        _census.Moved(inHome: true, _now);
        Assert.Equal((0, 0), (Count().Home, Count().Return));
    }

    [Fact]
    public void Expired_sighting_is_not_counted()
    {
        Join();
        _census.Moved(inHome: false, _now);
        _census.Sighted(B, _now);
        After(60);

        Assert.Equal(0, Count().Return);
    }

    [Fact]
    public void Home_peers_are_not_counted_during_fallback_when_the_hub_sends_no_counts()
    {
        Join();
        _census.Seen(B, _now);

        _census.Moved(inHome: false, _now);

        Assert.Equal((0, 0), (Count().Home, Count().Return));
    }

    [Theory, MemberData(nameof(FallbackProperties.Seeds), MemberType = typeof(FallbackProperties))]
    public void Counts_do_not_change_without_input_before_the_next_change_time(ulong seed)
    {
        var random = new SeededRandom(seed);
        for (var i = 0; i < 300; i++)
        {
            Happen(random);
            HomeCensus.Numbers numbers = _census.Count(_now, out MonotonicTime? nextChange);
            Assert.True(nextChange is null || nextChange > _now, "a deadline that has passed makes its caller spin");

            // Evaluates the census at each of its deadlines, as its caller does.
            MonotonicTime end = _now + TimeSpan.FromSeconds(random.NextDouble() * 40);
            while (nextChange <= end)
            {
                _now = nextChange.Value - TimeSpan.FromTicks(1);
                Assert.Equal((numbers, nextChange), (_census.Count(_now, out MonotonicTime? same), same));
                _now = nextChange.Value;
                numbers = _census.Count(_now, out nextChange);
            }

            _now = end;
            Assert.Equal((numbers, nextChange), (_census.Count(_now, out MonotonicTime? still), still));
        }
    }

    [Fact]
    public void Ids_beyond_the_limit_are_counted_as_overflows()
    {
        Join();
        for (var i = 0; i < HomeCensus.MostTracked + 10; i++)
            _census.Seen(PeerId.Parse($"{i:x8}{new string('1', 32)}"), _now);
        Assert.Equal(10, _census.Overflows);

        _census.Linked(B, _now);

        Assert.True(Count().HasLink);
    }

    private void Happen(SeededRandom random)
    {
        PeerId peer = Given.Peer(random.Next(4));
        switch (random.Next(9))
        {
            case 0: _census.SignalingGained(random.Next(2) == 0, inHome: random.Next(2) == 0, _now); break;
            case 1: _census.SignalingLost(_now); break;
            case 2: _census.Moved(random.Next(2) == 0, _now); break;
            case 3: _census.Seen(peer, _now); break;
            case 4: _census.Gone(peer); break;
            case 5: _census.Linked(peer, _now); break;
            case 6: _census.Unlinked(peer, _now); break;
            case 7: _census.Sighted(peer, _now); break;
            default: _census.Counted(new(random.Next(3), random.Next(3)) { Ids = [peer], AwayIds = [Given.Peer(9)] }, _now); break;
        }
    }

    private void Join(bool counts = false)
    {
        _census.SignalingGained(counts, inHome: true, _now);
        After(0.5);
    }

    private void After(double seconds) => _now += TimeSpan.FromSeconds(seconds);

    private HomeCensus.Numbers Count() => _census.Count(_now);
}
