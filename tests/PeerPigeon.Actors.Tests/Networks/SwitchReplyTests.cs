using Akka.Actor;
using Akka.Event;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Akka.NET stops logging dead letters after ten, so those of ordinary calls would hide the application's own.</summary>
public sealed class SwitchReplyTests
{
    [Fact]
    public void Setters_of_network_and_fallback_cause_no_dead_letter()
    {
        using TestWorld world = new(seed: 1);
        IPeerPigeonMesh mesh = world.AddPeer("gaming").Mesh;
        world.Run(() => mesh.DisconnectAsync());
        world.Advance(TimeSpan.FromSeconds(5));
        List<object> letters = [];
        world.System.EventStream.Subscribe(world.System.ActorOf(Props.Create(() => new Recorder(letters))), typeof(DeadLetter));

        mesh.SetNetworkName("work");
        mesh.SetAllowGlobalFallback(false);
        world.Advance(TimeSpan.FromSeconds(5));

        Assert.Empty(letters);
    }

    private sealed class Recorder(List<object> letters) : UntypedActor
    {
        protected override void OnReceive(object message) => letters.Add(message);
    }
}
