using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>Extension methods that add bridges to a host's actor system.</summary>
public static class BridgeHostingExtensions
{
    /// <summary>Connects two meshes of this host with a bridge, configured by <c>peerpigeon.bridge</c>.</summary>
    /// <remarks>
    /// Both meshes must have fallback to the global network disabled. Both need their own key rather than an assigned id, because a bridge signs the
    /// messages it forwards.
    /// </remarks>
    /// <param name="akka">The host's actor system.</param>
    /// <param name="meshA">The name under which <c>WithPeerPigeon</c> registered the mesh in network A.</param>
    /// <param name="meshB">The name of the mesh in network B.</param>
    /// <exception cref="ConfigurationException">At startup: a setting is invalid, or a network has not granted the bridge.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeonBridge(this AkkaConfigurationBuilder akka, string meshA, string meshB)
    {
        ArgumentNullException.ThrowIfNull(akka);
        MeshRegistry meshes = MeshRegistry.Of(akka);
        return akka.WithActors(async (system, _, _) =>
        {
            BridgeSettings settings = BridgeSettings.Parse(system.Settings.Config);
            BridgeSide a = await SideAsync(meshes, meshA), b = await SideAsync(meshes, meshB);
            settings.For(a.End, b.End, new MeshClock(system.Scheduler, a.View.Runtime.WallClock).UtcNow);
            BridgeCounters counters = new();
            system.RegisterOnTermination(MeshMeters.Add(counters).Dispose);
            IActorRef bridge = system.ActorOf(BridgeActor.Props(a, b, settings, counters), $"pigeon-bridge-{a.End.Self}-{b.End.Self}");
            // The actor subscribes when it starts. A message that arrives after the host has started must find it listening.
            await bridge.Ask<ActorIdentity>(new Identify(null), TimeSpan.FromMinutes(1), CancellationToken.None);
        });
    }

    private static async Task<BridgeSide> SideAsync(MeshRegistry meshes, string name)
    {
        var mesh = (PeerPigeonMesh)meshes.Get(name);
        if (mesh.GetStatus().AllowGlobalFallback)
        {
            throw new ConfigurationException($"the mesh '{name}' of a bridge may fall back to the global network; "
                + "set AllowGlobalFallback = false to keep the bridge in its two networks");
        }

        return await BridgeSide.OfAsync(mesh);
    }
}
