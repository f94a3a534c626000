using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Remote;

/// <summary>Runs Akka.Remote over a mesh.</summary>
public static class MeshRemotingExtensions
{
    private const string Transports = "akka.remote.enabled-transports", Tcp = "akka.remote.dot-netty.tcp", Mesh = "akka.remote.pigeon";

    private static readonly Config Reference = HoconConfig.FromResource("PeerPigeon.Remote.reference.conf", typeof(MeshTransport).Assembly);

    /// <summary>Enables Akka.Remote between the members of a private network. It opens no TCP port.</summary>
    /// <remarks>
    /// Call it after <c>WithPeerPigeon</c>, and after the configuration of any other Akka.Remote transport. It makes <c>DeadlineFailureDetector</c>
    /// the default for remote watches and, if the mesh is the only transport, for Akka.Cluster. Associations never pass through "global" or a bridge.
    /// With <c>WithStrictSerialization</c>, an incoming JSON message may contain only bound types, the declared types of their fields and properties,
    /// their subclasses, collections of those, and actor references. Local data, such as a journal, is not checked.
    /// </remarks>
    /// <exception cref="ValidationException">The mesh has no network key or no identity key, or no member is allowed.</exception>
    public static AkkaConfigurationBuilder WithPeerPigeonRemoting(this AkkaConfigurationBuilder akka, Action<MeshRemotingOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new MeshRemotingOptions();
        configure(options);
        PeerPigeonMesh mesh = FindMesh(akka, options);

        Config existing = akka.Configuration.GetOrElse(Config.Empty);
        IEnumerable<string> others = existing.HasPath(Transports) ? existing.GetStringList(Transports) : existing.HasPath(Tcp) ? [Tcp] : [];
        string enabled = string.Join(", ", others.Union([Mesh], StringComparer.Ordinal).Select(path => $"\"{path}\""));
        // An explicit provider would override one that is set in HOCON, such as that of a cluster.
        if (existing.GetString("akka.actor.provider", "local") is "local" or "Akka.Actor.LocalActorRefProvider" && !akka.ActorRefProvider.HasValue)
            akka.WithActorRefProvider(ProviderSelection.Remote.Instance);
        if (!others.Any(path => path != Mesh))
            akka.AddHocon(Reference.GetConfig($"{Mesh}.only-transport"), HoconAddMode.Append);
        return akka
            .AddSetup(new MeshTransportSetup(mesh, options))
            .AddHocon(HoconConfig.Parse($"{Transports} = [{enabled}]"), HoconAddMode.Prepend)
            .AddHocon(Reference, HoconAddMode.Append)
            .WithActors((system, _) =>
            {
                if (!system.Settings.Config.GetStringList(Transports).Contains(Mesh) || (!others.Any() && akka.Configuration.Value.HasPath(Tcp)))
                    throw new ValidationException("another Akka.Remote transport was configured after WithPeerPigeonRemoting; configure it first");
            });
    }

    /// <summary>Gets the Akka.NET address of a member's actor system: <c>akka.pigeon://system@id:1</c>.</summary>
    /// <remarks>The protocol includes this system's transport adapters, as in <c>akka.trttl.pigeon</c>. The member must use the same ones.</remarks>
    /// <param name="mesh">The mesh that remoting uses.</param>
    /// <param name="member">The member's id. <see cref="IPeerPigeonMesh.ResolveAsync"/> finds it by name.</param>
    /// <param name="systemName">The name of the member's actor system.</param>
    public static Address AddressOf(this IPeerPigeonMesh mesh, PeerId member, string systemName)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        ArgumentException.ThrowIfNullOrEmpty(systemName);
        return MeshTransport.AddressOf(member, systemName).WithProtocol(MeshTransport.ProtocolOf(mesh));
    }

    /// <summary>
    /// Closes the associations of members that <see cref="MeshRemotingOptions.AllowWhen"/> no longer allows. Without this call, they close within a
    /// second. Messages that have already arrived are still delivered.
    /// </summary>
    /// <returns>The number of associations that were closed.</returns>
    /// <exception cref="InvalidOperationException">The actor system does not use the mesh transport.</exception>
    public static int CloseRevokedAssociations(this ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.Settings.Setup.Get<MeshTransportSetup>() is { HasValue: true } setup
            ? setup.Value.Access.CloseRevoked()
            : throw new InvalidOperationException($"actor system '{system.Name}' has no associations over a mesh; call WithPeerPigeonRemoting");
    }

    private static PeerPigeonMesh FindMesh(AkkaConfigurationBuilder akka, MeshRemotingOptions options)
    {
        if (!MeshRegistry.Of(akka).TryGet(options.MeshName, out IPeerPigeonMesh? mesh))
            throw new ValidationException($"remoting found no mesh with the name '{options.MeshName}'; call WithPeerPigeon first");
        if (!mesh.OriginalNetworkName.IsPrivate)
            throw new ValidationException($"Akka.Remote trusts its peers, but any peer can join '{mesh.OriginalNetworkName}'; set NetworkKey");
        if (!mesh.GetStatus().EncryptsDirectMessages)
            throw new ValidationException("remoting needs an id that is proven by a key; do not set PeerId");
        return options.HasChoice
            ? (PeerPigeonMesh)mesh
            : throw new ValidationException("remoting allows no member; call AllowAllMembers(), AllowWhen(predicate), or Allow(ids) with an id");
    }
}
