using System.Collections.Concurrent;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Remote;

/// <summary>Adds routes that watch and stop remote actors to the service in the README of PeerPigeon.Remote.</summary>
static class WatchRoutes
{
    public static void MapWatching(this WebApplication app)
    {
        ConcurrentDictionary<string, Task<bool>> watches = [];
        app.MapGet("/spawn/{actor}", (string actor, ActorSystem system) => system.ActorOf<Echo>(actor).Path.Name);
        app.MapGet("/path", (IPeerPigeonMesh mesh) => mesh.GetPeers().Single().Path);
        app.MapGet("/state/{actor}", (string actor) => watches[actor].IsCompleted ? "terminated" : "alive");
        app.MapGet("/{verb}/{name}/{actor}", async (string verb, string name, string actor, IPeerPigeonMesh mesh, ActorSystem system) =>
        {
            Address there = mesh.AddressOf(await mesh.ResolveAsync(To.Name(name)), "edge");
            IActorRef remote = await system.ActorSelection(new RootActorPath(there) / "user" / actor).ResolveOne(TimeSpan.FromSeconds(30));
            if (verb == "stop")
            {
                remote.Tell(PoisonPill.Instance);
            }
            else
            {
                var terminated = new TaskCompletionSource<bool>();
                system.ActorOf(Props.Create(() => new Watcher(remote, terminated)));
                watches[actor] = terminated.Task;
            }

            return "done";
        });
    }

    sealed class Watcher : ReceiveActor
    {
        public Watcher(IActorRef remote, TaskCompletionSource<bool> terminated)
        {
            Context.Watch(remote);
            Receive<Terminated>(_ => terminated.SetResult(true));
        }
    }
}
