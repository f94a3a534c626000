using System.Net.WebSockets;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>Invalid direct handshakes. Each is refused and counted by reason, and the legitimate peer still gets its link.</summary>
[Trait("Tier", "Commit")]
public sealed class DirectHandshakeTests
{
    // These links are never started, so nothing answers their close frames and disposal waits for the whole timeout.
    private static readonly DirectLinkOptions QuickClose = DirectPair.Options with { CloseTimeout = TimeSpan.FromMilliseconds(100) };

    [Theory]
    [InlineData("wrong token", DirectRefusal.WrongToken)]
    [InlineData("wrong from", DirectRefusal.WrongPeer)]
    [InlineData("wrong to", DirectRefusal.WrongPeer)]
    [InlineData("wrong network", DirectRefusal.WrongNetwork)]
    [InlineData("wrong role", DirectRefusal.MalformedHello)]
    [InlineData("short nonce", DirectRefusal.MalformedHello)]
    [InlineData("no proof", DirectRefusal.MissingProof)]
    [InlineData("another's key", DirectRefusal.WrongProof)]
    [InlineData("signature for another network", DirectRefusal.WrongProof)]
    [InlineData("garbage", DirectRefusal.MalformedHello)]
    [InlineData("null", DirectRefusal.MalformedHello)]
    [InlineData("deep", DirectRefusal.MalformedHello)]
    [InlineData("binary", DirectRefusal.BinaryHello)]
    [InlineData("oversize", DirectRefusal.HelloTooLarge)]
    [InlineData("silence", DirectRefusal.HelloTimeout)]
    [InlineData("hang up", DirectRefusal.HungUp)]
    internal async Task Invalid_hello_is_refused_with_its_reason_and_the_legitimate_caller_still_links(string fault, DirectRefusal reason)
    {
        ManualTime time = new();
        await using var pair = new DirectPair(QuickClose, timeOfB: time);
        (DirectOffer offer, DirectSide side, _) = await pair.WaitForCallerAsync();
        int timers = time.Pending;
        using (ClientWebSocket socket = await DirectPair.CallAsync(offer.Urls[0]))
        {
            if (fault == "hang up")
                socket.Abort();
            else if (fault == "silence")
            {
                await Guard.Until(() => time.Pending > timers);
                time.Advance(pair.TransportB.Options.HelloTimeout);
            }
            else
                await socket.SendAsync(
                    Hello(pair, offer, fault), fault == "binary" ? WebSocketMessageType.Binary : WebSocketMessageType.Text, true, default).InTime();
            await Guard.Until(() => pair.TransportB.Counters.Refused(reason) == 1);
        }

        Assert.False(side.IsOver);
        DirectSide caller = new();
        pair.TransportA.Answer(pair.OfA, offer.ToJson(), caller);
        Assert.True((await caller.Link).IsProven && (await side.Link).IsProven);
        await Guard.Until(() => pair.TransportB.Counters.HalfOpen == 0);
    }

    [Fact]
    public async Task Token_is_single_use_and_a_withdrawn_handshake_is_unknown()
    {
        await using var pair = new DirectPair(QuickClose);
        (DirectOffer offer, DirectSide side, _) = await pair.WaitForCallerAsync();
        using ClientWebSocket first = await DirectPair.CallAsync(offer.Urls[0]), second = await DirectPair.CallAsync(offer.Urls[0]);
        byte[] hello = Hello(pair, offer, "none");
        await first.SendAsync(hello, WebSocketMessageType.Text, true, default).InTime();
        await side.Link;
        await second.SendAsync(hello, WebSocketMessageType.Text, true, default).InTime();
        await Guard.Until(() => pair.TransportB.Counters.Refused(DirectRefusal.UsedToken) == 1);
        await Assert.ThrowsAsync<WebSocketException>(() => DirectPair.CallAsync(offer.Urls[0]));
        Assert.Equal(1, pair.TransportB.Counters.Refused(DirectRefusal.UnknownHandshake));
    }

    [Fact]
    public async Task A_token_expires_with_its_attempt()
    {
        ManualTime time = new();
        await using var pair = new DirectPair(QuickClose, timeOfB: time);
        (DirectOffer offer, DirectSide side, _) = await pair.WaitForCallerAsync();
        time.Advance(pair.TransportB.Options.HandshakeTimeout);
        await Assert.ThrowsAsync<IOException>(() => side.Link);
        await Guard.Until(() => pair.TransportB.Counters.AttemptsFailed == 1);
        await Assert.ThrowsAsync<WebSocketException>(() => DirectPair.CallAsync(offer.Urls[0]));
    }

    [Fact]
    public async Task Half_open_limit_of_one_handshake_does_not_affect_others()
    {
        await using var pair = new DirectPair(QuickClose);
        (DirectOffer offer, _, _) = await pair.WaitForCallerAsync();
        using ClientWebSocket one = await DirectPair.CallAsync(offer.Urls[0]), two = await DirectPair.CallAsync(offer.Urls[0]);
        using ClientWebSocket three = await DirectPair.CallAsync(offer.Urls[0]), four = await DirectPair.CallAsync(offer.Urls[0]);
        await Assert.ThrowsAsync<WebSocketException>(() => DirectPair.CallAsync(offer.Urls[0]));
        Assert.Equal(1, pair.TransportB.Counters.Refused(DirectRefusal.TooManyHalfOpen));
        Assert.Equal(4, pair.TransportB.Counters.HalfOpen);
        (ILink a, _) = await pair.OpenAsync();
        Assert.True(a.IsProven);
    }

    [Fact]
    public async Task Caller_refuses_a_listener_with_the_wrong_identity()
    {
        await using var pair = new DirectPair(QuickClose);
        using var forger = EcdsaPeerKey.Create();
        (DirectSide a, _) = await pair.ShakeAsync(ofB: pair.OfB with { Key = forger });
        IOException failure = await Assert.ThrowsAsync<IOException>(() => a.Link);
        Assert.Contains(nameof(DirectRefusal.MissingProof), failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, pair.TransportA.Counters.Refused(DirectRefusal.MissingProof));
    }

    [Fact]
    public async Task Offer_answered_for_another_network_opens_no_link()
    {
        ManualTime time = new();
        await using var pair = new DirectPair(timeOfA: time);
        (DirectSide a, DirectSide b) = await pair.ShakeAsync(ofA: pair.OfA with { Network = NetworkName.Parse("orchard") });
        await Assert.ThrowsAsync<IOException>(() => b.Link);
        time.Advance(pair.TransportA.Options.HandshakeTimeout);      // A waits for a valid caller until then
        await Assert.ThrowsAsync<IOException>(() => a.Link);
        Assert.True(pair.TransportB.Counters.Refused(DirectRefusal.WrongNetwork) >= 1);
    }

    [Fact]
    public async Task Malformed_offer_fails_and_a_forbidden_url_is_not_dialed()
    {
        await using var pair = new DirectPair(ofA: new() { MayCall = _ => false, Listen = null });
        var malformed = new DirectSide();
        pair.TransportA.Answer(pair.OfA, RawJson.FromString("direct-offer"), malformed);
        await Assert.ThrowsAsync<IOException>(() => malformed.Link);
        (DirectSide a, _) = await pair.ShakeAsync();
        await Assert.ThrowsAsync<IOException>(() => a.Link);
        Assert.Equal((1L, 0L), (pair.TransportA.Counters.CallsForbidden, pair.TransportA.Counters.CallsMade));
    }

    [Fact]
    public async Task Attempt_abandoned_while_connecting_raises_no_events_and_leaks_nothing()
    {
        await using var pair = new DirectPair(QuickClose);
        (DirectOffer offer, DirectSide side, ILinkAttempt attempt) = await pair.WaitForCallerAsync();
        using ClientWebSocket caller = await DirectPair.CallAsync(offer.Urls[0]);
        attempt.Dispose();
        attempt.Dispose();
        await Guard.Until(() => IsUnknown(offer.Urls[0]));
        await caller.SendAsync(Hello(pair, offer, "none"), WebSocketMessageType.Text, true, default).InTime();
        await Guard.Until(() => pair.TransportB.Counters.Refused(DirectRefusal.UsedToken) == 1);
        Assert.False(side.IsOver);
        Assert.Empty(pair.TransportB.Links);
    }

    [Fact]
    public async Task Attempt_can_be_abandoned_just_as_it_times_out()
    {
        var verifier = new EcdsaSignatureVerifier();
        using var key = EcdsaPeerKey.Create();
        var handshake = new LinkHandshake(key.Id, PeerId.Parse(new string('7', PeerId.TextLength)), DirectPair.Garden, key, RequireProof: true);
        for (var round = 0; round < 2_000; round++)
        {
            var time = new VirtualTime();
            await using var transport = new DirectLinkTransport(new() { Listen = null }, verifier, time);
            var side = new DirectSide();
            ILinkAttempt attempt = transport.Offer(handshake, side);
            await side.Emitted;
            using var together = new Barrier(2);

            var timeout = Task.Run(() =>
            {
                together.SignalAndWait(Guard.Limit);
                time.Advance(transport.Options.HandshakeTimeout);
            });
            together.SignalAndWait(Guard.Limit);
            Thread.SpinWait(round % 200);
            attempt.Dispose();

            await timeout.InTime();
        }
    }

    [Fact]
    public async Task Exception_in_application_code_fails_the_attempt_and_is_reported()
    {
        await using var pair = new DirectPair(ofA: new()
        {
            MayCall = _ => throw new InvalidOperationException("a bug of the user's"), Listen = null
        });
        (DirectOffer offer, _, _) = await pair.WaitForCallerAsync();
        var side = new DirectSide();

        ILinkAttempt attempt = pair.TransportA.Answer(pair.OfA, offer.ToJson(), side);

        IOException failure = await Assert.ThrowsAsync<IOException>(() => side.Link);
        Assert.Equal("a bug of the user's", failure.Message);
        attempt.Dispose();
    }

    [Fact]
    public async Task Transport_disposed_while_its_listener_starts_releases_the_port()
    {
        var transport = new DirectLinkTransport(new(), new EcdsaSignatureVerifier());
        Task<DirectListener?> starting = transport.ListenerAsync();

        await transport.DisposeAsync().AsTask().InTime();

        Assert.True(starting.IsCompleted);
        DirectListener listener = (await starting)!;
        Assert.Throws<ObjectDisposedException>(() => listener.Port);
    }

    private static async Task<bool> IsUnknown(Uri url)
    {
        try
        {
            (await DirectPair.CallAsync(url)).Dispose();
            return false;
        }
        catch (WebSocketException)
        {
            return true;
        }
    }

    private static byte[] Hello(DirectPair pair, DirectOffer offer, string fault)
    {
        LinkHandshake a = pair.OfA;
        PeerId stranger = PeerId.Parse(new string('7', PeerId.TextLength));
        const string Nonce = "0123456789abcdef";
        DirectHello hello = fault switch
        {
            "wrong token" => DirectHello.Of(a, DirectHello.Caller, new string('x', offer.Token.Length), Nonce),
            "wrong from" => DirectHello.Of(a with { Local = stranger }, DirectHello.Caller, offer.Token, Nonce),
            "wrong to" => DirectHello.Of(a with { Remote = stranger }, DirectHello.Caller, offer.Token, Nonce),
            "wrong network" => DirectHello.Of(a with { Network = NetworkName.Parse("orchard") }, DirectHello.Caller, offer.Token, Nonce),
            "wrong role" => DirectHello.Of(a, DirectHello.Listener, offer.Token, Nonce),
            "short nonce" => DirectHello.Of(a, DirectHello.Caller, offer.Token, "short"),
            "no proof" => DirectHello.Of(a with { Key = null }, DirectHello.Caller, offer.Token, Nonce),
            "another's key" => DirectHello.Of(pair.OfB, DirectHello.Caller, offer.Token, Nonce) with { From = a.Local, To = a.Remote },
            "signature for another network" =>
                DirectHello.Of(a with { Network = NetworkName.Parse("orchard") }, DirectHello.Caller, offer.Token, Nonce) with
                {
                    Network = a.Network
                },
            _ => DirectHello.Of(a, DirectHello.Caller, offer.Token, Nonce),
        };
        return fault switch
        {
            "garbage" => "not json"u8.ToArray(),
            "null" => "null"u8.ToArray(),
            "deep" => Encoding.UTF8.GetBytes(new string('[', 4000)),
            "oversize" => Encoding.UTF8.GetBytes(new string(' ', DirectHello.MaxBytes + 1)),
            _ => hello.Encode(),
        };
    }
}
