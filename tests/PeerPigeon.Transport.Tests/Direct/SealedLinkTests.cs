using System.Net.WebSockets;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>A direct link between two authenticated peers is encrypted and tamper-proof against on-path attackers.</summary>
public sealed class SealedLinkTests
{
    private const string Nonce = DirectHello.KeyShareNoncePrefix + "0123456789", OpenNonce = "0123456789abcdef";

    [Fact]
    public async Task A_link_between_two_keys_is_sealed_and_carries_text_and_bytes_of_every_size()
    {
        await using var pair = new DirectPair();
        (ILink a, ILink b) = await pair.OpenAsync();
        var inbox = new Inbox();
        b.Start(inbox);
        a.Start(new Inbox());

        Assert.True(a.IsSealed && b.IsSealed);
        byte[] largest = new byte[a.MaxFrameBytes];
        Random.Shared.NextBytes(largest);
        foreach ((byte[] payload, bool isBinary) in ((byte[], bool)[])[("hello"u8.ToArray(), false), ([], true), (largest, true), ([7], true)])
        {
            Assert.Equal(SendOutcome.Sent, a.TrySend(new(payload, isBinary)));
            InboundFrame frame = await inbox.Next();
            Assert.Equal((isBinary, Convert.ToHexString(payload)), (frame.IsBinary, Convert.ToHexString(frame.Payload.Span)));
        }

        Assert.Equal(largest.Length + 6, b.BytesIn);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Link_with_a_keyless_peer_is_unencrypted_and_works(bool isCallerKeyless)
    {
        await using var pair = new DirectPair();
        (ILink a, ILink b) = await pair.OpenAsync(
            pair.OfA with { Key = isCallerKeyless ? null : pair.KeyA, RequireProof = false },
            pair.OfB with { Key = isCallerKeyless ? pair.KeyB : null, RequireProof = false });
        var inbox = new Inbox();
        (isCallerKeyless ? a : b).Start(inbox);

        Assert.False(a.IsSealed || b.IsSealed);
        (isCallerKeyless ? b : a).TrySend(new("hello"u8.ToArray(), IsBinary: false));
        Assert.Equal("hello", Encoding.UTF8.GetString((await inbox.Next()).Payload.Span));
    }

    [Fact]
    public async Task Caller_without_encryption_support_gets_an_unencrypted_link()
    {
        await using var pair = new DirectPair();
        (DirectOffer offer, DirectSide side, _) = await pair.WaitForCallerAsync();
        using ClientWebSocket caller = await DirectPair.CallAsync(offer.Urls[0]);
        await SayAsync(caller, DirectHello.Of(pair.OfA, DirectHello.Caller, offer.Token, OpenNonce));

        DirectHello answer = await HearAsync(caller);
        var inbox = new Inbox();
        ILink link = await side.Link;
        link.Start(inbox);
        await caller.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, true, default).InTime();

        Assert.Null(answer.Share);
        Assert.Equal((true, false), (link.IsProven, link.IsSealed));
        Assert.Equal("hello", Encoding.UTF8.GetString((await inbox.Next()).Payload.Span));
    }

    [Theory]
    [InlineData("changed")]
    [InlineData("repeated")]
    [InlineData("left out")]
    [InlineData("open")]
    [InlineData("short")]
    public async Task Out_of_sequence_or_tampered_message_closes_the_link(string fault)
    {
        await using var pair = new DirectPair();
        (DirectOffer offer, DirectSide side, _) = await pair.WaitForCallerAsync();
        using ClientWebSocket caller = await DirectPair.CallAsync(offer.Urls[0]);
        using var share = new LinkKeyShare();
        DirectHello hello = DirectHello.Of(pair.OfA, DirectHello.Caller, offer.Token, Nonce).WithKeyShare(pair.KeyA, share.Public, callerShare: null);
        await SayAsync(caller, hello);
        DirectHello answer = await HearAsync(caller);
        byte[] transcript = [.. hello.KeyShareSignedBytes(callerShare: null), .. answer.KeyShareSignedBytes(hello.Share)];
        Assert.True(share.TryAgree(answer.Share!, transcript, isCaller: true, out LinkCipher? seal));
        byte[] first = Sealed(seal, "one"), second = Sealed(seal, "two"), third = Sealed(seal, "three");
        ILink link = await side.Link;
        var inbox = new Inbox();
        link.Start(inbox);

        third[5] ^= (byte)(fault == "changed" ? 1 : 0);
        byte[][] sent = fault switch
        {
            "changed" => [first, second, third],
            "repeated" => [first, second, second],
            "left out" => [first, third],
            "short" => [first, second, [1, 2, 3]],
            _ => [first, second, "three"u8.ToArray()],
        };
        foreach (byte[] message in sent)
        {
            bool isOpen = fault == "open" && message == sent[^1];
            await caller.SendAsync(message, isOpen ? WebSocketMessageType.Text : WebSocketMessageType.Binary, true, default).InTime();
        }

        Assert.Contains("modified or dropped in transit", await inbox.Closed.InTime(), StringComparison.Ordinal);
        Assert.Equal(sent.Length - 1, inbox.Count);
    }

    [Theory]
    [InlineData("share taken out")]
    [InlineData("another share")]
    [InlineData("proof taken out")]
    public async Task On_path_attacker_cannot_make_the_listener_answer_without_a_key_share(string fault)
    {
        await using var pair = new DirectPair();
        // The listener also accepts peers without a key.
        (DirectOffer offer, DirectSide side, _) = await pair.WaitForCallerAsync(pair.OfB with { RequireProof = false });
        using ClientWebSocket caller = await DirectPair.CallAsync(offer.Urls[0]);
        using LinkKeyShare ours = new(), stranger = new();
        JObject hello = JObject.Parse(Encoding.UTF8.GetString(
            DirectHello.Of(pair.OfA, DirectHello.Caller, offer.Token, Nonce).WithKeyShare(pair.KeyA, ours.Public, callerShare: null).Encode()));
        hello.Remove("share");
        if (fault == "another share")
            hello["share"] = stranger.Public;
        if (fault == "proof taken out")
        {
            hello.Remove("key");
            hello.Remove("signature");
        }

        await caller.SendAsync(Encoding.UTF8.GetBytes(hello.ToString()), WebSocketMessageType.Text, true, default).InTime();

        await Guard.Until(() => pair.TransportB.Counters.Refused(DirectRefusal.WrongProof) == 1);
        Assert.False(side.IsOver);
    }

    [Fact]
    public void Listener_hello_is_invalid_without_its_share_or_with_another_callers_share()
    {
        using EcdsaPeerKey a = EcdsaPeerKey.Create(), b = EcdsaPeerKey.Create();
        using LinkKeyShare ours = new(), theirs = new(), stranger = new();
        LinkHandshake ofA = new(a.Id, b.Id, DirectPair.Garden, a, RequireProof: true), ofB = new(b.Id, a.Id, DirectPair.Garden, b);
        DirectHello hello = DirectHello.Of(ofB, DirectHello.Listener, "token", Nonce).WithKeyShare(b, theirs.Public, ours.Public);
        JObject stripped = JObject.Parse(Encoding.UTF8.GetString(hello.Encode()));
        stripped.Remove("share");
        Assert.True(DirectHello.TryRead(Encoding.UTF8.GetBytes(stripped.ToString()), out DirectHello? bare));

        Assert.Null(Check(hello, ours));
        Assert.Equal(DirectRefusal.WrongProof, Check(hello, stranger));
        Assert.Equal(DirectRefusal.WrongProof, Check(bare, ours));

        DirectRefusal? Check(DirectHello said, LinkKeyShare callers) =>
            said.Check(ofA, DirectHello.Listener, "token", Nonce, new EcdsaSignatureVerifier(), out _, callers.Public);
    }

    [Theory]
    [InlineData("")]
    [InlineData("not base64url!")]
    [InlineData("BAAA")]
    public void Key_agreement_fails_for_a_share_that_is_not_on_the_curve(string theirs)
    {
        using var share = new LinkKeyShare();
        string offCurve = System.Buffers.Text.Base64Url.EncodeToString([4, .. new byte[63], 1]);

        Assert.False(share.TryAgree(theirs, [], isCaller: true, out _));
        Assert.False(share.TryAgree(offCurve, [], isCaller: true, out _));
    }

    [Fact]
    public void Keys_change_together_after_a_bounded_number_of_messages()
    {
        using LinkKeyShare caller = new(), listener = new();
        Assert.True(caller.TryAgree(listener.Public, "words"u8, isCaller: true, out LinkCipher? one));
        Assert.True(listener.TryAgree(caller.Public, "words"u8, isCaller: false, out LinkCipher? other));
        Assert.True(listener.TryAgree(caller.Public, "other words"u8, isCaller: false, out LinkCipher? stranger));
        byte[] first = Sealed(one, "message");
        Assert.False(stranger.TryOpen(first, out _, out _));

        byte[] message = first;
        for (var i = 0; i <= TrafficKey.MessagesPerKey; i++)
        {
            if (!other.TryOpen(message, out byte[]? opened, out bool isBinary) || isBinary || opened.Length != 7)
                Assert.Fail($"message {i} does not open");
            message = Sealed(one, "message");
        }

        Assert.NotEqual(first, message);
    }

    private static byte[] Sealed(LinkCipher seal, string text)
    {
        byte[] into = new byte[text.Length + LinkCipher.Overhead];
        seal.Seal(new(Encoding.UTF8.GetBytes(text), IsBinary: false), into);
        return into;
    }

    private static Task SayAsync(ClientWebSocket socket, DirectHello hello) =>
        socket.SendAsync(hello.Encode(), WebSocketMessageType.Text, true, default).InTime();

    private static async Task<DirectHello> HearAsync(ClientWebSocket socket)
    {
        byte[] buffer = new byte[DirectHello.MaxBytes];
        WebSocketReceiveResult result = await socket.ReceiveAsync(buffer, default).InTime();
        Assert.True(DirectHello.TryRead(buffer.AsMemory(0, result.Count), out DirectHello? hello));
        return hello;
    }
}
