using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Peers that join through the known address of a member while no hub is available.</summary>
[Trait("Tier", "Commit")]
public sealed class NewcomerTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);
    private readonly TestWorld _world = new(Seeds.Of(31));
    private string? _key;
    private int _words;

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Newcomer_links_with_other_members_and_stays_when_its_entry_member_leaves(bool isPrivate)
    {
        _key = isPrivate ? NetworkKey.Create(new Random(1)).ToText() : null;
        TestPeer[] members = Join(4);
        _world.Hub.Crash();
        TestHub entrance = _world.AddHubOf(members[0], "member");

        TestPeer newcomer = JoinAt(entrance);
        _world.WaitUntil(() => newcomer.Mesh.GetStatus().ConnectedCount >= 2, Minute);
        Assert.Null(newcomer.Mesh.GetStatus().Hub.HomeCount);
        entrance.Crash();
        members[0].Crash();
        _world.Advance(30 * Minute);

        Assert.False(newcomer.Mesh.IsUsingGlobalFallback);
        Assert.InRange(newcomer.Mesh.GetStatus().ConnectedCount, 2, 3);
        Assert.Equal(3, HeardFrom(newcomer, members[1..]));
    }

    [Fact]
    public void Many_simultaneous_newcomers_join_through_a_full_member()
    {
        TestPeer[] members = Join(6);
        _world.Hub.Crash();
        TestHub entrance = _world.AddHubOf(members[0], "member");

        TestPeer[] newcomers = [.. Enumerable.Range(0, 12).Select(_ => JoinAt(entrance))];
        _world.Advance(2 * Minute);

        Assert.All(newcomers, peer => Assert.InRange(peer.Mesh.GetStatus().ConnectedCount, 2, 5));
        Assert.Equal(17, HeardFrom(members[5], [.. members[..5], .. newcomers]));
    }

    // The leader of a part of the network keeps links beyond its limit, and in two of five such networks has no free slot.
    [Theory]
    [InlineData(6)]
    [InlineData(20)]
    [InlineData(24)]
    [InlineData(30)]
    public void Newcomer_can_join_through_the_leader(ulong seed)
    {
        using TestWorld world = new(seed);
        TestPeer[] members = [.. Enumerable.Range(0, 6).Select(_ => world.AddPeer("family"))];
        world.WaitUntil(() => Array.TrueForAll(members, peer => peer.Mesh.GetMembers().Members.Length == 5));
        world.Hub.Crash();
        TestHub entrance = world.AddHubOf(members.MinBy(peer => peer.Id)!, "leader");

        TestPeer newcomer = world.AddPeer(mesh => (mesh.NetworkName, mesh.SignalingUrl) = ("family", entrance.Address));
        world.WaitUntil(() => newcomer.Mesh.GetMembers().Members.Length == 6, Minute);
    }

    [Fact]
    public void Member_in_fallback_returns_home_when_a_newcomer_joins_without_a_hub()
    {
        TestPeer member = Join(1)[0], stranger = _world.AddPeer("global");
        _world.WaitUntil(() => member.Mesh.IsUsingGlobalFallback && member.Mesh.GetStatus().ConnectedCount == 1);
        _world.Hub.Crash();
        TestHub entrance = _world.AddHubOf(member, "member");

        TestPeer newcomer = JoinAt(entrance);
        _world.WaitUntil(() => !member.Mesh.IsUsingGlobalFallback, Minute);

        Assert.Equal(1, HeardFrom(member, newcomer));
        Assert.Equal(1, HeardFrom(newcomer, member));
        Assert.Equal(0, HeardFrom(member, stranger));
    }

    [Fact]
    public void Peer_in_fallback_returns_home_when_it_is_given_the_address_of_a_member()
    {
        TestHub other = _world.AddHub("other");
        TestPeer member = Join(1, allowFallback: false)[0], peer = JoinAt(other);
        TestHub entrance = _world.AddHubOf(member, "member");
        _world.WaitUntil(() => peer.Mesh.IsUsingGlobalFallback);

        _world.Run(() => peer.Mesh.ConnectAsync(entrance.Address));
        _world.WaitUntil(() => !peer.Mesh.IsUsingGlobalFallback, Minute);

        Assert.Equal(1, HeardFrom(peer, member));
    }

    [Fact]
    public void A_newcomer_that_cannot_reach_its_member_waits_at_home()
    {
        TestPeer member = Join(1, allowFallback: false)[0];
        TestHub entrance = _world.AddHubOf(member, "member");
        TestPeer newcomer = JoinAt(entrance);
        List<string> networks = [];
        newcomer.Mesh.StatusChanged += (_, change) => networks.Add(change.Status.NetworkName.Value);

        using (_world.Partition(newcomer))
            _world.Advance(10 * Minute);
        _world.WaitUntil(() => newcomer.Mesh.GetStatus().ConnectedCount == 1, 6 * Minute);

        Assert.All(networks, network => Assert.Equal("family", network));
    }

    [Fact]
    public void Newcomer_switches_to_a_hub_when_its_entry_member_leaves_and_keeps_its_links()
    {
        TestPeer[] members = Join(5);
        TestHub entrance = _world.AddHubOf(members[0], "member");
        TestPeer newcomer = JoinAt(entrance, _world.Hub);
        _world.WaitUntil(() => newcomer.Mesh.GetStatus().ConnectedCount >= 2, Minute);
        List<MeshStatusChanged> changes = [];
        newcomer.Mesh.StatusChanged += (_, change) => changes.Add(change);

        entrance.Crash();
        _world.Advance(30 * Minute);

        Assert.Equal((true, _world.Hub.Address), (newcomer.Mesh.GetStatus().Connected, newcomer.Mesh.GetStatus().SignalingUrl));
        Assert.Single(changes, change => change.Change == MeshStatusChange.Reconnecting);
        Assert.DoesNotContain(changes, change => change.Status.ConnectedCount == 0);
    }

    [Fact]
    public void Members_that_use_a_member_hub_during_a_hub_outage_keep_their_links_and_switch_back()
    {
        TestPeer first = Join(1, allowFallback: false)[0];
        TestHub entrance = _world.AddHubOf(first, "member");
        TestPeer[] others = [.. Enumerable.Range(0, 9).Select(_ => JoinAt(_world.Hub, entrance))];
        _world.WaitUntil(() => first.Mesh.GetMembers().Members.Length == 9);
        _world.Advance(Minute);
        List<string> alone = [];
        foreach (TestPeer peer in others)
            peer.Mesh.StatusChanged += (_, change) =>
            {
                if (change.Status.ConnectedCount == 0 || change.Status.IsInFallbackMode)
                    alone.Add(change.Message);
            };

        _world.Hub.Crash();
        _world.Advance(5 * Minute);
        Assert.All(others, peer => Assert.Equal((true, entrance.Address), (peer.Mesh.GetStatus().Connected, peer.Mesh.GetStatus().SignalingUrl)));
        Assert.Equal(10, HeardFrom(JoinAt(_world.Hub, entrance), [first, .. others]));

        _world.Hub.Start();
        _world.Advance(5 * Minute);
        Assert.All(others, peer => Assert.Equal((true, _world.Hub.Address), (peer.Mesh.GetStatus().Connected, peer.Mesh.GetStatus().SignalingUrl)));
        Assert.Empty(alone);
    }

    private TestPeer[] Join(int count, bool allowFallback = true)
    {
        TestPeer[] peers = [.. Enumerable.Range(0, count).Select(_ => JoinAt(_world.Hub, allowFallback))];
        _world.WaitUntil(() => Array.TrueForAll(
            peers, peer => peer.Mesh.GetStatus().Connected && peer.Mesh.GetMembers().Members.Length == count - 1));
        return peers;
    }

    private TestPeer JoinAt(TestHub hub, params TestHub[] others) => JoinAt(hub, allowFallback: true, others);

    private TestPeer JoinAt(TestHub hub, bool allowFallback, params TestHub[] others) => _world.AddPeer(mesh =>
    {
        mesh.NetworkName = "family";
        mesh.AllowGlobalFallback = allowFallback && _key is null;
        mesh.SetSecrets(_key);
        mesh.SignalingUrl = hub.Address;
        mesh.SignalingUrls = [.. others.Select(other => other.Address)];
    });

    // How many of these peers receive it.
    private int HeardFrom(TestPeer speaker, params IReadOnlyCollection<TestPeer> listeners)
    {
        HashSet<TestPeer> heard = [];
        string word = $"word {++_words}";
        foreach (TestPeer listener in listeners)
            listener.Mesh.MessageReceived += (_, message) =>
            {
                if (message.Content?.ToString() == word)
                    heard.Add(listener);
            };
        _world.Run(() => speaker.Mesh.SendMessageAsync(word));
        _world.Advance(5 * Second);
        return heard.Count;
    }
}
