using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Util;
using Microsoft.Extensions.Configuration;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>The Akka.NET extension that runs one hub per actor system, configured by that system's configuration.</summary>
internal sealed class HubExtension : IExtension
{
    private HubExtension(HubGate gate) => Gate = gate;

    /// <summary>The hub.</summary>
    public HubGate Gate { get; }

    /// <summary>The hub of a system; started on the first call, with <c>peerpigeon.hub</c> of the system's configuration.</summary>
    public static HubGate Of(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.WithExtension<HubExtension, Provider>().Gate;
    }

    /// <summary>The system's hub, if it runs one or was set up with <c>WithPeerPigeonHub</c>. Otherwise returns null and starts none.</summary>
    public static HubGate? Find(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.HasExtension<HubExtension>() || system.Settings.Setup.Get<HubSetup>().HasValue ? Of(system) : null;
    }

    /// <summary>Marks an actor system, before any actor runs, as one that hosts a hub.</summary>
    /// <param name="cluster">Creates the cluster extension; null for a single-process hub.</param>
    internal sealed class HubSetup(Func<ExtendedActorSystem, IHubCluster>? cluster) : Setup
    {
        public IHubCluster? ClusterOf(ExtendedActorSystem system) => cluster?.Invoke(system);
    }

    private sealed class Provider : ExtensionIdProvider<HubExtension>
    {
        public override HubExtension CreateExtension(ExtendedActorSystem system)
        {
            UnknownHubSettings.Warn(system);
            Option<HubSetup> setup = system.Settings.Setup.Get<HubSetup>();
            IHubCluster? cluster = setup.HasValue ? setup.Value.ClusterOf(system) : null;
            var gate = HubGate.Start(
                system, HubSettings.From(system.Settings.Config), new SecureRandom(), "hub", verifier: null, cluster, reportsUptime: true);
            HubMeters.Add(gate.Counters);
            system.RegisterOnTermination(() => HubMeters.Remove(gate.Counters));
            if (gate.Settings.ForeignHubs.Count > 0)
                Federate(system, gate);
            return new(gate);
        }

        private static void Federate(ExtendedActorSystem system, HubGate gate)
        {
            var connector = new WebSocketSignalingConnector();
            system.RegisterOnTermination(connector.Dispose);
            foreach (Uri hub in gate.Settings.ForeignHubs)
                system.ActorOf(LegacyHubActor.Props(hub, gate, connector, new SecureRandom()));
        }
    }
}

/// <summary>Runs a hub on a host's actor system.</summary>
public static class HubHostingExtensions
{
    // The host handles process signals and stops its services in order.
    private static readonly Config HostsLifetime = HoconConfig.Parse("akka.coordinated-shutdown.run-by-clr-shutdown-hook = off");

    /// <summary>Starts the hub with the actor system; <c>MapPeerPigeonHub</c> then opens it to clients.</summary>
    public static AkkaConfigurationBuilder WithPeerPigeonHub(this AkkaConfigurationBuilder builder) => builder.WithPeerPigeonHub(cluster: null);

    /// <summary>Starts the hub with settings from <c>appsettings.json</c>, environment variables or other configuration.</summary>
    /// <param name="builder">The host's actor system.</param>
    /// <param name="configuration">
    /// A section, or the host's configuration for its section <c>PeerPigeon</c>. Its child <c>Hub</c> has the settings:
    /// <c>Hub:Limits:ConnectionsPerAddress</c> is <c>peerpigeon.hub.limits.connections-per-address</c>.
    /// </param>
    /// <exception cref="ValidationException">The section or its child <c>Hub</c> is missing, or that has an unknown key.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeonHub(this AkkaConfigurationBuilder builder, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configuration);
        IConfigurationSection hub = ConfigurationSettings.SectionOf(configuration).GetSection(ConfigurationSettings.HubKey);
        ConfigurationSettings settings = new([ConfigurationSettings.SectionOf(hub)], HubConfig.Reference, otherKeys: []);

        // A key that is ignored, such as a token, would leave the hub less protected than its operator believes.
        if (settings.Unknown is [var unknown, ..])
            throw new ValidationException($"there is no setting {unknown.Path}; {unknown.Remedy}");
        return builder.AddHocon(settings.Config, HoconAddMode.Prepend).WithPeerPigeonHub();
    }

    /// <summary>
    /// Enables the hub's STUN server and its relay for links without a direct path, as <c>pigeon hub</c> does. Equivalent to
    /// <c>peerpigeon.hub.nat-traversal = on</c>. STUN uses UDP on the addresses and port numbers of the host's web server.
    /// </summary>
    public static AkkaConfigurationBuilder WithHubNatTraversal(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddHocon(HoconConfig.Parse("peerpigeon.hub.nat-traversal = on"), HoconAddMode.Prepend);
    }

    internal static AkkaConfigurationBuilder WithPeerPigeonHub(this AkkaConfigurationBuilder builder, Func<ExtendedActorSystem, IHubCluster>? cluster)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder
            .AddHocon(HubConfig.Reference, HoconAddMode.Append)
            .AddHocon(HostsLifetime, HoconAddMode.Append)
            .AddSetup(new HubExtension.HubSetup(cluster))
            .WithActors((system, _) => HubExtension.Of(system));
    }
}
