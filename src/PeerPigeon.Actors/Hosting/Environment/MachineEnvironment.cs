using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>
/// The machine that the process runs on, with its threads, clock, files and sockets. A test replaces the network, the date and the memory of a real
/// host by registering a subclass as a service of this type.
/// </summary>
internal class MachineEnvironment : MeshEnvironment
{
    protected MachineEnvironment()
    {
    }

    public static MachineEnvironment Instance { get; } = new();

    public sealed override TimeProvider Timers => TimeProvider.System;

    public override Func<DateTimeOffset>? WallClock => null;

    public sealed override TaskScheduler Scheduler => TaskScheduler.Default;

    public override long MemoryBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public override ProcessMemory? SharedMemory => ProcessMemory.Current;

    public sealed override bool ForwardsPorts => true;

    public sealed override string? LabStatusDirectory => Environment.GetEnvironmentVariable(LabStatusFile.Variable);

    public sealed override IHandlers CreateHandlers() => new HandlerQueue();

    public sealed override HandlerTurns GetTurns(ActorSystem system, int limit) => SystemMeshes.Of(system).GetTurns(limit);

    public sealed override Random NewRandom() => new SecureRandom();

    public sealed override IPeerKey CreateKey() => EcdsaPeerKey.Create();

    public sealed override MessageCipher CreateCipher(Func<TimeSpan> monotonic) => new([]) { Monotonic = monotonic };

    public sealed override ISignatureVerifier GetVerifier(ActorSystem? system) =>
        system is null ? new EcdsaSignatureVerifier() : SharedSockets.Of(system).Verifier;

    public sealed override bool HasRoster(string statePath) => RosterFiles.ExistIn(statePath);

    public sealed override bool HasPendingRestore(string statePath) => StateRestore.IsPendingIn(statePath);

    public sealed override IStateDirectory? OpenState(PeerOptions options, bool isRoom) =>
        options.StatePath is { } path ? new DiskStateDirectory(path, isRoom, options.HasSharedStatePath) : null;

    public override async Task<MeshConnectors> OpenConnectorsAsync(
        ActorSystem system, PeerPigeonMesh mesh, PeerOptions options, MeshSettings settings)
    {
        SharedSockets sockets = SharedSockets.Of(system);
        ImmutableArray<ILinkTransport> links = await sockets.LinksAsync();
        WebRtcLinkTransport? webRtc = links.OfType<WebRtcLinkTransport>().FirstOrDefault();
        mesh.View.Overlay.PublishDtls(webRtc?.Dtls);

        ISignalingConnector signaling = mesh.View.HubTokens.RestoreIn(sockets.SignalingOf(options, mesh.View.Managed?.Hubs));
        NatTraversal traversal = sockets.TraversalOf(mesh.PeerId, links, signaling);
        mesh.StunServers = () => sockets.StunServers.Union(traversal.StunServers, StringComparer.Ordinal);

        ILanPort? lan = null;
        if (settings.Lan is not null)
        {
            webRtc?.EndpointsOf(mesh.PeerId)?.OfferLinkLocal();
            lan = sockets.LanOf(settings.Lan);
        }

        return new MeshConnectors(signaling, links, lan, ReleaseAsync, traversal);

        // Relayed links need the traversal until they have all closed.
        async ValueTask ReleaseAsync()
        {
            if (webRtc is not null)
                await webRtc.ReleaseAsync(mesh.PeerId);
            traversal.Dispose();
        }
    }
}
