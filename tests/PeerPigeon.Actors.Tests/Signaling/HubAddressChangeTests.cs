using Akka.Actor;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.SignalingProtocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>How the signaling actor handles its own address, a changed address and a loopback address.</summary>
public sealed class HubAddressChangeTests : IDisposable
{
    private const string Connected = """{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000"},"fromPeerId":"system"}""";
    private readonly VirtualActors _actors = new();

    public void Dispose() => _actors.Dispose();

    [Theory, InlineData(true, 1.5), InlineData(false, 4)]
    public void A_connection_that_ignores_the_ping_after_a_possible_change_of_address_is_replaced(bool hasNetworkChanged, double seconds)
    {
        (IActorRef signaling, _) = Join(_actors.Mesh);
        FakeHubConnection first = _actors.Hub.Last;

        _actors.Tell(signaling, new SignalingActor.HubSuspected(hasNetworkChanged));

        Assert.Equal("ping", first.Types.Last());
        Advance(seconds - 0.01);
        Assert.Null(first.Closed);
        Advance(1);
        Assert.NotNull(first.Closed);
        Assert.Equal(2, _actors.Hub.Attempts.Count);
    }

    [Fact]
    public void A_connection_that_answers_the_ping_is_kept()
    {
        (IActorRef signaling, Probe mesh) = Join(_actors.Mesh);

        _actors.Tell(signaling, new SignalingActor.HubSuspected(HasNetworkChanged: true));
        Say("""{"type":"pong","timestamp":1}""");
        Advance(60);

        Assert.Null(Assert.Single(_actors.Hub.Attempts)!.Closed);
        Assert.Empty(mesh.All<SignalHeard>());
    }

    [Fact]
    public void New_local_address_cancels_the_reconnect_delay()
    {
        (IActorRef signaling, _) = Join(_actors.Mesh);
        _actors.Hub.IsDown = true;
        _actors.Hub.Last.Break();
        Advance(120);
        _actors.Hub.IsDown = false;

        _actors.Tell(signaling, new SignalingActor.HubSuspected(HasNetworkChanged: true));

        Assert.NotNull(_actors.Hub.Attempts[^1]);
    }

    [Fact]
    public void Peer_that_is_given_its_own_address_as_hub_waits_for_other_peers()
    {
        List<string> infos = _actors.Infos();
        (IActorRef signaling, Probe mesh) = _actors.StartBelow(SignalingActor.Props(_actors.Mesh));
        (_actors.Hub.IsDown, _actors.Hub.Fault) = (true, $"answered 403: {CloseReasons.OwnAddress}");

        _actors.Tell(signaling, new Connect(FakeHub.Address, VirtualActors.Team, VirtualActors.Team, Unlisted: false));

        Assert.Equal(HubLoss.OwnAddress, mesh.Only<HubLost>().Cause);
        Assert.StartsWith("Waiting for others at", Assert.Single(infos), StringComparison.Ordinal);
    }

    [Theory, InlineData("http://127.0.0.1:0", 1), InlineData("http://0.0.0.0:0", 0)]
    public async Task Direct_links_on_loopback_get_a_warning_if_the_hub_is_elsewhere(string listen, int expected)
    {
        List<string> warnings = _actors.Warnings();
        await using DirectLinkTransport direct = new(new() { Listen = new(listen) }, new EcdsaSignatureVerifier());

        Join(new(_actors.Self, _actors.Mesh.Ports with { Links = [direct] }, _actors.Mesh.Settings, new()));

        Assert.Equal(expected, warnings.Count(warning => warning.Contains("--direct-listen", StringComparison.Ordinal)));
    }

    private (IActorRef Signaling, Probe Mesh) Join(MeshContext context)
    {
        (IActorRef signaling, Probe mesh) = _actors.StartBelow(SignalingActor.Props(context));
        _actors.Tell(signaling, new Connect(FakeHub.Address, VirtualActors.Team, VirtualActors.Team, Unlisted: false));
        Say(Connected);
        return (signaling, mesh);
    }

    private void Say(string json)
    {
        _actors.Hub.Last.Deliver(json);
        _actors.Time.RunUntilIdle();
    }

    private void Advance(double seconds) => _actors.Time.Advance(TimeSpan.FromSeconds(seconds));
}
