using System.Buffers.Text;

namespace PeerPigeon.Protocol.Tests;

public class SignatureTreeTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(8)]
    [InlineData(129)]
    [InlineData(SignatureTree.MostFrames)]
    public void Proof_of_every_frame_yields_the_signed_root(int count)
    {
        GossipFrame[] frames = Frames(count);
        var tree = new SignatureTree(frames);

        for (var i = 0; i < count; i++)
            Assert.Equal(tree.SignedBytes(), Covered(tree.PlaceOf(i), frames[i]));
    }

    [Fact]
    public void Changed_or_misplaced_frame_yields_a_different_root()
    {
        GossipFrame[] frames = Frames(5);
        var tree = new SignatureTree(frames);
        TreePlace place = tree.PlaceOf(3);
        string path = place.Path, shorter = Text(Bytes(path)[..^16]), rotated = Text([.. Bytes(path)[16..], .. Bytes(path)[..16]]);

        foreach ((string Member, string Json) changed in ((string, string)[])
            [("id", "\"a68da611f3652742af5dd3318b25caab\""), ("content", "\"4\""), ("from", $"\"{Golden.B}\""), ("to", $"\"{Golden.C}\""),
             ("timestamp", "1795346091195"), ("networkName", "\"work\""), ("subtype", "\"encrypted\"")])
        {
            Assert.NotEqual(tree.SignedBytes(), Covered(place, Golden.Gossip(Golden.GossipText(("content", "\"3\""), changed))));
        }

        TreePlace[] wrongs = [place with { Leaf = 2 }, place with { Path = shorter }, place with { Path = rotated }, tree.PlaceOf(4)];
        foreach (TreePlace wrong in wrongs)
            Assert.NotEqual(tree.SignedBytes(), Covered(wrong, frames[3]));
    }

    [Theory]
    [InlineData(0, "")]
    [InlineData(0, "AAAA")]
    [InlineData(0, "AAAAAAAAAAAAAAAAAAAAA=")]
    [InlineData(-1, "AAAAAAAAAAAAAAAAAAAAAA")]
    [InlineData(2, "AAAAAAAAAAAAAAAAAAAAAA")]
    [InlineData(int.MaxValue, "AAAAAAAAAAAAAAAAAAAAAA")]
    public void Malformed_proof_is_rejected(int leaf, string path) =>
        Assert.False(new TreePlace(leaf, path).TryGetSignedBytes(Frames(1)[0], out _));

    [Fact]
    public void Overlong_proof_is_rejected() =>
        Assert.False(new TreePlace(0, Text(new byte[17 * 16])).TryGetSignedBytes(Frames(1)[0], out _));

    [Fact]
    public void Shared_signature_is_the_last_field_and_survives_forwarding()
    {
        GossipFrame[] frames = Frames(2);
        var frame = GossipFrame.Create(
            frames[0].Id, frames[0].Subtype, frames[0].Content, frames[0].From, to: null, frames[0].Network, frames[0].Timestamp);
        FrameSignature signature = new("S0VZ", "U0lH") { Place = new(1, "AAAAAAAAAAAAAAAAAAAAAA") };

        GossipFrame signed = frame.With(signature);

        Assert.EndsWith(
            """],"sig":{"key":"S0VZ","tree":"U0lH","leaf":1,"path":"AAAAAAAAAAAAAAAAAAAAAA"}}""",
            Golden.Text(signed.Utf8.Span), StringComparison.Ordinal);
        Assert.Equal(signature, signed.Signature);
        GossipFrame relayed = Golden.Gossip(Golden.Text(signed.EncodeForward(Golden.PeerB)));
        Assert.Equal(signature, relayed.Signature);
        Assert.Equal(frame.SignedBytes(), relayed.SignedBytes());
    }

    [Fact]
    public void A_frame_is_the_same_whether_it_is_signed_when_made_or_afterwards()
    {
        FrameSignature signature = new("S0VZ", "U0lH");
        GossipFrame Make(FrameSignature? with) => GossipFrame.Create(
            FrameId.FromText("f"), "dm", Golden.Json("[1]"), Golden.PeerA, Golden.PeerB, NetworkName.Global, 7, with, FrameId.FromText("m"));

        GossipFrame signed = Make(null).With(signature);

        Assert.Equal(Golden.Text(Make(signature).Utf8.Span), Golden.Text(signed.Utf8.Span));
        Assert.Equal(signature, signed.Signature);
        Assert.Throws<InvalidOperationException>(() => signed.With(signature));
    }

    // A build without shared signatures does the same: it looks for "value", and treats the frame as unsigned instead of forged.
    [Fact]
    public void A_record_with_a_shared_signature_is_unsigned()
    {
        DhtRecord record = DhtRecord.Create(DhtKey.Plain(NetworkName.Global, "k"), Golden.Json("1"), Golden.PeerA, 7)
            .With(new FrameSignature("S0VZ", "U0lH") { Place = new(1, "AAAAAAAAAAAAAAAAAAAAAA") });

        Assert.True(DhtRecord.TryRead(record.Encode(), out DhtRecord? read, out _));
        Assert.Null(read.Signature);
    }

    private static GossipFrame[] Frames(int count) =>
        [.. Enumerable.Range(0, count).Select(i => Golden.Gossip(Golden.GossipText(("content", $"\"{i}\""))))];

    private static byte[]? Covered(TreePlace place, GossipFrame frame) => place.TryGetSignedBytes(frame, out byte[]? covered) ? covered : null;

    private static byte[] Bytes(string base64Url) => Base64Url.DecodeFromChars(base64Url);

    private static string Text(byte[] bytes) => Base64Url.EncodeToString(bytes);
}
