using Akka.Actor;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class RetainedCommandsTests
{
    private readonly RetainedCommands _orders = new();
    private readonly ToRouter _escalation = new(Team, new NetworkRouterProtocol.Escalate(ActorRefs.Nobody));

    public RetainedCommandsTests()
    {
        _orders.Record(_escalation);
        _orders.Record(new RestNetwork(Team));
    }

    [Fact]
    public void Restarted_network_gets_the_escalate_and_suspend_commands_in_order() =>
        Assert.Equal([_escalation, new RestNetwork(Team)], _orders.Of(Team));

    [Fact]
    public void Rejoined_network_stays_escalated_until_the_peer_returns_home()
    {
        _orders.Record(new JoinNetwork(Team));
        Assert.Equal([_escalation], _orders.Of(Team));

        _orders.Record(new ToRouter(Team, new NetworkRouterProtocol.ReturnHome()));
        Assert.Empty(_orders.Of(Team));
    }

    [Fact]
    public void Network_that_was_left_restarts_without_commands()
    {
        _orders.Record(new LeaveNetwork(NetworkName.Global));
        Assert.NotEmpty(_orders.Of(Team));

        _orders.Record(new LeaveAll());
        Assert.Empty(_orders.Of(Team));
    }
}
