using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The life cycle of one mesh. Hosts, rooms, test peers and simulated peers all run it, each in a <see cref="MeshEnvironment"/>.</summary>
/// <remarks>
/// <code>
/// Create ──StartAsync──► running ──DrainAsync──► drained ──CloseAsync──► closed
///    └──Release──► closed   └──AbortAsync──► closed
/// </code>
/// <see cref="PeerSetup"/> reads the state directory, <see cref="MeshResources"/> opens what the actors use, and <see cref="CleanStop"/> leaves the
/// network.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The cancellation sources have no timers.")]
internal sealed partial class MeshHost
{
    private const string SerializationCheckUnsupported = "akka.actor.serialize-messages is on, but the actors of a mesh exchange sockets and "
        + "callbacks, which cannot be serialized; turn it off in a host that calls WithPeerPigeon";

    private readonly PeerSetup _peer;
    private readonly string? _room;
    private readonly MeshView _view;
    private readonly PreferenceWriter? _preferences;
    private readonly IDisposable _tracer;
    private MeshEnvironment _environment;
    private string? _intendedStatePath;      // if the state is kept in an earlier location
    private bool _isClaimed;      // by the start, or by the release of a mesh that never started

    // The start sets these in order. If it fails, the later ones stay null.
    private ShutdownSequence? _shutdown;
    private MeshClock? _clock;
    private ILoggingAdapter _log = NoLogger.Instance;
    private MeshResources? _resources;
    private MeshContext? _context;
    private IActorRef? _actor;

    private MeshHost(PeerSetup peer, MeshEnvironment environment, string? room)
    {
        _peer = peer;
        _environment = environment;
        _room = room;
        _drained = new Lazy<Task>(() => Mesh!.DrainAsync(_environment.Timers, _leaving.Token));
        _closed = new Lazy<Task>(LeaveAndReleaseAsync);
        _view = CreateView();
        _tracer = MeshTracer.Watch(_view);
        if (peer.State is not null)
        {
            _preferences = new PreferenceWriter(peer.State.Preferences, GetUtcNow, Options.Hubs, _view.HubTokens);
            _preferences.WriteFailed += error => MeshLog.PreferencesNotWritten.To(_log, Options.StatePath, error.Message);
            _view.Events.StatusNoted += _preferences.OnStatus;
        }

        Mesh = new PeerPigeonMesh(_view, _preferences) { IsNetworkConfigured = Options.NetworkName is not null };
    }

    /// <summary>The public API. Calls that are made before the start wait for it.</summary>
    public PeerPigeonMesh Mesh { get; }

    /// <summary>Null until the mesh starts.</summary>
    public MeshPubSub? PubSub { get; private set; }

    /// <inheritdoc cref="PubSub" />
    public ActorSystem? System { get; private set; }

    /// <summary>The counters that the actors update.</summary>
    public MeshCounters Counters { get; } = new();

    /// <inheritdoc cref="PeerSetup.Given" />
    public PeerOptions GivenOptions => _peer.Given;

    private PeerOptions Options => _peer.Options;

    /// <summary>Creates a mesh on this machine, and locks its state directory.</summary>
    /// <param name="services">The services of the host; null without one.</param>
    /// <param name="room">The name of a mesh that is opened at run time; null for a declared one.</param>
    public static MeshHost Create(PeerOptions options, IServiceProvider? services = null, string? room = null)
    {
        options = options with { EnableDetailedErrors = options.EnableDetailedErrors ?? services?.GetService<IHostEnvironment>()?.IsDevelopment() };
        if (services?.GetService<ISimulatedMachine>() is { } simulated)
            return simulated.CreateMesh(options, room);

        (string? used, string? intended) = StateLocation.Resolve(options.StatePath, services);
        StateLocation.RequireOutsideWebRoot(used, services);
        MeshHost host = CreateIn(MachineEnvironment.Instance, options with { StatePath = used }, room);
        host._intendedStatePath = intended == used ? null : intended;
        return host;
    }

    /// <summary>Creates a mesh in any environment, and locks its state directory.</summary>
    /// <param name="room">The name of a mesh that is opened at run time; null for a declared one.</param>
    public static MeshHost CreateIn(MeshEnvironment environment, PeerOptions options, string? room = null)
    {
        PeerSetup peer = PeerSetup.Open(options, environment, isRoom: room is not null);
        try
        {
            return new MeshHost(peer, environment, room);
        }
        catch
        {
            peer.State?.Dispose();
            throw;
        }
    }

    /// <summary>Starts the mesh. If that fails, its calls fail too, and everything is released.</summary>
    /// <param name="supervisor">The parent actor of all meshes.</param>
    /// <param name="shutdown">Closes the mesh when the host or the actor system stops.</param>
    /// <param name="machine">A test's replacement for this machine. It is a service, and <see cref="Create"/> may run before those exist.</param>
    public async Task StartAsync(ActorSystem system, IActorRef supervisor, ShutdownSequence shutdown, MachineEnvironment? machine = null)
    {
        bool isFirst = TryClaim();
        ObjectDisposedException.ThrowIf(!isFirst, this);
        _environment = machine ?? _environment;
        try
        {
            EnterSystem(system, shutdown);
            MeshSettings settings = ApplySettings(system);
            if (settings.Messaging.HostHandlers > 0)
                JoinTurns(_environment.GetTurns(system, settings.Messaging.HostHandlers));
            // The name of a stopped actor is not free at once, and a room may reopen with the same id.
            PubSub = new MeshPubSub(system, Mesh, _room is null ? $"pigeon-mediator-{Mesh.PeerId}" : null, _room);
            _context = await OpenResourcesAsync(system, settings);
            _actor = await StartActorAsync(supervisor, _context);
            if (_environment.ReportsMetrics && !Options.IsDrain)
                ReportMetrics(system, settings);
            if (_environment.LabStatusDirectory is { Length: > 0 } directory && !Options.IsDrain)
                ReportToLab(directory);
            await AcceptCallsAsync(_actor, settings);
            WatchUnusedDirectories(system, supervisor);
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
        bool canConnect = !Options.Hubs.IsEmpty || _context!.Settings.Lan is not null;
        return Options.AutoConnectOrDefault && canConnect ? Mesh.ConnectAsync(hub: null, CancellationToken.None) : Task.CompletedTask;
    }

    private DateTimeOffset GetUtcNow() => _clock?.UtcNow ?? _environment.WallClock?.Invoke() ?? MeshClock.SystemUtcNow;

    private bool TryClaim() => !Interlocked.Exchange(ref _isClaimed, true);

    private MeshView CreateView()
    {
        HubUrlTokens tokens = new();
        Uri? hub = _peer.Choices.Hub is { } url ? tokens.Remove(url) : null;
        MeshView view = new(_peer.CreateStatus(hub))
        {
            Events = new() { Handlers = _environment.CreateHandlers() },
            HubTokens = tokens,
            Serializer = MeshSerializer.Of(Options.Serializer),
            Networks = Options.NetworkKey is null ? null : CreateNetworkCiphers(),
            Managed = _peer.Managed,
            Room = _room,
        };
        view.Messaging.Scheduler = _environment.Scheduler;
        view.Messaging.Errors.AreDetailed = Options.EnableDetailedErrors == true;
        return view;
    }

    private NetworkCiphers CreateNetworkCiphers() =>
        new(EffectiveMeshOptions.KeyOf(Options), _environment.NewRandom, new WallClockProvider(GetUtcNow)) { Ring = _peer.Managed };

    private void EnterSystem(ActorSystem system, ShutdownSequence shutdown)
    {
        if (system.Settings.SerializeAllMessages)
            throw new ConfigurationException(SerializationCheckUnsupported);

        System = system;
        _clock = new MeshClock(system.Scheduler, _environment.WallClock);
        _log = RoomLog.Wrap(Logging.GetLogger(system, typeof(MeshHost)), _room);
        if (_intendedStatePath is not null)
            MeshLog.StateKeptInPlace.To(_log, GivenOptions.StatePath, _intendedStatePath);
        _peer.State?.OnStarting(_log);

        // Before anything is opened, so that a stopping host waits for this start, and no two meshes get the sockets of one id.
        shutdown.Add(this);
        _shutdown = shutdown;
    }

    private MeshSettings ApplySettings(ActorSystem system)
    {
        long memory = _environment.MemoryBytes;
        MeshSettings settings = MeshSettings.Parse(system.Settings.Config, Options, memory);
        HeapGuard? heap = HeapGuard.Of(memory);
        _view.ChangeRuntime(runtime => runtime with { Budget = settings.Memory, Heap = heap });
        if (_room is not null)
            heap?.RequireSpaceForRoom(_room, _environment.SharedMemory?.NativeBytes ?? 0);

        _view.Documents.Settings = settings.Documents;
        if (_view.Events.Handlers is HandlerQueue handlers)
            handlers.Capacity = settings.EventsWaiting;
        _view.Overlay.Publish(settings.Describe(_view.Status));

        // Such a mesh connects without being asked to, which must not include a hub that an earlier run has saved.
        bool isLanOnly = settings.Lan is not null && Options.Hubs.IsEmpty;
        if (isLanOnly)
            _view.Overlay.Publish(_view.Status with { SignalingUrl = null, Hub = new(Connected: false, Url: null, HomeCount: null) });
        return settings;
    }

    private void JoinTurns(HandlerTurns ofHost)
    {
        MeshTurns turns = new(ofHost);
        _view.Endpoints.Turns = turns;
        _view.Ending.Ended.UnsafeRegister(_ => turns.Close(), null);
    }

    private async Task<MeshContext> OpenResourcesAsync(ActorSystem system, MeshSettings settings)
    {
        _resources = new MeshResources(_peer, Mesh, _environment, _clock!, _log);
        MeshPorts ports = await _resources.OpenAsync(system, settings, _room);
        if (_preferences is not null)
        {
            NetworkName? named = Mesh.IsNetworkConfigured ? Mesh.OriginalNetworkName : default(NetworkName?);
            await _preferences.SaveStartAsync(named, MissingOptions.ProtectionOf(Options));
        }

        return new MeshContext(Mesh.PeerId, ports, settings, Counters)
        {
            FormerIds = _peer.FormerIds.Union(_environment.FormerIds),
            IsIdEnding = () => _peer is { Key: not null, State: null } && _view.Ending.HasBegun,
            NetworkSecret = Options.NetworkSecret,
            Room = _room,
            Hubs = [.. Options.Hubs.Select(_view.HubTokens.Remove).Distinct()],
        };
    }

    private async Task<IActorRef> StartActorAsync(IActorRef supervisor, MeshContext context)
    {
        // The mesh actor starts asynchronously, but the status must show losses as soon as the host has started.
        _view.ChangeRuntime(runtime => runtime with { Counters = Counters });
        MeshSupervisor.StartMesh start = new(context, _view, Options.IsUnlisted(_view.Status.AllowGlobalFallback));
        object answer = await supervisor.Ask<object>(start, Timeout.InfiniteTimeSpan, _givingUp.Token);
        return answer is MeshSupervisor.MeshStarted started
            ? started.Mesh
            : throw new InvalidOperationException(((MeshProtocol.Refused)answer).Message);
    }

    // Until the mesh ends, which it also does if its actor system terminates without closing it.
    private void ReportMetrics(ActorSystem system, MeshSettings settings)
    {
        UndeliveredMessages.Watch(system);
        IDisposable metrics = MeshMeters.Add(_view, Counters, () => _view.StorageFault is not null, settings.MaxMeteredRooms);
        _view.Ending.Ended.UnsafeRegister(_ => metrics.Dispose(), null);
    }

    private void ReportToLab(string directory)
    {
        LabStatusFile file = new(directory, _view, Timers);
        _view.Ending.Ended.UnsafeRegister(_ => file.Dispose(), null);
    }

    private Task AcceptCallsAsync(IActorRef actor, MeshSettings settings)
    {
        // Before Attach, so that calls which have waited for the start find the mesh connecting.
        bool ownerConnects = Options.ProgramConnects || Options.IsRoom;
        Task connecting = ownerConnects ? Task.CompletedTask : AutoConnectAsync();
        Mesh.Attach(actor, settings.Router.InFlight);
        _view.Runtime.Ports?.Start();
        return connecting;
    }
}
