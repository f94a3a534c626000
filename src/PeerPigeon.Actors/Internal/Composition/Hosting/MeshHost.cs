using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Internal.Base.Access;
using PeerPigeon.Actors.Internal.Base.Diagnostics;
using PeerPigeon.Actors.Internal.Base.Members;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Base.Serialization;
using PeerPigeon.Actors.Internal.Base.Settings;
using PeerPigeon.Actors.Internal.Base.State;
using PeerPigeon.Actors.Internal.Composition.Events;
using PeerPigeon.Actors.Internal.Composition.Hosting;
using PeerPigeon.Actors.Internal.Composition.Telemetry;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Owns the resources of one mesh (key, state directory and stores), starts its actor and shuts it down gracefully.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The cancellation sources have no timers.")]
internal sealed partial class MeshHost
{
    private const string SerializationCheckUnsupported = "akka.actor.serialize-messages is on, but the actors of a mesh exchange sockets and "
        + "callbacks, which cannot be serialized; turn it off in a host that calls WithPeerPigeon";

    private readonly MeshOptions _options;
    private readonly PeerState? _state;
    private readonly PreferenceWriter? _keeper;
    private readonly EcdsaPeerKey? _key;
    private readonly MeshView _view;
    private readonly HandlerQueue _handlers = new();
    private bool _isClaimed;      // by the start, or by the release of a mesh that never started
    private SqliteRecordStorage? _records;
    private SqliteDocumentStorage? _documents;
    private MessageCipher? _cipher;
    private BackgroundFile? _lanFile, _membersFile;
    private MeshContext? _context;
    private MeshClock? _clock;
    private ITimer? _keyExpiry;
    private readonly IDisposable _traced;
    private IDisposable? _metered;
    private MeshConnectors? _connectors;
    private ShutdownSequence? _shutdown;
    private IActorRef? _actor;

    private MeshHost(MeshOptions options, PeerId self, PeerState? state, EcdsaPeerKey? key, EffectiveMeshOptions choices, ManagedNetwork? managed)
    {
        _options = options;
        _state = state;
        _key = key;
        _drained = new(() => Mesh!.DrainAsync(_leaving.Token));
        _closed = new(LeaveAndReleaseAsync);
        HubUrlTokens tokens = new();
        Uri? hub = choices.Hub is null ? null : tokens.Remove(choices.Hub);
        _view = new(new MeshStatus
        {
            PeerId = self,
            Name = options.Name,
            NodeType = options.NodeType ?? NodeType.Member,
            Tags = options.Tags.ToImmutableSortedDictionary(StringComparer.Ordinal),
            NetworkName = choices.Network,
            OriginalNetworkName = choices.Network,
            AllowGlobalFallback = choices.AllowGlobalFallback,
            SignalingUrl = hub,
            MinPeers = options.MinPeers,
            MaxPeers = options.MaxPeers,
            AutoConnect = options.AutoConnect,
            EncryptsDirectMessages = key is not null,
            Hub = new(Connected: false, hub, HomeCount: null),
        })
        {
            Handlers = _handlers,
            HubTokens = tokens,
            Serializer = MeshSerializer.For(options),
            Networks = options.NetworkKey is null
                ? null
                : new(EffectiveMeshOptions.KeyOf(options), static () => new SecureRandom(), new WallClockProvider(GetUtcNow)) { Ring = managed },
            Managed = managed,
        };
        _traced = MeshTracer.Watch(_view);
        if (state is not null)
        {
            _keeper = new(state, GetUtcNow, options.Hubs, tokens);
            _view.StatusNoted += _keeper.OnStatus;
        }

        Mesh = new(_view, _keeper)
        {
            IsFallbackChosen = options.GivenAllowGlobalFallback is not null || state?.Preferences.AllowGlobalFallback is not null,
            IsNetworkConfigured = options.GivenNetworkName is not null,
            IsGlobalByRoomName = options.IsGlobalByRoomName,
        };
    }

    public PeerPigeonMesh Mesh { get; }

    /// <summary>Null until the mesh has started.</summary>
    public MeshPubSub? PubSub { get; private set; }

    /// <inheritdoc cref="MeshContext.Room" />
    private string? Room { get; init; }

    private Action<ILoggingAdapter>? WarnOfLocation { get; init; }

    private RosterFiles? RosterFiles { get; init; }

    /// <summary>Whether the options of this member of a managed network would, without its state directory, select an unmanaged one.</summary>
    private bool NamesUnmanagedNetwork { get; init; }

    /// <param name="options">The options, whose state path is made absolute.</param>
    /// <param name="services">The services of the host; null without one.</param>
    /// <param name="room">The name of a mesh that is opened at run time; null for a declared one.</param>
    public static MeshHost Create(MeshOptions options, IServiceProvider? services = null, string? room = null)
    {
        Action<ILoggingAdapter>? warnOfLocation = StateLocation.Resolve(options, services);
        RoomOptions.ChooseNetwork(options);
        options.CheckSerialization ??= services?.GetService<IHostEnvironment>()?.IsDevelopment();
        options.Validate();

        // Before the directory is opened, which would create a key where a volume has failed to mount. An interrupted restore may bring the roster.
        ManagedSetup.CheckRequirement(options, options.IsManaged || StateRestore.IsPendingIn(options.StatePath));
        PeerId given = options.PeerId is null ? default : PeerId.Parse(options.PeerId);

        // A room starts at once, so it neither takes a directory over nor gives one up.
        Func<string, PeerState> open = room is null ? UnstartedStateDirectories.Open : PeerState.Open;
        PeerState? state = options.StatePath is null ? null : open(options.StatePath);
        try
        {
            EcdsaPeerKey? key = options.PeerId is null ? state?.Key ?? EcdsaPeerKey.Create() : null;
            PeerId self = key?.Id ?? given;
            RosterFiles? files = state is null ? null : new(options.StatePath!);
            bool isNamed = options is { GivenNetworkName: not null, RequireManagedNetwork: false } && string.IsNullOrWhiteSpace(options.Invitation);
            (ManagedNetwork? managed, options) = files is null
                ? (null, options)
                : ManagedSetup.Open(options, files, state!.Key, new EcdsaSignatureVerifier(), new SecureRandom());
            ManagedSetup.CheckRequirement(options, isManaged: managed is not null);
            if (managed is null && state is not null)
                options = EffectiveMeshOptions.WithSavedHub(options, state.Preferences);
            EffectiveMeshOptions.RequireKnownNetwork(options, state);
            EffectiveMeshOptions choices = EffectiveMeshOptions.Of(options, state?.Preferences ?? PeerPreferences.Empty);
            // Save the id before any other peer learns it.
            if (state is not null && !(state.Preferences.Ids is [var last, ..] && last == self))
                state.Save(state.Preferences.WithId(self));
            return new(options, self, state, key, choices, managed)
            {
                RosterFiles = files, NamesUnmanagedNetwork = isNamed && managed is not null, Room = room, WarnOfLocation = warnOfLocation,
            };
        }
        catch
        {
            state?.Dispose();
            throw;
        }
    }

    private DateTimeOffset GetUtcNow() => _clock?.UtcNow ?? MeshClock.SystemUtcNow;

    private MessageCipher OpenCipher(ILoggingAdapter log, Func<TimeSpan> monotonic)
    {
        if (_options.StatePath is not { } directory)
            return new([]) { Monotonic = monotonic };
        MessageCipher cipher = EncryptionKeyFile.Open(
            directory, monotonic, error => MeshLog.PreferencesNotWritten.To(log, directory, error.Message), out string? damaged);
        if (damaged is not null)
            MeshLog.StateDamaged.To(log, damaged);
        return cipher;
    }

    /// <summary>Starts the mesh.</summary>
    /// <param name="system">The actor system to run in.</param>
    /// <param name="supervisor">The parent actor of all meshes.</param>
    /// <param name="shutdown">Closes the mesh when the host or the actor system stops.</param>
    /// <param name="network">Replaces the sockets in a test.</param>
    public async Task StartAsync(ActorSystem system, IActorRef supervisor, ShutdownSequence shutdown, IHostNetwork? network = null)
    {
        ObjectDisposedException.ThrowIf(Interlocked.Exchange(ref _isClaimed, true), this);
        try
        {
            if (system.Settings.SerializeAllMessages)
                throw new ConfigurationException(SerializationCheckUnsupported);
            if (_state is not null && Room is null)
                UnstartedStateDirectories.Start(_options.StatePath!, _state);
            // First, so that a stopping host waits for this start, and no two meshes get the sockets of one id.
            shutdown.Add(this);
            _shutdown = shutdown;
            Func<DateTimeOffset>? wallClock = network is null ? null : network.GetUtcNow;
            MeshClock clock = new(system.Scheduler, wallClock);
            _clock = clock;
            UndeliveredMessages.Watch(system);
            ILoggingAdapter log = RoomLog.Wrap(Logging.GetLogger(system, typeof(MeshHost)), Room);
            WarnOfLocation?.Invoke(log);
            foreach (string warning in new[] { _state?.Warning, RosterFiles?.Warning }.OfType<string>())
                MeshLog.StateDamaged.To(log, warning);
            if (_keeper is not null)
                _keeper.WriteFailed += error => MeshLog.PreferencesNotWritten.To(log, _options.StatePath, error.Message);
            long memory = network is null ? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes : MemoryBudget.AmpleBytes;
            MeshSettings settings = MeshSettings.Parse(system.Settings.Config, _options, memory);
            _view.Budget = settings.Memory;
            _view.Heap = HeapGuard.Of(memory);
            if (Room is not null)
                _view.Heap?.RequireSpaceForRoom(Room);
            _view.Overlay.Publish(settings.Describe(_view.Status));

            // Such a mesh connects without being asked to, which must not include a hub that an earlier run has saved.
            if (settings.Lan is not null && _options.Hubs.IsEmpty)
                _view.Overlay.Publish(_view.Status with { SignalingUrl = null, Hub = new(Connected: false, Url: null, HomeCount: null) });
            _view.Documents.Settings = settings.Documents;
            _handlers.Capacity = settings.EventsWaiting;
            _view.Ports = new(Mesh, _view);
            _view.Ports.Bind(settings.Services);
            if (_options.StatePath is null && settings.Services.Expose is [var exposed, ..])
                MeshLog.ExposedWithoutState.To(log, exposed.Service);
            if (NamesUnmanagedNetwork)
                MeshLog.ManagedNetworkNamed.To(log, _options.NetworkName);
            EffectiveMeshOptions.WarnOfImplicitNetwork(_options, _view.Status.OriginalNetworkName, log);
            WarnOfFallback(log);
            MeshConnectors connectors = network?.Connect(Mesh.PeerId, usesLan: settings.Lan is not null) ?? await OpenSocketsAsync(system, settings);
            _connectors = connectors;
            if (_options.StatePath is { } directory)
            {
                StateLocation.WarnIfExposed(directory, log);
                _records = await SqliteRecordStorage.OpenAsync(
                    Path.Combine(directory, SqliteRecordStorage.FileName),
                    new SqliteRecordOptions
                    {
                        Sync = settings.Dht.Sync, MaxFileBytes = settings.Dht.FileBytes, ClockMayBeAhead = true, MayOpenLater = true,
                        HasExisted = _state!.HadRecords,
                    },
                    GetUtcNow());
                if (_records.Fault is { } inUse)
                    MeshLog.RecordsInUse.To(log, inUse);
                await _keeper!.SaveHasRecordsAsync();
                _documents = SqliteDocumentStorage.Of(
                    Path.Combine(directory, SqliteDocumentStorage.FileName),
                    new SqliteRecordOptions { Sync = settings.Dht.Sync, MaxFileBytes = settings.Dht.FileBytes },
                    warning => MeshLog.RecordsDamaged.To(log, warning));
                _documents.RefuseIndex = _view.Heap is { } heap ? heap.RefuseIndex : null;
                _view.Stores = new(directory, _state, RosterFiles!, _view.Managed, _records, _documents, clock);
                foreach (string loss in _view.Stores.Losses)
                    MeshLog.RecordsDamaged.To(log, $"{loss} (reported until pigeon store clear-losses)");
                _lanFile = settings.Lan is null ? null : new(
                    Path.Combine(directory, LanFile.FileName), StateFiles.MaxBytes,
                    error => MeshLog.LanTrouble.To(log, $"{LanFile.FileName} cannot be written: {error.Message}"));
                _membersFile = new(
                    Path.Combine(directory, MemberTableFile.Name), MemberTableFile.MaxBytes,
                    error => MeshLog.PreferencesNotWritten.To(log, directory, error.Message));
                Mesh.StorageFault = () => _records.Fault ?? _documents.Fault;
                Mesh.DiskShortage = () => _documents.Shortage;
            }

            _cipher = _key is null ? null : OpenCipher(log, () => clock.Elapsed);
            _keyExpiry = TimeProvider.System.CreateTimer(
                _ => _cipher?.EraseExpired(GetUtcNow()), null, TimeSpan.Zero, TimeSpan.FromHours(1));
            var ports = new MeshPorts
            {
                Networks = _view.Networks,
                Managed = _view.Managed,
                Cipher = _cipher,
                Heap = _view.Heap,
                Signaling = connectors.Signaling,
                Traversal = connectors.Traversal,
                Lan = connectors.Lan,
                LanMemory = _lanFile is null ? new() : LanFile.Open(_lanFile),
                Members = _membersFile is null ? new() : new(_membersFile.Content, _membersFile.Write),
                Links = connectors.Links,
                Key = _key,
                Verifier = SharedSockets.Of(system).Verifier,
                Records = _records ?? (IRecordStorage)new MemoryRecordStorage(),
                Documents = _documents ?? (IDocumentStorage)new MemoryDocumentStorage(),
                DocumentsClosing = _closing.Token,
                NewRandom = static () => new SecureRandom(),
                WallClock = wallClock,
            };
            MeshContext context = _context = new(Mesh.PeerId, ports, settings, new MeshCounters())
            {
                FormerIds = _state?.FormerIds(Mesh.PeerId) ?? [],
                NetworkSecret = _options.NetworkSecret,
                Room = Room,
                Hubs = [.. _options.Hubs.Select(_view.HubTokens.Remove).Distinct()],
            };
            // The mesh actor starts asynchronously, but the status must show losses as soon as the host has started.
            _view.SetCounters(context.Counters);
            bool unlisted = _options.IsUnlisted(_view.Status.AllowGlobalFallback);
            object answer = await supervisor.Ask<object>(
                new MeshSupervisor.StartMesh(context, _view, unlisted), Timeout.InfiniteTimeSpan, _givingUp.Token);
            if (answer is not MeshSupervisor.MeshStarted started)
                throw new InvalidOperationException(((MeshProtocol.Refused)answer).Message);

            _actor = started.Mesh;
            // The name of a stopped actor is not free at once, and a room may reopen with the same id.
            PubSub = new(system, Mesh, Room is null ? $"pigeon-mediator-{Mesh.PeerId}" : null, Room);
            _metered = MeshMeters.Add(_view, context.Counters, () => Mesh.StorageFault() is not null);
            // Before Attach, so that calls which have waited for the start find the mesh connecting.
            Task connecting = _options.ProgramConnects || _options.IsRoom ? Task.CompletedTask : AutoConnectAsync();
            Mesh.Attach(started.Mesh, settings.Router.InFlight);
            _view.Ports.Start();
            await connecting;
            _started.SetResult(true);
        }
        catch (Exception error)
        {
            Mesh.Fail(error);
            await UndoStartAsync();
            throw;
        }
    }

    /// <summary>Starts to connect, if the options ask for that and give a way.</summary>
    public Task AutoConnectAsync()
    {
        bool canConnect = !_options.Hubs.IsEmpty || _context!.Settings.Lan is not null;
        return _options.AutoConnect && canConnect ? Mesh.ConnectAsync(hub: null, CancellationToken.None) : Task.CompletedTask;
    }

    private async Task<MeshConnectors> OpenSocketsAsync(ActorSystem system, MeshSettings settings)
    {
        SharedSockets sockets = SharedSockets.Of(system);
        ImmutableArray<ILinkTransport> links = await sockets.LinksAsync();
        WebRtcLinkTransport? webRtc = links.OfType<WebRtcLinkTransport>().FirstOrDefault();
        _view.Overlay.PublishDtls(webRtc?.Dtls);
        ISignalingConnector signaling = _view.HubTokens.RestoreIn(sockets.SignalingOf(_options, _view.Managed?.Hubs));
        NatTraversal traversal = sockets.TraversalOf(Mesh.PeerId, links, signaling);
        Mesh.StunServers = () => sockets.StunServers.Union(traversal.StunServers, StringComparer.Ordinal);
        if (settings.Lan is not null)
            webRtc?.EndpointsOf(Mesh.PeerId)?.OfferLinkLocal();
        return new(signaling, links, settings.Lan is { } lan ? sockets.LanOf(lan) : null, ReleaseAsync, traversal);

        // Relayed links need the traversal until they have all closed.
        async ValueTask ReleaseAsync()
        {
            if (webRtc is not null)
                await webRtc.ReleaseAsync(Mesh.PeerId);
            traversal.Dispose();
        }
    }

    // Fallback is on by default. Warn a user who never chose it that messages meant for the home network will reach other peers.
    private void WarnOfFallback(ILoggingAdapter log)
    {
        _view.StatusNoted += Watch;

        void Watch(MeshStatusChanged change)
        {
            if (change is not { Change: MeshStatusChange.Network, Status.IsInFallbackMode: true })
                return;
            _view.StatusNoted -= Watch;
            if (!Mesh.IsFallbackChosen)
                MeshLog.FellBackUnasked.To(log, change.Status.OriginalNetworkName);
        }
    }
}
