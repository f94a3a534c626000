using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>Verifies the examples in docs/internals/protocol.md, which other implementations use as test vectors.</summary>
public sealed class ProtocolPageTests
{
    private static readonly EcdsaSignatureVerifier Verifier = new();

    [Fact]
    public void Documented_hello_parses_and_authenticates_its_sender()
    {
        string json = ProtocolPage.Under("pigeon-hello");

        Assert.True(DirectHello.TryRead(Encoding.UTF8.GetBytes(json), out DirectHello? hello), $"{ProtocolPage.PlaceOf("pigeon-hello")}: refused");
        Assert.Equal(JObject.Parse(json), JObject.Parse(Encoding.UTF8.GetString(hello.Encode())), JToken.EqualityComparer);
        LinkHandshake handshake = new(hello.To, hello.From, hello.Network, RequireProof: true);
        Assert.Null(hello.Check(handshake, hello.Role, hello.Token, hello.Nonce, Verifier, out _));
    }

    [Fact]
    public void Documented_sealed_message_decrypts_with_the_documented_keys()
    {
        Assert.True(DirectHello.TryRead(Encoding.UTF8.GetBytes(ProtocolPage.Under("pigeon-hello")), out DirectHello? caller));
        Assert.True(caller.HasValidShareSignature(Verifier));
        using LinkKeyShare three = ShareOf(3), four = ShareOf(4);
        Assert.Equal(caller.Share, three.Public);
        using var key = EcdsaPeerKey.Create();
        DirectHello listener = (caller with { Role = DirectHello.Listener, From = caller.To, To = caller.From })
            .WithKeyShare(key, four.Public, caller.Share);
        byte[] transcript = [.. caller.KeyShareSignedBytes(callerShare: null), .. listener.KeyShareSignedBytes(caller.Share)];

        Assert.True(four.TryAgree(caller.Share!, transcript, isCaller: false, out LinkCipher? seal));
        string hex = ProtocolPage.Lines.SkipWhile(line => line != "#### Sealed messages").SkipWhile(line => line != "```text").ElementAt(1);
        byte[] message = Convert.FromHexString(hex);
        Assert.True(seal.TryOpen(message, out byte[]? opened, out bool isBinary));
        Assert.Equal(("hello", false), (Encoding.UTF8.GetString(opened), isBinary));
    }

    [Fact]
    public void Documented_encrypted_message_decrypts_with_the_documented_key()
    {
        Assert.True(DataFrameCodec.TryDecode(
            Encoding.UTF8.GetBytes(ProtocolPage.Under("Encrypted message")), ProtocolLimits.Default, out DataFrame? frame, out _));
        GossipFrame gossip = frame.Gossip!;
        Assert.True(SealedContent.TryRead(gossip.Content, out SealedContent? content));
        using ECDiffieHellman five = PairOf(5);
        using MessageCipher cipher = new([EncryptionKey.Import(five.ExportPkcs8PrivateKey(), DateTimeOffset.UnixEpoch)]);

        string info = $"peerpigeon-message/1\n{gossip.From}\n{gossip.To}\n{gossip.Network.Value}";
        Assert.True(cipher.TryOpen(content, info, Encoding.ASCII.GetBytes(gossip.Message!.Value.ToString()), out byte[]? opened));
        Assert.Equal("""{"greet":1}""", Encoding.UTF8.GetString(opened));
    }

    [Fact]
    public void Documented_descriptions_authenticate_their_senders()
    {
        SignalMessage offer = Signal("offer"), answer = Signal("answer");
        Assert.True(SessionDescription.TryRead(offer.Data, out SessionDescription? offered, out _));
        Assert.True(SessionDescription.TryRead(answer.Data, out SessionDescription? answered, out _));
        PeerId offerer = answer.Target!.Value, answerer = offer.Target!.Value;
        ReadOnlyMemory<byte> first = SdpIdentity.Read(offered.Sdp).Fingerprint, second = SdpIdentity.Read(answered.Sdp).Fingerprint;

        LinkHandshake atAnswerer = new(answerer, offerer, offer.Network!.Value, RequireProof: true);
        Assert.Null(LinkProof.Check(offered, atAnswerer, first, localFingerprint: default, offered.Attempt, Verifier, out _));
        LinkHandshake atOfferer = new(offerer, answerer, answer.Network!.Value, RequireProof: true);
        Assert.Null(LinkProof.Check(answered, atOfferer, second, first, offered.Attempt, Verifier, out _));
    }

    [Fact]
    public void Documented_proof_answers_its_challenge()
    {
        Assert.True(ChallengeData.TryRead(Signal("challenge").Data, out ChallengeData? challenge, out _));
        Assert.True(KeyProof.TryRead(Signal("proof").Data, out KeyProof? proof, out _));

        Assert.True(Verifier.TryGetId(proof.Key, out PeerId peer));
        Assert.True(Verifier.Verify(proof.Key, KeyProof.SignedBytes(challenge.Nonce, peer), Base64Url.DecodeFromChars(proof.Signature)));
    }

    private static LinkKeyShare ShareOf(byte number) => new(PairOf(number));

    private static ECDiffieHellman PairOf(byte number)
    {
        byte[] secret = new byte[32];
        secret[^1] = number;
        return ECDiffieHellman.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = secret });
    }

    private static SignalMessage Signal(string heading)
    {
        byte[] json = Encoding.UTF8.GetBytes(ProtocolPage.Under(heading));
        return SignalCodec.TryDecode(json, ProtocolLimits.Default, out SignalMessage? message, out Rejection rejection)
            ? message
            : throw new FormatException($"{ProtocolPage.PlaceOf(heading)}: {rejection}");
    }
}
