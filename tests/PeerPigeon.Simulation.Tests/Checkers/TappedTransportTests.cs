using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation.Tests;

/// <summary>Checkers rely on the links that the taps know, so a tap must see every way in which a link closes.</summary>
public sealed class TappedTransportTests : CheckerBench
{
    [Fact]
    public void Link_that_opens_as_its_handshake_is_abandoned_is_not_counted()
    {
        SimulatedPeer one = Peer("gaming", strict: true), other = Peer("work", strict: true);
        Context.Advance(TimeSpan.FromSeconds(1));
        IgnoringObserver offerer = new(), answerer = new();
        ILinkAttempt offer = Tap(one).Offer(new(one.Id, other.Id, one.Home), offerer);
        World.Settle();
        ILinkAttempt answer = Tap(other).Answer(new(other.Id, one.Id, one.Home), offerer.Emitted, answerer);
        World.Settle();
        offer.OnSignal(SignalKind.Answer, answerer.Emitted);
        Context.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((1, 1), (one.Links.Count, other.Links.Count));

        offer.Dispose();
        answer.Dispose();

        Assert.Empty(one.Links);
        Assert.Empty(other.Links);
    }

    private TappedTransport Tap(SimulatedPeer peer) => new(World, peer, World.Links.CreateTransport(peer.Id));

    // As an actor that stops before it reads that its link has opened.
    private sealed class IgnoringObserver : ILinkAttemptObserver
    {
        public RawJson Emitted { get; private set; }

        public void OnEmit(SignalKind kind, RawJson data) => Emitted = data;

        public void OnOpened(ILink link)
        {
        }

        public void OnFailed(string reason) => Assert.Fail(reason);
    }
}
