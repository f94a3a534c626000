using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation.Tests;

/// <summary>Attempts to read and to forge that docs/security.md rules out. Each has a control, in which the same attempt succeeds.</summary>
[Trait("Tier", "Commit")]
public sealed class ThreatModelTests : IDisposable
{
    private static readonly TimeSpan Deliver = TimeSpan.FromSeconds(5);
    private static readonly string Family = ScenarioContext.Name("family");

    private readonly SimulationTrace _trace = new();
    private readonly SimulatedWorld _world;
    private readonly Recorder _wire = new();
    private readonly NetworkKey _key = NetworkKey.Create(new Random(1));

    public ThreatModelTests()
    {
        _world = new(Seeds.Of(1), _trace);
        _world.Observers.Add(_wire);
    }

    public void Dispose()
    {
        _world.Dispose();
        _trace.Dispose();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Hub_links_and_disks_reveal_names_and_content_only_in_an_open_network(bool isPrivate, bool isLegacyHub)
    {
        SimulatedPeer[] members = Join(3, isPrivate, isLegacyHub ? _world.AddLegacyHub("legacy") : null);

        Run(() => members[0].Mesh.SendMessageAsync("secret-broadcast"));
        Run(() => members[0].Mesh.PutAsync("secret-record", new JValue("secret-value")));
        Run(() => members[0].Mesh.Storage.StoreAsync("secret-document", new JValue("secret-text"), new() { Space = DocumentSpace.Shared }));

        Assert.Equal(2, _wire.Messages.Count(message => (string?)message.Content == "secret-broadcast"));
        string disk = Assert.Single(members[1].Disk.Entries).Entry!.Entry.Encode().ToString();
        Assert.Equal(!isPrivate, Reveals(_wire.ToHub, Family));
        Assert.All(
            [Family, "secret-broadcast", "secret-record", "secret-value", "secret-document", "secret-text"],
            text => Assert.Equal(!isPrivate, Reveals(_wire.Frames.Select(frame => frame.Text), text)));
        Assert.All([Family, "secret-document", "secret-text"], text => Assert.Equal(!isPrivate, Reveals([disk], text)));
    }

    [Theory]
    [InlineData(false, "none")]
    [InlineData(false, "own")]
    [InlineData(false, "copied")]
    [InlineData(true, "none")]
    [InlineData(true, "own")]
    [InlineData(true, "copied")]
    public void Member_cannot_write_in_the_name_of_another_member(bool isPrivate, string signature)
    {
        SimulatedPeer[] members = Join(3, isPrivate);
        SimulatedPeer forger = members[0], victim = members[1], signer = signature == "own" ? forger : victim;
        Run(() => signer.Mesh.SendMessageAsync("genuine"));
        string genuineId = _wire.Messages[0].MessageId;
        JToken sig = JObject.Parse(_wire.Frames.First(frame => frame.Sender == signer && Reveals([frame.Text], genuineId)).Text)["sig"]!;
        _wire.Messages.Clear();

        Inject(forger, PeerId.Parse(new string('7', 40)), "from a peer without a key", sig: null);
        Inject(forger, victim.Id, "forged", signature == "none" ? null : sig);

        Assert.NotEmpty(_wire.Messages);
        Assert.All(_wire.Messages, message => Assert.Equal(("from a peer without a key", false), ((string?)message.Content, message.Verified)));
    }

    [Fact]
    public void Member_that_forwards_a_direct_message_cannot_read_it()
    {
        SimulatedPeer[] members = Join(8, isPrivate: false);
        SimulatedPeer sender = members[0], addressee = members.First(peer => peer != sender && sender.Links.All(link => link.RemotePeer != peer));

        Run(() => sender.Mesh.SendDirectMessageAsync(addressee.Id, new JValue("secret-whisper")));
        Run(() => sender.Mesh.SendMessageAsync("public-broadcast"));

        MeshMessage received = Assert.Single(_wire.Messages, message => message.Direct);
        Assert.Equal(("secret-whisper", true), ((string?)received.Content, received.Encrypted));
        string[] forwarded = [.. _wire.Frames.Where(frame => frame.Sender != sender && frame.Sender != addressee).Select(frame => frame.Text)];
        Assert.True(Reveals(forwarded, received.MessageId));
        Assert.True(Reveals(forwarded, "public-broadcast"));
        Assert.False(Reveals(forwarded, "secret-whisper"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Outsider_learns_the_name_of_a_network_only_if_it_is_listed_and_receives_nothing_from_it(bool isUnlisted)
    {
        SimulatedPeer[] members = [.. Enumerable.Range(0, 2).Select(_ => _world.Add(new() { NetworkName = Family, Unlisted = isUnlisted }, Deliver))];
        SimulatedPeer stranger = _world.Add(new() { NetworkName = "global" }, TimeSpan.Zero);
        _world.Advance(ScenarioContext.RecoveryTime);

        Run(() => members[0].Mesh.SendMessageAsync("at home"));

        Assert.Equal(!isUnlisted, _world.Runtime.Run(() => stranger.Mesh.ListNetworksAsync(), Deliver).Any(network => network.Name.Value == Family));
        Assert.Equal((1, 0), (members[1].Received(_wire.Messages[0].MessageId), stranger.Received(_wire.Messages[0].MessageId)));
        Assert.Empty(stranger.Links);
    }

    [Theory]
    [InlineData(null, "on", true)]
    [InlineData("a-secret-of-the-family", "on", false)]
    [InlineData(null, "off", false)]
    public void Guessing_the_name_identifies_a_peer_in_fallback_only_with_sightings_and_without_a_secret(
        string? secret, string sightings, bool isIdentified)
    {
        using SimulationTrace trace = new();
        using SimulatedWorld world = new(Seeds.Of(1), trace, config: HoconConfig.Parse($"peerpigeon.fallback.sightings = {sightings}"));
        world.Observers.Add(_wire);
        SimulatedHub hub = world.AddLegacyHub("legacy");
        world.AddLegacyPeer(NetworkName.Global, TimeSpan.Zero, hub);
        SimulatedPeer away = world.Add(
            new MeshOptions { NetworkName = Family, AllowGlobalFallback = true }.SetSecrets(key: null, secret), TimeSpan.Zero, hub);

        world.Advance(2 * ScenarioContext.RecoveryTime);

        Assert.True(away.Mesh.IsUsingGlobalFallback);
        NetworkName guess = NetworkName.Parse(Family);
        Sighting[] announced = [.. _wire.ToHub.Select(SightingIn).OfType<Sighting>()];
        Assert.Equal(isIdentified, announced.Any(sighting => sighting.IsOf(guess, secret: null, away.Id)));
        Assert.Equal(sightings == "on", announced.Any(sighting => sighting.IsOf(guess, secret, away.Id)));
        Assert.False(Reveals(_wire.ToHub, "a-secret-of-the-family"));
    }

    private static Sighting? SightingIn(string signal) =>
        JObject.Parse(signal).SelectToken("data.sighting") is { } json && Sighting.TryRead(RawJson.From(json), out Sighting? found, out _)
            ? found
            : null;

    private static bool Reveals(IEnumerable<string> seen, string text) => seen.Any(line => line.Contains(text, StringComparison.Ordinal));

    private SimulatedPeer[] Join(int count, bool isPrivate, SimulatedHub? hub = null)
    {
        SimulatedPeer[] members =
        [
            .. Enumerable.Range(0, count).Select(i => _world.Add(
                new MeshOptions { NetworkName = Family, AllowGlobalFallback = false }.SetSecrets(isPrivate ? _key.ToText() : null),
                TimeSpan.FromSeconds(i),
                hub)),
        ];
        _world.Advance(2 * ScenarioContext.RecoveryTime);
        return members;
    }

    private void Run(Func<Task> call)
    {
        _world.Runtime.Run(call, ScenarioContext.RecoveryTime);
        _world.Advance(Deliver);
    }

    // The forger is a member, so in a private network it encrypts the content exactly as the named sender would.
    private void Inject(SimulatedPeer forger, PeerId from, string text, JToken? sig)
    {
        byte[] random = new byte[16];
        _world.Random.NextBytes(random);
        FrameId id = FrameId.FromBytes(random);
        RawJson content = RawJson.FromString(text);
        if (forger.Home.IsPrivate)
        {
            using NetworkCipher cipher = new(_key, forger.Home, _world.Random, TimeProvider.System);
            content = cipher.Seal(content, $"message\n{from}\n\n{id}");
        }

        var frame = (JObject)GossipFrame.Create(id, Subtypes.Chat, content, from, to: null, forger.Home, _world.Now.ToUnixTimeMilliseconds())
            .ToJson().ToToken();
        if (sig is not null)
            frame["sig"] = sig;
        foreach (TappedLink link in forger.Links.ToArray())
            Assert.Equal(SendOutcome.Sent, link.TrySend(new(RawJson.From(frame).Utf8, IsBinary: false)));
        _world.Advance(Deliver);
    }

    private sealed class Recorder : WorldObserver
    {
        public List<(Participant Sender, string Text)> Frames { get; } = [];

        public List<string> ToHub { get; } = [];

        public List<MeshMessage> Messages { get; } = [];

        public override void LinkSent(in ObservedFrame observed) => Frames.Add((observed.Sender, Encoding.UTF8.GetString(observed.Payload.Span)));

        public override void HubMessage(in ObservedSignal observed)
        {
            if (observed.IsUpward)
                ToHub.Add(Encoding.UTF8.GetString(observed.Payload.Span));
        }

        public override void MessageReceived(SimulatedPeer peer, MeshMessage message) => Messages.Add(message);
    }
}
