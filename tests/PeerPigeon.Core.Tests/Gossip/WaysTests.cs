using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class WaysTests
{
    private static readonly PeerId Target = Peer("20");
    private static readonly PeerId Near = Peer("21"), Farther = Peer("28"), Far = Peer("80"), From = Peer("40"), Tab = Peer("22");
    private static readonly WayNeighbour[] Neighbours = [
        .. new[] { Far, Farther, From, Near }.Select(peer => new WayNeighbour(peer, IsOurs: true)), new(Tab, IsOurs: false)];

    [Fact]
    public void Addressee_is_the_only_next_hop_when_it_is_a_neighbour() =>
        Assert.Equal([Target], On([Far], [.. Neighbours, new(Target, IsOurs: true)]));

    [Fact]
    public void Addressee_is_matched_ignoring_case()
    {
        PeerId lower = Peer("ab"), upper = PeerId.Parse(lower.ToString().ToUpperInvariant());

        Assert.Equal(lower, Assert.Single(Ways.On(upper, [], isOurs: false, [.. Neighbours, new(lower, IsOurs: true)], [], From)));
    }

    [Fact]
    public void Learned_routes_come_before_the_nearest_native_neighbour() =>
        Assert.Equal([Far, Farther, Near], On([Far, Farther], Neighbours));

    [Fact]
    public void A_legacy_peer_is_the_last_resort_even_if_it_is_nearest() =>
        Assert.Equal([Tab], On([], [.. Neighbours.Where(neighbour => neighbour.Peer == From || neighbour.Peer == Tab)]));

    [Fact]
    public void Legacy_neighbour_is_last_among_learned_routes_and_last_overall_for_a_native_addressee()
    {
        Assert.Equal([Far, Tab, Near], On([Tab, Far], Neighbours));
        Assert.Equal([Far, Near, Tab], On([Tab, Far], Neighbours, isOurs: true));
        Assert.Equal([Far, Near, Farther, From, Tab], Out([Tab, Far], Neighbours, isOurs: true));
    }

    [Fact]
    public void Previous_hop_and_peers_on_the_path_are_excluded() =>
        Assert.Equal([Farther], On([From, Near], Neighbours, [Near, Peer("99")]));

    [Fact]
    public void There_is_no_next_hop_when_all_neighbours_are_excluded() => Assert.Empty(On([From], [new(From, IsOurs: true)]));

    [Fact]
    public void Own_frame_tries_every_link_starting_with_native_ones() =>
        Assert.Equal([Far, Near, Farther, From, Tab], Out([Far], Neighbours));

    [Fact]
    public void Each_retry_starts_with_the_next_link_and_wraps_around()
    {
        PeerId[] all = Out([], Neighbours);

        for (var way = 0; way < 12; way++)
        {
            PeerId[] ways = Out([], Neighbours, way);
            Assert.Equal(all[way % all.Length], ways[0]);
            Assert.Equal(all.Order(), ways.Order());
        }
    }

    [Fact]
    public void Legacy_addressee_gets_its_frame_only_directly() =>
        Assert.Equal([Target], Out([Far], [.. Neighbours, new(Target, IsOurs: false)], way: 3));

    [Fact]
    public void Route_through_any_graph_never_visits_a_peer_twice() => Given.ForSeeds(100, seed =>
    {
        var random = new SeededRandom((ulong)seed);
        PeerId[] peers = [.. Enumerable.Range(0, 30).Select(Given.Peer)];
        Dictionary<PeerId, HashSet<PeerId>> links = peers.ToDictionary(peer => peer, _ => new HashSet<PeerId>());
        for (var i = 0; i < 45; i++)
        {
            PeerId one = peers[random.Next(30)], other = peers[random.Next(30)];
            if (one != other && links[one].Add(other))
                links[other].Add(one);
        }

        PeerId at = peers[0], from = Given.Peer(99), target = peers[29];
        ImmutableArray<PeerId> path = [from];
        while (at != target)
        {
            // The learned routes are as wrong as possible.
            ImmutableArray<PeerId> learned = [.. links[at].Where(_ => random.Next(2) == 0)];
            ImmutableArray<PeerId> ways = Ways.On(
                target, learned, isOurs: false, [.. links[at].Order().Select(peer => new WayNeighbour(peer, IsOurs: true))], path, from);
            Assert.DoesNotContain(ways, path.Contains);
            if (ways.IsEmpty)
                return;
            path = path.Add(at);
            (from, at) = (at, ways[0]);
        }
    });

    private static PeerId[] On(
        ImmutableArray<PeerId> learned, WayNeighbour[] neighbours, ImmutableArray<PeerId> path = default, bool isOurs = false) =>
        [.. Ways.On(Target, learned, isOurs, neighbours, path.IsDefault ? [] : path, From)];

    private static PeerId[] Out(ImmutableArray<PeerId> learned, WayNeighbour[] neighbours, int way = 0, bool isOurs = false) =>
        [.. Ways.Out(Target, learned, isOurs, neighbours, way)];

    private static PeerId Peer(string start) => PeerId.Parse(start.PadRight(40, '0'));
}
