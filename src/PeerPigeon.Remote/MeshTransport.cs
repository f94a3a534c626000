using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Remote;

/// <summary>The Akka.Remote transport. Each association is a byte stream to a member of the home network, whose id is the address's host.</summary>
internal sealed class MeshTransport : Akka.Remote.Transport.Transport
{
    public const string Scheme = "pigeon";

    // Akka.Remote requires a port, which has no meaning here.
    public const int Port = 1;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private static readonly ConditionalWeakTable<IPeerPigeonMesh, ExtendedActorSystem> Systems = [];

    private readonly MeshTransportSetup _setup;
    private readonly MemberAccess _access;
    private readonly Address _address;
    private readonly TaskCompletionSource<IAssociationEventListener> _associations = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _flushed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ICancelable? _revocations;

    /// <summary>Called by Akka.Remote.</summary>
    public MeshTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        _setup = system.Settings.Setup.Get<MeshTransportSetup>() is { HasValue: true } setup
            ? setup.Value
            : throw new ConfigurationException("the transport akka.remote.pigeon cannot be enabled in HOCON alone; call WithPeerPigeonRemoting");
        _access = _setup.Access;
        _access.Log = Logging.GetLogger(system, typeof(MeshTransport));
        _address = AddressOf(_setup.Mesh.PeerId, system.Name);
        Systems.AddOrUpdate(_setup.Mesh, (ExtendedActorSystem)system);
    }

    public override string SchemeIdentifier => Scheme;

    public override long MaximumPayloadBytes => TopicPayload.MaxBytes;

    public static Address AddressOf(PeerId member, string systemName) => new(Scheme, systemName, member.ToString().ToLowerInvariant(), Port);

    /// <summary>The protocol of a mesh's actor addresses. It names the transport adapters once the actor system has started.</summary>
    public static string ProtocolOf(IPeerPigeonMesh mesh)
    {
        Systems.TryGetValue(mesh, out ExtendedActorSystem? system);
        IEnumerable<Address> own = (system?.Provider as IRemoteActorRefProvider)?.Transport?.Addresses ?? Enumerable.Empty<Address>();
        Address? onMesh = own.FirstOrDefault(address => address.Protocol.EndsWith($".{Scheme}", StringComparison.Ordinal));
        return onMesh?.Protocol ?? $"akka.{Scheme}";
    }

    // This runs while the actor system starts, before the mesh has any actors.
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        _setup.Mesh.View.Endpoints.RemotingListener = TryAccept;
        _setup.Mesh.View.Ending.WaitForTransport = WaitForFlushAsync;
        if (_access.IsDynamic)
            _revocations = System.Scheduler.Advanced.ScheduleRepeatedlyCancelable(CheckInterval, CheckInterval, () => _access.CloseRevoked());
        return Task.FromResult((_address, _associations));
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        if (!PeerId.TryParse(remoteAddress.Host, out PeerId member) || remoteAddress.Port != Port)
            throw new InvalidAssociationException($"{remoteAddress} is not the address of a member; create it with mesh.AddressOf(id, systemName)");
        // An association carries messages both ways, so opening one grants the same access as accepting one.
        if (!_access.IsAllowed(member))
            throw new InvalidAssociationException($"member {member} is not allowed; add it with Allow in WithPeerPigeonRemoting");
        try
        {
            return Wrap(await _setup.Mesh.OpenRemotingAsync(member), remoteAddress);
        }
        catch (MeshException error)
        {
            throw new InvalidAssociationException(error.Message, error);
        }
    }

    // Akka.Remote has written its last frames. The listener stays registered, so that the mesh flushes the tunnels before it leaves.
    public override Task<bool> Shutdown()
    {
        _revocations?.Cancel();
        _flushed.TrySetResult();
        return Task.FromResult(true);
    }

    // Akka.Remote abandons its shutdown after this timeout, possibly without calling Shutdown.
    private async Task WaitForFlushAsync() => await _flushed.Task
        .WaitAsync(System.Settings.Config.GetTimeSpan("akka.remote.shutdown-timeout"), TimeProvider.System)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private bool TryAccept(Tunnel tunnel)
    {
        if (_flushed.Task.IsCompleted)
            return false;
        if (!_access.IsAllowed(tunnel.Peer))
        {
            MeshLog.AssociationRefused.To(_access.Log, tunnel.Peer, "it is not allowed in WithPeerPigeonRemoting");
            return false;
        }

        _ = AcceptAsync(new(tunnel, _setup.Mesh.View.Overlay));
        return true;
    }

    // As with TCP, the name of the remote system is known only after Akka.Remote's handshake.
    private async Task AcceptAsync(ServiceStream stream) =>
        (await _associations.Task).Notify(new InboundAssociation(Wrap(stream, AddressOf(stream.Tunnel.Peer, System.Name))));

    private TunnelAssociation Wrap(ServiceStream stream, Address remote) => new(_address, remote, stream, _access);
}

/// <summary>Passes the mesh and the options to the transport, which Akka.Remote creates by reflection.</summary>
internal sealed class MeshTransportSetup(PeerPigeonMesh mesh, MeshRemotingOptions options) : Setup
{
    public PeerPigeonMesh Mesh => mesh;

    public MemberAccess Access { get; } = new(options);
}
