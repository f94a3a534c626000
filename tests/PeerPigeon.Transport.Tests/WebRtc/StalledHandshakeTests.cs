using System.Collections.Concurrent;
using System.Net;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

public sealed class StalledHandshakeTests
{
    private static readonly PeerId Anna = PeerId.Parse(new string('a', 40)), Bert = PeerId.Parse(new string('b', 40));

    [Fact]
    public async Task A_handshake_that_stalls_on_a_working_path_is_not_blamed_on_NATs()
    {
        await using WebRtcLinkTransport annas = NewTransport(), berts = NewTransport();
        Signals fromAnna = new(), fromBert = new();
        using ILinkAttempt offering = annas.Offer(new(Anna, Bert, NetworkName.Global), fromAnna);
        await Guard.Until(() => !fromAnna.IsEmpty);
        Assert.True(fromAnna.TryDequeue(out (SignalKind Kind, RawJson Data) offer));
        using ILinkAttempt answering = berts.Answer(new(Bert, Anna, NetworkName.Global), offer.Data, fromBert);

        await Guard.Until(() =>
        {
            fromAnna.DeliverTo(answering);
            fromBert.DeliverTo(offering);
            return ((IDiagnosableAttempt)offering).Diagnose().Cause.StartsWith("a path was found", StringComparison.Ordinal);
        });

        Assert.False(fromAnna.HasOpened);
    }

    private static WebRtcLinkTransport NewTransport() => new(
        new RtcStack(new() { Bind = IPAddress.Loopback }), new() { HandshakeTimeout = TimeSpan.FromMinutes(2) }, new EcdsaSignatureVerifier());

    /// <summary>Tells each side that the other one is the DTLS client, so that both wait.</summary>
    private sealed class Signals : ConcurrentQueue<(SignalKind Kind, RawJson Data)>, ILinkAttemptObserver
    {
        public bool HasOpened { get; private set; }

        public void DeliverTo(ILinkAttempt attempt)
        {
            while (TryDequeue(out (SignalKind Kind, RawJson Data) signal))
                attempt.OnSignal(signal.Kind, signal.Data);
        }

        public void OnEmit(SignalKind kind, RawJson data) => Enqueue((kind, RawJson.From(JToken.Parse(data.ToString()
            .Replace("setup:actpass", "setup:active", StringComparison.Ordinal)
            .Replace("setup:passive", "setup:active", StringComparison.Ordinal)))));

        public void OnOpened(ILink link) => HasOpened = true;

        public void OnFailed(string reason)
        {
            // The test fails by its timeout.
        }
    }
}
