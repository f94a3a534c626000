using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>A peer leaves and returns at once. If its new offer were dropped, it would wait for <c>attempt-timeout</c>.</summary>
public sealed class ReconnectionTests : IDisposable
{
    private static readonly PeerId Remote = Peer(1);

    private readonly VirtualActors _actors = new();
    private readonly IActorRef _network;

    public ReconnectionTests() => _network = _actors.Start(NetworkActor.Props(_actors.Mesh, Team, _actors.NewProbe().Ref, _actors.NewProbe().Ref));

    public void Dispose() => _actors.Dispose();

    [Fact]
    public void Offer_that_overtakes_the_goodbye_on_the_old_link_is_answered()
    {
        _actors.Tell(_network, Offer(1));
        FakeLink old = _actors.Links.Last.Open();
        _actors.Time.RunUntilIdle();

        _actors.Tell(_network, Offer(2));
        old.Break(LinkReasons.LeftNetwork);
        _actors.Time.RunUntilIdle();

        Assert.Equal(2, _actors.Links.Attempts.Count);
        Assert.False(_actors.Links.Last.IsDisposed);
    }

    [Fact]
    public void Offer_that_crosses_the_failure_of_the_previous_handshake_is_answered()
    {
        _actors.Tell(_network, Offer(1));

        // Both signals are in the mailbox before the first is handled, as on a busy machine.
        _network.Tell(Signal(SignalKind.Goodbye, $$"""{"peerId":"{{Remote}}"}"""));
        _actors.Tell(_network, Offer(2));

        Assert.Equal([true, false], _actors.Links.Attempts.Select(attempt => attempt.IsDisposed));
    }

    private static NetworkProtocol.TakeSignal Offer(int attempt) => Signal(SignalKind.Offer, $$"""{"type":"fake-offer","attempt":"{{attempt}}"}""");

    private static NetworkProtocol.TakeSignal Signal(SignalKind kind, string data) =>
        new(SignalMessage.Create(kind, FakeTransport.Json(data), Remote, network: Team));
}
