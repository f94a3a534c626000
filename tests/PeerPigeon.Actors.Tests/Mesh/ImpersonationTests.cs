using System.Buffers.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>A neighbour without a key tries to impersonate Ben, who has one, or to have its messages marked as encrypted or direct.</summary>
public sealed class ImpersonationTests : IDisposable
{
    private const string EmptySignature = ""","sig":{}""";

    private readonly EcdsaPeerKey _ben = KeyBelowOurs();
    private readonly List<MeshBench> _benches = [];

    private PeerId BenInUpperCase => Upper(_ben.Id);

    public void Dispose()
    {
        _benches.ForEach(bench => bench.Dispose());
        _ben.Dispose();
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "")]
    [InlineData(false, EmptySignature)]
    [InlineData(true, EmptySignature)]
    [InlineData(false, ""","sig":null""")]
    [InlineData(false, ""","sig":{"key":7,"value":[]}""")]
    public void Unsigned_frame_is_dropped_and_does_not_block_the_signed_original(bool inUpperCase, string signature)
    {
        MeshBench bench = Start();
        FakeLink ben = bench.LinkWith(_ben.Id, isSealed: true), stranger = bench.LinkWith(Peer(1));
        string id = FrameId.FromText("one").ToString();

        bench.Deliver(stranger, Frames.Json(inUpperCase ? BenInUpperCase : _ben.Id, "\"false\"", id: id, more: signature));
        bench.Deliver(ben, Frames.Signed(_ben, Subtypes.Chat, RawJson.FromString("true"), to: null, "one"));

        Assert.Equal("true", (string?)Assert.Single(bench.Received).Content);
        Assert.Equal(1, bench.Actors.Drops(DropReason.SignatureMissing));
    }

    // A signature over such content may have been broken by a legacy peer, so it does not count as forged.
    [Theory, InlineData(""), InlineData("scoring { checks-per-second = 1, checks-in-total = 1 }")]
    public void Invalid_signature_over_non_canonicalizable_content_is_dropped_even_without_verification_budget(string settings)
    {
        MeshBench bench = Start(settings);
        bench.LinkWith(_ben.Id, isSealed: true);
        FakeLink stranger = bench.LinkWith(Peer(1));
        string signature = $$""","sig":{"key":"{{_ben.PublicKey}}","value":"{{new string('A', 86)}}"}""";

        for (var i = 0; i < 20; i++)
            bench.Deliver(stranger, Frames.Json(_ben.Id, "\"half a pair \\ud800\"", id: $"frame {i}", more: signature));

        Assert.Empty(bench.Received);
        Assert.Equal(20, bench.Actors.Drops(DropReason.SignatureMissing));
    }

    [Fact]
    public void Frame_with_the_local_id_as_origin_is_not_forwarded_in_any_letter_case()
    {
        MeshBench bench = Start();
        FakeLink ben = bench.LinkWith(_ben.Id, isSealed: true), stranger = bench.LinkWith(Peer(1));

        bench.Deliver(stranger, Frames.Json(Upper(bench.Actors.Self), "\"not ours\"", "dm", path: "", more: Frames.To(_ben.Id) + EmptySignature));

        Assert.DoesNotContain(ben.Texts, text => text.Contains("not ours", StringComparison.Ordinal));
        Assert.Equal(1, bench.Actors.Drops(DropReason.PathLoop));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_sealed_link_does_not_vouch_for_what_an_older_neighbour_forwards_in_its_own_name(bool isWellFormed)
    {
        MeshBench bench = Start();
        FakeLink ben = bench.LinkWith(_ben.Id, isSealed: true);
        string signature = isWellFormed ? $$""","sig":{"key":"{{_ben.PublicKey}}","value":"{{new string('A', 86)}}"}""" : EmptySignature;

        bench.Deliver(ben, Frames.Json(BenInUpperCase, subtype: "dm", more: Frames.To(bench.Actors.Self) + signature));

        Assert.Empty(bench.Received);
    }

    [Fact]
    public void Key_maps_to_one_id_in_any_letter_case()
    {
        MeshBench bench = Start();

        bench.Deliver(bench.LinkWith(Peer(1)), Frames.Signed(_ben, Subtypes.Chat, RawJson.FromString("hello"), to: null, "one", BenInUpperCase));

        Assert.Equal((_ben.Id, true), bench.Received.Select(message => (message.From, message.Verified)).Single());
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Link_requires_a_known_key_and_a_peer_without_it_gets_the_reason(bool inUpperCase)
    {
        MeshBench bench = Start();
        bench.LinkWith(_ben.Id, isSealed: true).Break("gone");
        bench.Actors.Time.RunUntilIdle();
        PeerId id = inUpperCase ? BenInUpperCase : _ben.Id;
        int attempts = bench.Actors.Links.Attempts.Count;

        bench.OfferBy(id);

        Assert.Equal("key_missing", (string?)bench.SentToHub("answer").Last()["data"]!["reason"]);
        bench.Discover(id);
        bench.Actors.Time.Advance(TimeSpan.FromSeconds(30));
        Assert.NotEmpty(bench.Actors.Links.Attempts.Skip(attempts));
        Assert.All(bench.Actors.Links.Attempts.Skip(attempts), attempt => Assert.True(attempt.Handshake.RequireProof));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_link_without_a_proof_is_closed_when_the_key_behind_its_id_becomes_known(bool inUpperCase)
    {
        MeshBench bench = Start();
        FakeLink impostor = bench.LinkWith(inUpperCase ? BenInUpperCase : _ben.Id), other = bench.LinkWith(Peer(1));
        Assert.All(bench.Mesh.GetPeers(), peer => Assert.False(peer.IsProven));
        RawJson alive = FakeTransport.Json("""{"kind":"alive","incarnation":946684800000,"sequence":1,"lease":60000,"capabilities":["signatures/1"]}""");

        bench.Deliver(other, Frames.Signed(_ben, Subtypes.Member, alive, to: null, "alive"));
        bench.Actors.Time.Advance(TimeSpan.FromSeconds(3));

        Assert.NotNull(impostor.Closed);
        Assert.Null(other.Closed);
    }

    [Fact]
    public void A_message_to_an_id_in_upper_case_is_encrypted_like_any_other()
    {
        MeshBench bench = Start();
        FakeLink ben = bench.LinkWith(_ben.Id, isSealed: true);
        using MessageCipher cipher = new([]);
        JObject alive = new()
        {
            ["kind"] = "alive", ["incarnation"] = 946684800000, ["sequence"] = 1, ["lease"] = 60000,
            ["capabilities"] = new JArray("hpke/1"), ["encryptionKey"] = cipher.KeyAt(bench.Actors.Time.Now).PublicKey,
        };
        bench.Deliver(ben, Frames.Signed(_ben, Subtypes.Member, RawJson.From(alive), to: null, "alive"));

        bench.Fails(() => bench.Mesh.SendDirectMessageAsync(BenInUpperCase, "for your eyes"));

        string[] sent = [.. ben.Texts.Where(text => text.Contains("\"dm\"", StringComparison.Ordinal))];
        Assert.NotEmpty(sent);
        Assert.All(sent, text => Assert.Equal(_ben.Id, Frames.Read(text).To));
        Assert.DoesNotContain(sent, text => text.Contains("for your eyes", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("dm", """{"disk":"sda","encrypted":true}""", true)]
    [InlineData("encrypted", """{"encrypted":true,"broadcast":true,"data":"in clear"}""", false)]
    [InlineData("chat", "\"for all, though it names us\"", false)]
    public void Encrypted_and_direct_flags_are_not_taken_from_the_sender(string subtype, string content, bool isDirect)
    {
        MeshBench bench = Start();

        bench.Deliver(bench.LinkWith(Peer(1)), Frames.Json(Peer(1), content, subtype, more: Frames.To(bench.Actors.Self)));

        Assert.Equal((false, isDirect), bench.Received.Select(message => (message.Encrypted, message.Direct)).Single());
    }

    [Theory]
    [InlineData("9007199254740993", "9007199254740992")]
    [InlineData("9007199254740993", "9007199254740992.5")]
    [InlineData("\"salt\"", "\"other\"")]
    public void Forwarder_cannot_change_digits_beyond_double_precision(string original, string changed)
    {
        MeshBench bench = Start();
        bench.LinkWith(_ben.Id, isSealed: true);
        FakeLink relay = bench.LinkWith(Peer(1));
        RawJson content = RawJson.From(9007199254740993);
        FrameId salt = FrameId.FromText("salt"), id = NumberCommitment.IdOf(content, salt);
        GossipFrame frame = GossipFrame.CreateSalted(
            id, salt, Subtypes.DirectMessage, content, _ben.Id, bench.Actors.Self, Team, 946684800000, null, null, null);
        string signed = frame.With(new(_ben.PublicKey, Base64Url.EncodeToString(_ben.Sign(frame.SignedBytes())))).ToJson().ToString();

        bench.Deliver(relay, signed.Replace(original, changed, StringComparison.Ordinal));
        Assert.Empty(bench.Received);
        bench.Deliver(relay, signed);

        Assert.Equal((9007199254740993, true), bench.Received.Select(message => ((long)message.Content, message.Verified)).Single());
    }

    private static PeerId Upper(PeerId id) => PeerId.Parse(id.ToString().ToUpperInvariant());

    internal static EcdsaPeerKey KeyBelowOurs()
    {
        EcdsaPeerKey key;
        while ((key = EcdsaPeerKey.Create()).Id >= Peer(0xf0))
            key.Dispose();
        return key;
    }

    private MeshBench Start(string settings = "")
    {
        _benches.Add(new(settings));
        _benches[^1].Connect();
        return _benches[^1];
    }
}
