using System.ComponentModel.DataAnnotations;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A private network as an application sees it: it behaves like an open one, except for who can join.</summary>
public sealed class PrivateNetworkTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private readonly TestWorld _world = new(Seeds.Of(7));
    private readonly NetworkKey _key = NetworkKey.Create(new Random(1));

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Members_communicate_under_the_chosen_name_and_a_peer_without_the_key_receives_nothing()
    {
        (TestPeer anna, TestPeer ben) = Pair();
        TestPeer eve = _world.AddPeer("family"), mallory = _world.AddPeer(anna.Mesh.OriginalNetworkName.WireName);
        List<MeshMessage> heard = [], overheard = [];
        ben.Mesh.MessageReceived += (_, message) => heard.Add(message);
        eve.Mesh.MessageReceived += (_, message) => overheard.Add(message);
        mallory.Mesh.MessageReceived += (_, message) => overheard.Add(message);

        _world.Advance(20 * Second);
        _world.Run(() => anna.Mesh.SendMessageAsync("to all"));
        _world.Run(() => anna.Mesh.SendDirectMessageAsync(ben.Id, "to you"));
        _world.Advance(Second);

        // Every member can read broadcasts.
        Assert.Equal(
            [("to all", "family", false, true), ("to you", "family", true, true)],
            heard.Select(message => ((string)message.Content!, message.NetworkName.Value, message.Encrypted, message.Verified)));
        Assert.Empty(overheard);
        Assert.Equal((0, 0), (eve.Mesh.GetPeers().Count, mallory.Mesh.GetPeers().Count));
        Assert.Equal("family", Assert.Single(ben.Mesh.GetMembers().Members).NetworkName.Value);
    }

    [Fact]
    public void A_private_network_is_unlisted_even_if_it_allows_the_fallback()
    {
        _world.AddPeer(mesh => (mesh.NetworkName, mesh.NetworkKey, mesh.AllowGlobalFallback) = ("family", _key.ToText(), true));
        TestPeer stranger = _world.AddPeer("open");
        _world.Advance(Second);

        Assert.Equal(["open"], _world.Run(() => stranger.Mesh.ListNetworksAsync()).Select(network => network.Name.Value));
    }

    [Fact]
    public void Records_of_every_kind_are_written_read_watched_and_deleted_as_elsewhere()
    {
        (TestPeer anna, TestPeer ben) = Pair();
        List<string> changes = [];
        _world.Run(() => ben.Mesh.Dht.SubscribeAsync("plan", change => changes.Add($"{change.Key} {change.Value?.Value ?? "gone"}")));

        _world.Run(() => anna.Mesh.Dht.PutAsync("plan", "picnic"));
        DhtPutResult owned = _world.Run(() => anna.Mesh.Dht.PutAsync("mine", 1, new() { Owned = true }));
        _world.Advance(5 * Second);
        Assert.Equal($"@{anna.Id}/mine", owned.Key);
        Assert.Equal(1, (int)_world.Run(() => ben.Mesh.Dht.GetAsync(owned.Key))!.Value);
        Assert.Equal(1, (int)_world.Run(() => ben.Mesh.Dht.GetAsync("mine", new() { Owner = anna.Id }))!.Value);
        Assert.Equal(("plan", "picnic", "family"), Of(_world.Run(() => ben.Mesh.Dht.GetAsync("plan"))));
        Assert.Equal(
            MeshErrors.NotOwner, Assert.Throws<MeshException>(() => _world.Run(() => ben.Mesh.Dht.PutAsync(owned.Key, 2))).Code);

        // A service that writes its frozen record at each start may do so.
        for (var i = 0; i < 2; i++)
            _world.Run(() => anna.Mesh.Dht.PutAsync("born", 1990, new() { Space = RecordSpace.Frozen }));
        Assert.Equal(
            MeshErrors.Frozen,
            Assert.Throws<MeshException>(() => _world.Run(() => anna.Mesh.Dht.PutAsync("born", 1991, new() { Space = RecordSpace.Frozen }))).Code);

        _world.Run(() => anna.Mesh.Dht.DeleteAsync("plan"));
        _world.Advance(5 * Second);
        Assert.Null(_world.Run(() => ben.Mesh.Dht.GetAsync("plan")));
        Assert.Equal(["plan picnic", "plan gone"], changes);
        Assert.Equal(MeshErrors.BadKey, Assert.Throws<MeshException>(() => _world.Run(() => anna.Mesh.Dht.PutAsync("", 1))).Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Record_with_a_reader_list_is_readable_only_by_those_readers(bool isPrivate)
    {
        TestPeer[] peers = [.. Enumerable.Range(0, 3).Select(_ => isPrivate ? Member(_key) : _world.AddPeer("family"))];
        _world.WaitUntil(() => peers.All(peer => peer.Mesh.GetMembers().Members.Length == 2));
        (TestPeer writer, TestPeer reader, TestPeer other) = (peers[0], peers[1], peers[2]);
        List<string> changes = [];
        foreach (TestPeer peer in (TestPeer[])[reader, other])
            _world.Run(() => peer.Mesh.Dht.SubscribeAsync("plan", change => changes.Add($"{peer.Id} {change.Value!.Value}")));

        _world.Run(() => writer.Mesh.Dht.PutAsync("plan", "surprise", new() { Readers = [reader.Id] }));
        _world.Advance(5 * Second);

        Assert.Equal(("plan", "surprise", "family"), Of(_world.Run(() => reader.Mesh.Dht.GetAsync("plan"))));
        Assert.Equal("surprise", (string?)_world.Run(() => writer.Mesh.Dht.GetAsync("plan"))!.Value);
        Assert.Equal(MeshErrors.NotReadable, Assert.Throws<MeshException>(() => _world.Run(() => other.Mesh.Dht.GetAsync("plan"))).Code);
        Assert.Equal([$"{reader.Id} surprise"], changes);
        // A value that only resembles such a record is an ordinary value.
        JObject plain = new() { ["readers"] = new JObject { ["anna"] = true }, ["value"] = "550e8400-e29b-41d4-a716-446655440000" };
        _world.Run(() => writer.Mesh.Dht.PutAsync("poll", plain));
        Assert.Equal(plain.ToString(), _world.Run(() => other.Mesh.Dht.GetAsync("poll"))!.Value.ToString());
        Assert.Equal(
            MeshErrors.BadKey,
            Assert.Throws<MeshException>(() => _world.Run(
                () => writer.Mesh.Dht.PutAsync("born", 1990, new() { Readers = [reader.Id], Space = RecordSpace.Frozen }))).Code);
        PeerId nobody = PeerId.Parse(new string('0', 40));
        Assert.Equal(
            MeshErrors.NotEncrypted,
            Assert.Throws<MeshException>(() => _world.Run(() => writer.Mesh.Dht.PutAsync("plan", 1, new() { Readers = [nobody] }))).Code);
    }

    [Fact]
    public void Message_that_exceeds_a_frame_after_encryption_is_refused_and_the_network_keeps_working()
    {
        (TestPeer anna, TestPeer ben) = Pair();
        string most = new('x', 1_000_000);

        Assert.Equal(MeshErrors.TooLarge, Assert.Throws<MeshException>(() => _world.Run(() => anna.Mesh.SendMessageAsync(most))).Code);
        Assert.Equal(MeshErrors.TooLarge, Assert.Throws<MeshException>(() => _world.Run(() => anna.Mesh.SendDirectMessageAsync(ben.Id, most))).Code);
        Assert.True(_world.Run(() => anna.Mesh.SendDirectMessageAsync(ben.Id, "hello")).Acknowledged);
        Assert.Single(anna.Mesh.GetPeers());
    }

    [Fact]
    public void A_record_under_a_key_that_a_peer_does_not_have_is_an_error_and_not_absent()
    {
        NetworkKey rotated = _key.Rotate(_world.Runtime.Now + (60 * Second), new Random(2));
        TestPeer anna = Member(rotated), late = Member(_key);
        _world.WaitUntil(() => anna.Mesh.GetPeers().Count == 1 && late.Mesh.GetPeers().Count == 1);

        _world.Advance(60 * Second);
        _world.Run(() => anna.Mesh.Dht.PutAsync("plan", "picnic"));
        _world.Advance(5 * Second);

        Assert.Equal(MeshErrors.NotReadable, Assert.Throws<MeshException>(() => _world.Run(() => late.Mesh.Dht.GetAsync("plan"))).Code);
    }

    [Fact]
    public void Member_that_missed_a_rotation_has_a_problem_until_it_gets_the_key()
    {
        NetworkKey rotated = _key.Rotate(_world.Runtime.Now, new Random(2));
        TestPeer backend = Member(rotated, mesh => mesh.Name = "backend"), till = Member(_key, mesh => mesh.Name = "till");
        _world.Advance(30 * Second);

        Assert.Equal(MeshStatus.Problem.OutdatedKey, Assert.Single(till.Mesh.GetProblems()).Code);
        Assert.Empty(backend.Mesh.GetProblems());

        ((PeerPigeonMesh)till.Mesh).View.Networks!.Rekey(rotated);
        _world.Advance(5 * Second);
        Assert.Empty(till.Mesh.GetProblems());
    }

    [Fact]
    public void Members_link_while_some_still_have_the_previous_key_file()
    {
        NetworkKey both = _key.Rotate(_world.Runtime.Now, new Random(2));
        NetworkKey[] files = [_key, both, both.WithoutOld(_world.Runtime.Now)];

        TestPeer[] peers = [.. files.Select(file => Member(file))];
        _world.WaitUntil(() => peers[1].Mesh.GetPeers().Count == 2);
        _world.Advance(Second);

        // The first and the last have no key in common.
        Assert.Equal((1, 1), (peers[0].Mesh.GetPeers().Count, peers[2].Mesh.GetPeers().Count));
    }

    [Fact]
    public void Lone_member_stays_home_unless_fallback_is_allowed_and_then_sends_nothing_in_global()
    {
        TestPeer strict = Member(_key), free = Member(NetworkKey.Create(new Random(3)), mesh => mesh.AllowGlobalFallback = true);
        TestPeer stranger = _world.AddPeer("global");
        List<MeshMessage> overheard = [];
        stranger.Mesh.MessageReceived += (_, message) => overheard.Add(message);

        _world.WaitUntil(() => free.Mesh.IsUsingGlobalFallback && free.Mesh.GetPeers().Count > 0);
        _world.Advance(60 * Second);

        Assert.False(strict.Mesh.GetStatus().AllowGlobalFallback || strict.Mesh.IsUsingGlobalFallback);
        Assert.Equal(
            [MeshErrors.HomeAway, MeshErrors.HomeAway, MeshErrors.HomeAway],
            ((Func<Task>[])
            [
                () => free.Mesh.SendMessageAsync("psst", new(Carry: true)), () => free.Mesh.SendDirectMessageAsync(stranger.Id, "psst"),
                () => free.Mesh.SendBinaryAsync(stranger.Id, new byte[1]),
            ]).Select(call => Assert.Throws<MeshException>(() => _world.Run(call)).Code));
        Assert.Equal(free.Mesh.OriginalNetworkName, _world.Run(() => free.Mesh.Dht.PutAsync("psst", 1)).NetworkName);
        Assert.Empty(overheard);

        // Unless a call asks for it.
        _world.Run(() => free.Mesh.SendMessageAsync("anybody there?", new() { InGlobal = true }));
        _world.Run(() => free.Mesh.Dht.PutAsync("lobby", "family looks for company", new() { InGlobal = true }));
        _world.Advance(5 * Second);
        Assert.Equal(["anybody there?"], overheard.Select(message => (string?)message.Content));
        Assert.Equal("family looks for company", (string?)_world.Run(() => stranger.Mesh.Dht.GetAsync("lobby"))!.Value);
    }

    [Fact]
    public void Subscription_follows_to_another_network_with_the_same_key()
    {
        (TestPeer anna, TestPeer ben) = Pair();
        List<string> changes = [];
        _world.Run(() => ben.Mesh.Dht.SubscribeAsync("plan", change => changes.Add($"{change.Value!.NetworkName} {change.Value.Value}")));

        foreach (TestPeer peer in (TestPeer[])[anna, ben])
        {
            _world.Run(() => peer.Mesh.DisconnectAsync());
            peer.Mesh.SetNetworkName("friends");
            _world.Run(() => peer.Mesh.ConnectAsync());
        }

        _world.WaitUntil(() => anna.Mesh.GetPeers().Count == 1 && ben.Mesh.GetPeers().Count == 1);
        _world.Advance(10 * Second);
        _world.Run(() => anna.Mesh.Dht.PutAsync("plan", "cinema"));
        _world.Advance(5 * Second);

        Assert.Equal(["friends cinema"], changes);
        Assert.True(anna.Mesh.OriginalNetworkName.IsPrivate);
    }

    [Theory]
    [InlineData("family", "a phrase", null, "Passphrases are not accepted, because they can be guessed")]
    [InlineData(null, null, null, "give the private network a name of its own")]
    [InlineData("global", null, null, "give the private network a name of its own")]
    [InlineData("family", null, "3fa1000000000000000000000000000000000000", "omit PeerId")]
    public void Options_that_contradict_the_key_are_refused(string? network, string? key, string? id, string why)
    {
        var options = new MeshOptions { NetworkKey = key ?? _key.ToText(), PeerId = id };
        if (network is not null)
            options.NetworkName = network;

        Assert.Contains(why, Assert.Throws<ValidationException>(options.Validate).Message, StringComparison.Ordinal);
    }

    private static (string, string, string) Of(DhtValue? value) => (value!.Key, (string)value.Value!, value.NetworkName.Value);

    private (TestPeer Anna, TestPeer Ben) Pair()
    {
        TestPeer anna = Member(_key), ben = Member(_key);
        _world.WaitUntil(() => anna.Mesh.GetPeers().Count == 1 && ben.Mesh.GetPeers().Count == 1);
        return (anna, ben);
    }

    private TestPeer Member(NetworkKey key, Action<MeshOptions>? configure = null) => _world.AddPeer(mesh =>
    {
        (mesh.NetworkName, mesh.NetworkKey) = ("family", key.ToText());
        configure?.Invoke(mesh);
    });
}
