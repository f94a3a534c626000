using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Remote;

namespace PeerPigeon.Cluster;

/// <summary>Runs Akka.Cluster over a mesh.</summary>
public static class MeshClusterExtensions
{
    // A restarted node and its peers connect to each other at the same moment. Akka.Remote can then reply over a connection that the other side no
    // longer reads, and the split-brain resolver downs both healthy nodes. It cannot happen if each side writes only to its own connection.
    private static readonly Config Defaults = HoconConfig.Parse("akka.remote.use-passive-connections = off");

    /// <summary>Makes this actor system a node of the cluster that the allowed members with the same system name form.</summary>
    /// <remarks>
    /// Call it after <c>WithPeerPigeonRemoting</c>, in place of <c>WithClustering</c>. A node joins through any node of a running cluster. If there
    /// is none, the first seed forms one once all seeds have confirmed that. After 30 s without a cluster, log event 1722 gives the reason. This
    /// method turns <c>akka.remote.use-passive-connections</c> off, because two nodes that connect to each other at once could otherwise be downed.
    /// </remarks>
    /// <param name="akka">The builder of the host's actor system.</param>
    /// <param name="seeds">The seed members, by <see cref="To.Name"/> or id. Give every node the same list, in the same order.</param>
    /// <param name="options">Roles and other options, as for <c>WithClustering</c>, but without seed nodes.</param>
    /// <exception cref="ValidationException">
    /// The mesh has no remoting or no state directory, a seed is invalid, or the system has another transport or other seed nodes.
    /// </exception>
    public static AkkaConfigurationBuilder WithPeerPigeonClustering(
        this AkkaConfigurationBuilder akka, IEnumerable<To> seeds, ClusterOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(seeds);
        MeshTransportSetup remoting = akka.Setups.OfType<MeshTransportSetup>().LastOrDefault()
            ?? throw new ValidationException("a cluster over the mesh needs its transport; call WithPeerPigeonRemoting first");
        if (remoting.Mesh.Preferences.Ids.IsEmpty)
            throw new ValidationException("a cluster node needs an id that survives a restart, because the id is its address; set StatePath");
        To[] members = Validate([.. seeds], remoting);
        return akka.AddHocon(Defaults, HoconAddMode.Append).WithClustering(options).AddStartup((system, _) =>
        {
            Validate(system);
            ClusterBootstrap.Start(system, remoting, members);
        });
    }

    private static To[] Validate(To[] seeds, MeshTransportSetup remoting)
    {
        if (seeds.Length == 0)
            throw new ValidationException("a cluster needs at least one seed; pass members that are always on, as To.Name(name) or by id");
        foreach (To seed in seeds)
        {
            if (!seed.IsSingle)
                throw new ValidationException($"a seed must be one member, not any {seed}; use To.Name(name) or an id");
            if (seed.MemberId is { } id && !id.SameBytes(remoting.Mesh.PeerId) && !remoting.Access.IsDynamic && !remoting.Access.IsAllowed(id))
                throw new ValidationException($"the seed {id} is not allowed; add it with Allow in WithPeerPigeonRemoting");
        }

        return seeds;
    }

    private static void Validate(ActorSystem system)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        if (system.Settings.Config.GetStringList("akka.remote.enabled-transports").Count > 1)
            throw new ValidationException("a cluster over the mesh cannot have a second transport; remove it, or call WithClustering to use TCP");
        if (cluster.Settings.SeedNodes is [var address, ..])
            throw new ValidationException($"the seed node {address} could form a second cluster; pass seeds only to WithPeerPigeonClustering");
    }
}
