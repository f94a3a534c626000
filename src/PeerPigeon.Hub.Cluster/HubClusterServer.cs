using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Configures a <see cref="HubServer"/> as one process of a clustered hub.</summary>
public static class HubClusterServer
{
    // The name of the actor system is a part of every address; it is that of HubServer.
    private const string System = "pigeon-hub";

    // Without a role, Akka.Cluster.Sharding waits for min-nr-of-members each time it moves, which would stall a hub that has shrunk.
    private const string Role = "peerpigeon-hub";
    private const int MaxQuorum = 100;

    private static readonly Config Settings = HoconConfig.FromResource("PeerPigeon.Hub.Cluster.server.conf", typeof(HubClusterServer).Assembly);

    /// <summary>Returns server options that make the server a member of a cluster.</summary>
    /// <exception cref="ConfigurationException">
    /// An address is malformed, or reachable from other machines without TLS; or the certificate cannot be used. The message says which.
    /// </exception>
    public static HubServerOptions WithCluster(this HubServerOptions options, HubClusterOptions cluster)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(cluster);
        DnsEndPoint address = ReadAddress(cluster.Address);
        var tls = ClusterTls.From(cluster);
        if (tls is null && !IsLoopback(address.Host))
        {
            throw new ConfigurationException(
                $"{cluster.Address} is reachable from other machines, so the cluster requires TLS: configure a certificate and its authority, "
                + "or use 127.0.0.1");
        }

        if (cluster.Discovery is not null)
            address = CheckDiscovery(cluster, address);
        string protocol = tls is null ? "akka.tcp" : "akka.ssl.tcp";
        IEnumerable<string> first = cluster.Members.Count > 0 || cluster.Discovery is not null ? cluster.Members : [cluster.Address];
        string seeds = string.Join(", ", first.Select(ReadAddress).Select(member => $"\"{protocol}://{System}@{Shown(member.Host)}:{member.Port}\""));
        Config own = HoconConfig.Parse(
            $$"""
            akka.remote.dot-netty.tcp { hostname = "{{address.Host}}", port = {{address.Port}}, enable-ssl = {{(tls is null ? "off" : "on")}} }
            akka.cluster.roles = ["{{Role}}"]
            akka.cluster.seed-nodes = [{{seeds}}]
            akka.cluster.min-nr-of-members = {{(cluster.Discovery is null ? 1 : cluster.Quorum)}}
            """);
        HubExtension.HubSetup hub = new(system => new HubCluster(system, Role, isStandalone: true, started => StartActors(started, cluster, tls)));
        return options with
        {
            Config = options.Config.WithFallback(own).WithFallback(Settings).WithFallback(HubClusterHostingExtensions.Reference),
            Setups = tls is null ? [hub] : [hub, tls.Setup],
            IsInCluster = true,
            CreateSystem = (name, setup) => CreateSystem(name, setup, cluster.Address),
        };
    }

    // Akka.Remote wraps a failure to bind in several AggregateExceptions. HubServer promises an IOException.
    private static ActorSystem CreateSystem(string name, ActorSystemSetup setup, string address)
    {
        try
        {
            return ActorSystem.Create(name, setup);
        }
        catch (AggregateException failed) when (failed.Flatten().InnerException is RemoteTransportException bind)
        {
            throw new IOException($"cannot listen on the cluster address {address}: {bind.GetBaseException().Message}", bind);
        }
    }

    // If two clusters form anyway, one below the quorum accepts no clients, because min-nr-of-members is set to the quorum.
    private static DnsEndPoint CheckDiscovery(HubClusterOptions cluster, DnsEndPoint address)
    {
        if (cluster.Members.Count > 0)
            throw new ConfigurationException("a clustered hub uses either a member list or discovery: configure only one");
        if (string.IsNullOrWhiteSpace(cluster.Service))
            throw new ConfigurationException("the discovery target is empty: specify a DNS name or pod labels");
        if (cluster.Quorum is < 1 or > MaxQuorum)
            throw new ConfigurationException($"a quorum of {cluster.Quorum} is out of range; use 1 to {MaxQuorum}, and more than half of all processes");
        if (!IPAddress.TryParse(address.Host, out IPAddress? own) || own.Equals(IPAddress.Any) || own.Equals(IPAddress.IPv6Any) || address.Port == 0)
        {
            throw new ConfigurationException(
                $"{cluster.Address} is not an address that discovery can return for this process: give its IP address and its port, such as 192.0.2.7:4053");
        }

        return new(own.ToString(), address.Port);
    }

    private static void StartActors(ActorSystem system, HubClusterOptions cluster, ClusterTls? tls)
    {
        tls?.StartReloading(system, cluster.ReloadEvery);
        system.ActorOf(SlowMemberActor.Props(), SlowMemberActor.Name);
        if (LostMemberActor.PropsFor(system, cluster.DownLostAfter) is { } lostMembers)
            system.ActorOf(lostMembers, LostMemberActor.Name);
        if (cluster.Discovery is { } discovery)
        {
            Membership membership = new(system, CoordinatedShutdown.ClusterDowningReason.Instance);
            ProcessFinder finder = new(discovery, cluster.Service, membership.Self);
            system.ActorOf(DiscoveryActor.Props(membership, finder, cluster.Quorum, cluster.Settle), DiscoveryActor.Name);
        }
        else
        {
            ImmutableArray<Address> seeds = [.. Akka.Cluster.Cluster.Get(system).Settings.SeedNodes];
            system.ActorOf(SeedProbeActor.Props(new Membership(system, RejoinReason.Instance), seeds, cluster.Settle), DiscoveryActor.Name);
        }
    }

    private static DnsEndPoint ReadAddress(string text)
    {
        int colon = text.LastIndexOf(':');
        string host = colon < 0 ? "" : text[..colon].Trim('[', ']');
        return Uri.CheckHostName(host) != UriHostNameType.Unknown && ushort.TryParse(text[(colon + 1)..], out ushort port)
            ? new(host, port)
            : throw new ConfigurationException($"'{text}' is not a valid cluster address; write HOST:PORT, such as 192.0.2.7:4053");
    }

    private static string Shown(string host) => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;

    private static bool IsLoopback(string host) => host == "localhost" || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));
}
