using Akka.Actor;
using PeerPigeon.Actors;
using Xunit.Sdk;

namespace PeerPigeon.TestKit.Tests.Deterministic;

/// <summary>Which exceptions of actors and handlers fail a test. The log is off, because the verdict must not depend on it.</summary>
public sealed class UnobservedFailureTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(null, false, true)]
    [InlineData(Directive.Restart, false, false)]
    [InlineData(Directive.Restart, true, true)]
    [InlineData(Directive.Escalate, false, true)]
    public void Exception_of_an_actor_fails_the_test_unless_its_own_supervisor_decides_it(Directive? directive, bool isAssertion, bool fails)
    {
        TestWorld world = new(seed: 3, "akka.loglevel = OFF");
        Exception thrown = isAssertion ? new XunitException("wrong") : new IOException("busy");
        Props parent = Props.Create<Parent>();
        if (directive is { } decision)
            parent = parent.WithSupervisorStrategy(new OneForOneStrategy(_ => decision));

        world.System.ActorOf(parent).Tell(thrown);
        world.Advance(Minute);

        Assert.Equal(fails ? thrown : null, Record.Exception(world.Dispose)?.InnerException);
    }

    [Theory]
    [InlineData("publish", false, true)]
    [InlineData("ask", false, false)]
    [InlineData("enqueue", false, false)]
    [InlineData("enqueue", true, true)]
    public void Exception_of_a_handler_fails_the_test_unless_its_sender_learns_of_it(string call, bool isAssertion, bool fails)
    {
        TestWorld world = new(seed: 3, "akka.loglevel = OFF");
        Exception thrown = isAssertion ? new XunitException("wrong") : new IOException("busy");
        IPeerPigeonMesh shop = world.AddPeer(mesh => (mesh.NetworkName, mesh.StatePath) = ("chain", "shop")).Mesh;
        MeshRegistry rooms = world.AddService().Registry;
        MeshHandle office = world.Run(() => rooms.OpenAsync("chain", new MeshOptions()));
        var runs = 0;
        office.AddHandler("sale", (TopicMessage<int> _) => ++runs > 0 ? throw thrown : 0);
        world.Advance(Minute);

        world.Run(() => call switch
        {
            "publish" => shop.PublishAsync("sale", 1),
            "ask" => (Task)Assert.ThrowsAsync<MeshException>(() => shop.AskAsync<int>(To.Any, "sale", 1)),
            _ => shop.EnqueueAsync(To.Any, "sale", 1, 10 * Minute),
        });
        world.WaitUntil(() => runs > 0);
        world.Advance(Minute);

        Assert.Equal(fails ? thrown : null, Record.Exception(world.Dispose)?.InnerException);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("shop")]
    public void Restart_keeps_the_id_only_with_a_state_directory_and_does_not_end_a_partition(string? statePath)
    {
        using TestWorld world = new(seed: 3);
        TestPeer office = world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("chain", false));
        TestPeer shop = world.AddPeer(mesh => (mesh.NetworkName, mesh.StatePath) = ("chain", statePath));
        Protocol.PeerId before = shop.Id;

        using (world.Partition(shop))
        {
            shop.Crash();
            shop.Start();
            world.Advance(Minute);
            Assert.Empty(office.Mesh.GetPeers());
        }

        Assert.Equal(statePath is not null, shop.Id == before);
        world.WaitUntil(() => office.Mesh.GetPeers().Count == 1);
    }

    private sealed class Parent : UntypedActor
    {
        private readonly IActorRef _child = Context.ActorOf<Failing>();

        protected override void OnReceive(object message) => _child.Tell(message);
    }

    private sealed class Failing : UntypedActor
    {
        protected override void OnReceive(object message) => throw (Exception)message;
    }
}
