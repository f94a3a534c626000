using Akka.Configuration;
using Akka.Hosting;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Akka.Hosting extensions that run one hub across the members of an Akka.Cluster.</summary>
public static class HubClusterHostingExtensions
{
    internal static readonly Config Reference =
        HoconConfig.FromResource("PeerPigeon.Hub.Cluster.reference.conf", typeof(HubClusterHostingExtensions).Assembly);

    /// <summary>
    /// Starts this process's part of a clustered hub. Call it instead of <c>WithPeerPigeonHub</c>. The actor system must be a member of an
    /// Akka.Cluster. Clients can connect to any member and find the clients of all others.
    /// </summary>
    /// <param name="builder">The host's actor system.</param>
    /// <param name="role">The role of the members that run the hub; null for all members. Every member with the role must call this method.</param>
    public static AkkaConfigurationBuilder WithPeerPigeonHubCluster(this AkkaConfigurationBuilder builder, string? role = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddHocon(Reference, HoconAddMode.Append).WithPeerPigeonHub(system => new HubCluster(system, role, isStandalone: false));
    }
}
