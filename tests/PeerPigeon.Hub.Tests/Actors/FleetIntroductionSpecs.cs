using System.Security.Cryptography;

namespace PeerPigeon.Hub.Tests;

/// <summary>What the hub sends to servers and leaves.</summary>
public sealed class FleetIntroductionSpecs : IDisposable
{
    private const string Server = "\"server/1\"";
    private const string Leaf = "\"leaf/1\",\"coarse-counts/1\"";
    private const string Ordinary = "\"topology/1\",\"level/7\"";

    private readonly VirtualHub _hub = new();
    private int _joined;

    public void Dispose() => _hub.Dispose();

    [Fact]
    public void Leaf_is_introduced_only_to_four_servers()
    {
        VirtualClient[] servers = Join(Server, 6), members = Join(Ordinary, 3), leaves = Join(Leaf, 30);

        Wait(TimeSpan.FromMinutes(6));

        Assert.All(leaves, leaf => Assert.Equal(4, Discovered(leaf).Length));
        Assert.Equal(Ids(servers), leaves.SelectMany(Discovered).Distinct().Order());
        Assert.Empty(servers.Concat(members).SelectMany(Discovered).Intersect(Ids(leaves)));
    }

    [Fact]
    public void Join_and_departure_of_a_server_are_sent_once_to_more_leaves_than_the_contact_limit()
    {
        VirtualClient first = Join(Server, 1)[0];
        VirtualClient[] leaves = Join(Leaf, 300);

        VirtualClient second = Join(Server, 1)[0];
        second.Announce("fleet", Declare(Server));
        leaves[0].Break();
        second.Break();

        Assert.All(leaves[1..], leaf => Assert.Equal([first.Id, second.Id], Discovered(leaf)));
        Assert.All(leaves[1..], leaf => Assert.Equal([second.Id], Subjects(leaf, "peer-disconnected")));
        Assert.Equal([leaves[0].Id, second.Id], Subjects(first, "peer-disconnected"));
    }

    [Fact]
    public void Servers_find_each_other_among_many_members()
    {
        VirtualClient first = Join(Server, 1)[0];
        Join(Ordinary, 100);

        Assert.Contains(first.Id, Discovered(Join(Server, 1)[0]));
    }

    [Fact]
    public void Leaf_gets_another_server_for_one_that_leaves()
    {
        VirtualClient[] servers = Join(Server, 9);
        VirtualClient leaf = Join(Leaf, 1)[0];

        foreach (VirtualClient server in servers[1..])
            server.Break();
        Wait(TimeSpan.FromSeconds(1));

        Assert.Single(Discovered(leaf), servers[0].Id);
    }

    [Fact]
    public void Without_a_server_a_leaf_gets_all_ordinary_members_and_then_other_leaves()
    {
        Join(Leaf, 60);
        VirtualClient[] members = Join(Ordinary, 3);

        string[] discovered = Discovered(Join(Leaf, 1)[0]);

        Assert.Equal(20, discovered.Length);
        Assert.Equal(Ids(members), discovered[..3].Order());
        Assert.Contains(members[0].Id, Discovered(members[2]));
    }

    [Fact]
    public void Leaves_are_introduced_to_each_other_when_the_last_server_leaves()
    {
        VirtualClient server = Join(Server, 1)[0];
        VirtualClient[] leaves = Join(Leaf, 5);

        server.Break();
        Wait(TimeSpan.FromSeconds(1));

        Assert.All(leaves, leaf => Assert.Equal(Ids(leaves.Except([leaf])), Discovered(leaf)[1..].Order()));
    }

    [Theory]
    [InlineData(Ordinary, 2)]
    [InlineData(Ordinary, 6)]
    [InlineData(Leaf, 6)]
    public void Hub_sends_nothing_to_a_stable_network(string capabilities, int size)
    {
        VirtualClient[] peers = Join(capabilities, size);
        Wait(TimeSpan.FromSeconds(1));
        int frames = peers.Sum(peer => peer.Frames.Count);

        Wait(TimeSpan.FromMinutes(10));

        Assert.Equal(frames, peers.Sum(peer => peer.Frames.Count));
    }

    [Fact]
    public void Leaves_of_a_large_network_get_only_large_changes_of_its_counts()
    {
        VirtualClient server = Join(Server, 1)[0];
        VirtualClient[] leaves = Join(Leaf, 100);
        Wait(TimeSpan.FromSeconds(10));
        int frames = leaves[0].Frames.Count;

        leaves[^1].Break();
        Wait(TimeSpan.FromSeconds(10));
        Assert.Equal((frames, 100), (leaves[0].Frames.Count, Active(server)));

        Array.ForEach(leaves[30..^1], leaf => leaf.Break());
        Wait(TimeSpan.FromSeconds(10));
        leaves[29].Break();
        Wait(TimeSpan.FromSeconds(10));
        Assert.Equal(30, Active(leaves[0]));
    }

    [Fact]
    public void Restarted_server_answers_500_leaves_without_being_throttled()
    {
        Join(Server, 1);
        VirtualClient[] leaves = Join(Leaf, 500);
        VirtualClient server = Join(Server, 1)[0];

        // An answer with the known candidates, and four that STUN and TURN find later.
        Assert.All(leaves.SelectMany(leaf => Enumerable.Repeat(leaf, 5)), leaf => server.Offer(leaf, "fleet"));

        Assert.All(leaves, leaf => Assert.Equal(5, leaf.Of("offer").Count()));
    }

    [Fact]
    public void Native_peer_that_pings_every_50_seconds_is_not_pinged()
    {
        VirtualClient peer = Join(Ordinary, 1)[0];

        for (var ping = 0; ping < 20; ping++)
        {
            Wait(TimeSpan.FromSeconds(50));
            peer.Session.OnActivity();
        }

        Assert.Equal((0, null), (peer.Pings, peer.Closed));
    }

    private static string Declare(string capabilities) => $",\"capabilities\":[\"counts/1\",{capabilities}]";

    private static string[] Subjects(VirtualClient client, string type) => [.. client.Of(type).Select(frame => (string)frame["data"]!["peerId"]!)];

    private static string[] Discovered(VirtualClient client) => Subjects(client, "peer-discovered");

    private static int Active(VirtualClient client) => (int)client.Of("network-counts").Last()["data"]!["active"]!;

    private static string[] Ids(IEnumerable<VirtualClient> clients) => [.. clients.Select(client => client.Id).Order()];

    private VirtualClient[] Join(string capabilities, int count) =>
    [
        .. Enumerable.Range(0, count).Select(_ => _hub.Join(
            Convert.ToHexStringLower(SHA256.HashData(BitConverter.GetBytes(_joined++)))[..40], "fleet", Declare(capabilities))),
    ];

    private void Wait(TimeSpan time) => _hub.Time.Advance(time);
}
