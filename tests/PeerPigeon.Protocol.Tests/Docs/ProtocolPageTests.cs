using System.Buffers.Text;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Protocol.Tests.Docs;

/// <summary>Checks the examples of docs/internals/protocol.md against the codecs, because other implementations copy them.</summary>
public sealed class ProtocolPageTests
{
    // Its reader is in PeerPigeon.Transport, and so is its test.
    private const string ReadElsewhere = "pigeon-hello";

    public static TheoryData<string> Headings =>
        [.. ProtocolPage.Examples.Select(example => example.Heading).Where(heading => heading != ReadElsewhere)];

    public static TheoryData<string> SignedFrames =>
        [.. ProtocolPage.Examples.Where(example => JObject.Parse(example.Json).ContainsKey("sig")).Select(example => example.Heading)];

    [Theory, MemberData(nameof(Headings))]
    public void Example_has_exactly_the_fields_that_its_reader_understands(string heading)
    {
        string json = ProtocolPage.Under(heading), fault = "";
        JObject? understood = null;
        try
        {
            understood = ExampleReader.Understand(json);
        }
        catch (FormatException refused)
        {
            fault = refused.Message;
        }

        Assert.True(understood is not null, $"{ProtocolPage.PlaceOf(heading)}: the example is refused: {fault}");
        Assert.True(
            JToken.DeepEquals(JObject.Parse(json), understood),
            $"{ProtocolPage.PlaceOf(heading)}: of the example\n{json}\nits reader understands\n{understood}");
    }

    [Theory, MemberData(nameof(SignedFrames))]
    public void Example_signature_is_valid(string heading)
    {
        (FrameSignature signature, byte[] covered) = Signed(heading);

        using var key = ECDsa.Create();
        key.ImportSubjectPublicKeyInfo(Base64Url.DecodeFromChars(signature.Key), out _);

        Assert.True(
            key.VerifyData(covered, Base64Url.DecodeFromChars(signature.Value), HashAlgorithmName.SHA256),
            $"{ProtocolPage.PlaceOf(heading)}: the signature is not over this frame; sign it anew, the page names the private key");
    }

    private static (FrameSignature Signature, byte[] Covered) Signed(string heading)
    {
        string json = ProtocolPage.Under(heading);
        if (DocumentEntry.TryRead(Golden.Json(json), out DocumentEntry? entry, out _))
            return (entry.Signature!, entry.SignedBytes());
        GossipFrame frame = Golden.Gossip(json);
        byte[]? covered = frame.SignedBytes();
        if (frame.Signature!.Place is { } place)
            Assert.True(place.TryGetSignedBytes(frame, out covered), $"{ProtocolPage.PlaceOf(heading)}: the path leads to no root");
        return (frame.Signature, covered!);
    }

    [Fact]
    public void Every_capability_is_in_the_table() => Assert.All(
        Enumerable.Range(0, Capabilities.Known.Count).Select(index => Capabilities.Known[index]),
        name => Assert.Contains(ProtocolPage.Lines, line => line.StartsWith($"| `{name}`", StringComparison.Ordinal)));

    [Theory]
    [InlineData("""{"type":"pigeon","kind":"ping","nonce":7,"more":1}""")]
    [InlineData("""{"type":"announce","data":{"peerId":"a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1","more":1}}""")]
    [InlineData("""{"kind":"batch","request":0,"messages":[{"kind":"busy","request":7,"after":250,"more":1}]}""")]
    public void Unknown_field_in_an_example_is_detected(string json) =>
        Assert.False(JToken.DeepEquals(JObject.Parse(json), ExampleReader.Understand(json)));
}
