using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Ports;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Opens and closes what the actors of one mesh use: forwarded ports, connectors, stores and encryption keys.</summary>
/// <remarks>Closing also works after an opening that has failed halfway.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The cancellation source has no timer.")]
internal sealed class MeshResources(PeerSetup peer, PeerPigeonMesh mesh, MeshEnvironment environment, MeshClock clock, ILoggingAdapter log)
{
    private static readonly TimeSpan KeyExpiryInterval = TimeSpan.FromHours(1), ActorTimeout = TimeSpan.FromSeconds(2);

    private readonly MeshView _view = mesh.View;
    private readonly CancellationTokenSource _storesClosing = new();
    private MeshConnectors? _connectors;
    private MessageCipher? _cipher;
    private ITimer? _keyExpiry;
    private RoomMemory? _memory;

    /// <param name="room">The name of a mesh that is opened at run time; null for a declared one.</param>
    /// <returns>The dependencies of the mesh's actors.</returns>
    public async Task<MeshPorts> OpenAsync(ActorSystem system, MeshSettings settings, string? room)
    {
        if (room is not null)
            _memory = environment.SharedMemory?.Open(room, hasFiles: peer.State is not null);
        if (environment.ForwardsPorts && !peer.Options.IsDrain)
            BindForwardedPorts(settings);
        _connectors = await environment.OpenConnectorsAsync(system, mesh, peer.Options, settings);
        if (peer.Key is not null)
            OpenCipher();

        MeshPorts ports = new()
        {
            Signaling = _connectors.Signaling,
            Links = _connectors.Links,
            Lan = _connectors.Lan,
            Traversal = _connectors.Traversal,
            Key = peer.Key,
            Cipher = _cipher,
            Verifier = environment.GetVerifier(system),
            Networks = _view.Networks,
            Managed = _view.Managed,
            Heap = _view.Runtime.Heap,
            Memory = _memory,
            NewRandom = environment.NewRandom,
            WallClock = environment.WallClock,
        };
        if (peer.State is not null)
            ports = await AddStoresAsync(ports, peer.State, settings);
        return environment.Adapt(ports);
    }

    /// <summary>Closes everything but the connectors. The actors may still be running.</summary>
    public async Task CloseAsync()
    {
        _memory?.Close();
        _view.Runtime.Ports?.Dispose();
        if (_view.Runtime.Stores is { } stores)
            await CloseStoresAsync(stores);
        _keyExpiry?.Dispose();
        _cipher?.Dispose();
    }

    /// <summary>Frees the connectors, after the actors have stopped.</summary>
    public ValueTask ReleaseConnectorsAsync() => _connectors?.ReleaseAsync() ?? ValueTask.CompletedTask;

    private void BindForwardedPorts(MeshSettings settings)
    {
        ForwardedPorts ports = new(mesh, _view);
        _view.ChangeRuntime(runtime => runtime with { Ports = ports });
        ports.Bind(settings.Services);
        if (peer.State is null && settings.Services.Expose is [var exposed, ..])
            MeshLog.ExposedWithoutState.To(log, exposed.Service);
    }

    private void OpenCipher()
    {
        Func<TimeSpan> monotonic = () => clock.Now - MonotonicTime.Start;
        MessageCipher cipher = peer.State?.OpenCipher(monotonic, log) ?? environment.CreateCipher(monotonic);
        _cipher = cipher;
        _keyExpiry = environment.Timers.CreateTimer(_ => cipher.EraseExpired(clock.UtcNow), state: null, TimeSpan.Zero, KeyExpiryInterval);
    }

    private async Task<MeshPorts> AddStoresAsync(MeshPorts ports, IStateDirectory state, MeshSettings settings)
    {
        IStateStores stores = await state.OpenStoresAsync(_view, settings, clock, log);
        _view.ChangeRuntime(runtime => runtime with { Stores = stores });
        return ports with
        {
            Records = stores.Records,
            Documents = stores.Documents,
            DocumentsClosing = _storesClosing.Token,
            LanMemory = stores.Lan,
            Members = stores.Members,
        };
    }

    private async Task CloseStoresAsync(IStateStores stores)
    {
        stores.Members.Save(clock.UtcNow.ToUnixTimeMilliseconds());
        _storesClosing.CancelInline();

        // The replies follow the messages in progress, which may still read the file.
        Task documentsIdle = environment.Timers.AskAtMostAsync(_view.Documents.Actor, new Identify(null), ActorTimeout);
        Task queueIdle = environment.Timers.AskAtMostAsync(_view.Queue.Durable, new Identify(null), ActorTimeout);
        await documentsIdle;
        await queueIdle;
        await stores.DisposeAsync();
    }
}
