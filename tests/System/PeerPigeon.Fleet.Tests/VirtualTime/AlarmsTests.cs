using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace Fleet.VirtualTime;

public sealed class AlarmsTests
{
    [Fact]
    public void Actor_reports_a_fallback_and_works_again_after_the_return()
    {
        using var world = new TestWorld(seed: 7);
        TestPeer office = world.AddPeer(mesh => (mesh.NetworkName, mesh.Name) = ("fleet", "office"));
        TestPeer edge = world.AddPeer(mesh => (mesh.NetworkName, mesh.Name) = ("fleet", "edge-1"));
        IActorRef alarms = world.System.StartAlarms(office.PubSub);
        world.Advance(TimeSpan.FromSeconds(10));

        edge.Leave();
        world.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(["edge-1: offline", "network: in fallback"], world.Run(() => alarms.Ask<string[]>(new GetAlarms())));

        edge.Start();
        world.Advance(TimeSpan.FromMinutes(2));
        IActorRef mediator = edge.PubSub.Mediator;
        mediator.Tell(new MeshPubSub.Publish("telemetry.edge-1", new Reading(35, world.Time.GetUtcNow())));
        world.Advance(TimeSpan.FromSeconds(1));

        MeshPubSub.Request<string[]> request = new(To.Name("office"), "alarms", new GetAlarms());
        Assert.Equal(["edge-1 temperature: too hot"], world.Run(() => mediator.Ask<MemberReply<string[]>>(request)).Value);
    }
}
