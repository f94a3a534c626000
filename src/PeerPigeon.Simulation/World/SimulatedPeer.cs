using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>A native peer in a simulated world, running the production actors and API. It can crash and restart with the same key.</summary>
public sealed class SimulatedPeer : Participant
{
    // A hub pings every 30 s, drops a session after two missed pings, and reports that in its next push.
    private static readonly TimeSpan SessionExpiry = TimeSpan.FromSeconds(130);

    private readonly Dictionary<string, int> _received = new(StringComparer.Ordinal);
    private readonly IPeerKey _key;
    private readonly MeshOptions _options;
    private SimulatedPeerEnvironment _environment = null!;
    private MeshHost _meshHost = null!;
    private IActorRef _actor = ActorRefs.Nobody;
    private TaskCompletionSource _crashed = new();
    private bool _runs;

    internal SimulatedPeer(SimulatedWorld world, int index, IPeerKey key, MeshOptions options, SimulatedHub hub)
        : base(world, index, key.Id, HomeOf(options), hub)
    {
        _key = key;
        _options = options;
        AllowsFallback = options.AllowGlobalFallback;
        Host = world.HostOf(index);
        Disk = new(this);
        State = new VirtualStateDirectory(key, Disk);
    }

    /// <summary>Raised when its process has started again, with a new <see cref="Mesh"/>.</summary>
    internal event Action? Restarted;

    /// <summary>The public API of its current or latest run.</summary>
    public PeerPigeonMesh Mesh { get; private set; } = null!;

    /// <summary>The counters of its current run.</summary>
    internal MeshCounters Counters { get; private set; } = null!;

    /// <summary>Messages delivered in runs before this one.</summary>
    public long DeliveredBefore { get; private set; }

    /// <inheritdoc />
    public override NetworkName Active => Status.NetworkName;

    /// <summary>Whether it may fall back now.</summary>
    public bool AllowsFallback { get; private set; }

    /// <summary>The status that it last reported.</summary>
    internal MeshStatus Status { get; private set; } = null!;

    /// <summary>Its estimate of the network size at that time.</summary>
    internal int Estimate { get; private set; }

    /// <summary>How often it connected.</summary>
    public int Comings { get; private set; }

    /// <summary>When one of its actors was last made to throw.</summary>
    internal DateTimeOffset? FailedAt { get; private set; }

    /// <summary>How far its wall clock is ahead. This affects its timestamps.</summary>
    public TimeSpan ClockSkew
    {
        get;
        set
        {
            field = value;
            if (value > GreatestClockSkew)
                GreatestClockSkew = value;
        }
    }

    /// <summary>How far its clock has ever been ahead. A date that it reports can be from then.</summary>
    internal TimeSpan GreatestClockSkew { get; private set; }

    /// <summary>When its fallback was disabled; null while it is allowed.</summary>
    internal DateTimeOffset? ForbiddenAt { get; private set; }

    /// <summary>The fallback phase that it last reported.</summary>
    internal FallbackPhase Phase { get; private set; }

    /// <summary>When it was last known to be away from home.</summary>
    internal DateTimeOffset? LastAway { get; private set; }

    /// <summary>The network and expiry of the stale session that the hub may still hold after this peer vanished.</summary>
    internal (NetworkName Network, DateTimeOffset Until)? StaleSession { get; private set; }

    /// <summary>Ids that its state directory had before.</summary>
    internal ImmutableSortedSet<PeerId> FormerIds { get; init; } = [];

    /// <summary>Where its actors run.</summary>
    internal PeerHost Host { get; }

    /// <summary>Its documents, over all its runs.</summary>
    internal SimulatedDisk Disk { get; }

    internal IPeerKey Key => _key;

    internal MeshOptions Options => _options;

    /// <summary>Its state directory. Without a <see cref="MeshOptions.StatePath"/>, it uses only the <see cref="Disk"/> of that.</summary>
    internal VirtualStateDirectory State { get; }

    internal VirtualRosterStore Roster => State.Roster;

    /// <summary>Whether its software sends and accepts what its managed network's policy forbids, from its next start on.</summary>
    internal bool IgnoresRules { get; set; }

    /// <summary>Whether its next run uses <see cref="Disk"/>. Otherwise its documents are lost when the run ends.</summary>
    internal bool HasDisk { get; set; } = true;

    /// <summary>The documents of its current run, if it has no disk.</summary>
    internal MemoryDocumentStorage? Memory { get; private set; }

    /// <summary>The entries of all buckets, on its disk or in memory.</summary>
    internal IReadOnlyList<StoredEntry> StoredEntries => Memory?.ReadAll() ?? Disk.ReadAll();

    /// <summary>If set, its storage actor draws the same random numbers in every run.</summary>
    internal ulong? StorageSeed { get; set; }

    /// <summary>Completes when the current run crashes, which also ends the application code that called the mesh.</summary>
    internal Task Crashed => _crashed.Task;

    /// <summary>Whether its process runs, connected or not.</summary>
    internal bool IsRunning => _runs;

    internal override bool IsStrict => !_options.AllowGlobalFallback;

    private bool IsAway => Phase is FallbackPhase.Fallback or FallbackPhase.Returning;

    /// <summary>How often a message was delivered to its application.</summary>
    public int Received(string messageId) => _received.GetValueOrDefault(messageId);

    /// <summary>Connects, or connects again.</summary>
    public void Join()
    {
        if (IsUp)
            return;
        StartOffline();
        IsUp = true;
        Comings++;
        Host.Begin(() => Mesh.ConnectAsync());
    }

    /// <summary>Starts its process, without connecting it.</summary>
    internal void StartOffline()
    {
        if (!_runs)
            Start();
    }

    // Starting a process drives the world, so it cannot be done while the world is running.
    internal void JoinIfRunning()
    {
        if (_runs)
            Join();
    }

    /// <summary>Says goodbye and disconnects; the process runs on.</summary>
    public void Leave()
    {
        if (!IsUp)
            return;
        IsUp = false;
        Host.Begin(() => Mesh.DisconnectAsync());
    }

    /// <summary>Stops the mesh as a host does. Call <see cref="Crash"/> afterwards to end the process.</summary>
    internal Task StopAsync()
    {
        var stopped = new TaskCompletionSource();
        IsUp = false;
        Host.Begin(async () =>
        {
            await _meshHost.StopAsync(VirtualHosts.ShutdownTimeout);
            stopped.SetResult();
        });
        return stopped.Task;
    }

    /// <summary>Simulates a crash, without a goodbye.</summary>
    /// <param name="noticed">Whether the hub sees the connection close. If not, the hub detects the crash through its keep-alive.</param>
    public void Crash(bool noticed = true)
    {
        if (!_runs)
            return;
        _runs = false;
        State.Crash();
        _crashed.SetResult();
        if (IsAway)
            LastAway = World.Now;
        if (!noticed && Announced is { } network)
            StaleSession = (network, World.Now + SessionExpiry);
        _environment.CutLinks();
        if (noticed)
            Hub.Signaling.Crash(Id);
        else
        {
            Hub.Signaling.Vanish(Id);
            Hub.MarkStale(SessionExpiry);
        }

        Died();
        DeliveredBefore += Counters.Delivered;
        Incarnation = World.NextIncarnation();
        // Disconnect the peer before stopping its actors, so that messages sent during shutdown are not delivered.
        World.Settle();
        Host.Meshes.Abort(_meshHost);
        World.Settle();
    }

    /// <summary>Sets the network key that it uses from its next restart on.</summary>
    internal void SetNetworkKey(NetworkKey key) => _options.NetworkKey = key.ToText();

    private static NetworkName HomeOf(MeshOptions options)
    {
        NetworkName chosen = NetworkName.Parse(options.NetworkName);
        return options.NetworkKey is null ? chosen : NetworkKey.Parse(options.NetworkKey).NameOf(chosen);
    }

    /// <summary>Loses its hub connection; it will try again.</summary>
    public void CutHub() => Hub.Signaling.Cut(Id);

    /// <summary>Makes one or more of its actors throw.</summary>
    /// <param name="part">The path below the mesh's actor, wildcards allowed; empty: that one itself.</param>
    public void Fail(string part)
    {
        if (!_runs)
            return;
        FailedAt = World.Now;
        Host.Fail(_actor.Path.ToStringWithoutAddress() + part);
    }

    /// <summary>Allows or forbids the fallback to the global network.</summary>
    public void AllowFallback(bool allow)
    {
        AllowsFallback = allow;
        ForbiddenAt = allow ? null : World.Now;
        Mesh.SetAllowGlobalFallback(allow);
    }

    /// <summary>Sends a command directly to its router in a network, to send frames that its own actors would not.</summary>
    internal void TellRouter(NetworkName network, NetworkRouterProtocol.ICommand command) =>
        Host.Select(_actor.Path / "networks" / Uri.EscapeDataString(network.Value) / "router").Tell(command, ActorRefs.NoSender);

    internal void Start()
    {
        _runs = true;
        _crashed = new();
        Incarnation = World.NextIncarnation();
        ForbiddenAt = null;
        Phase = FallbackPhase.Home;
        Memory = HasDisk ? null : new MemoryDocumentStorage();
        _environment = new SimulatedPeerEnvironment(this);
        _meshHost = VirtualHosts.Create(_environment, _options);
        Mesh = _meshHost.Mesh;
        Counters = _meshHost.Counters;
        if (IgnoresRules && Mesh.View.Managed is { } managed)
            managed.Access = new RogueAccess(managed);
        Watch(Mesh);
        _ = Host.Meshes.Start(_meshHost);
        _actor = Mesh.Actor.Result;
        Status = Mesh.GetStatus();
        AllowsFallback = Status.AllowGlobalFallback;
        Restarted?.Invoke();
    }

    private void Watch(PeerPigeonMesh mesh)
    {
        SimulationTrace trace = World.Trace;
        Status = mesh.GetStatus();
        mesh.PeerConnected += (_, e) => Host.PostToWorld(() =>
            trace.Add(World.Now, "peer-connected", IdText, ("peerId", e.PeerId.ToString()), ("networkName", e.NetworkName.Value), ("link", e.Link)));
        mesh.PeerDisconnected += (_, e) => Host.PostToWorld(() => trace.Add(
            World.Now, "peer-disconnected", IdText, ("peerId", e.PeerId.ToString()), ("networkName", e.NetworkName.Value), ("link", e.Link),
            ("reason", e.Reason)));
        mesh.MessageReceived += (_, e) => Host.PostToWorld(() =>
        {
            string text = Convert.ToString(e.Content, CultureInfo.InvariantCulture)!;
            _received[e.MessageId] = _received.GetValueOrDefault(e.MessageId) + 1;
            trace.Add(
                World.Now, "message", IdText, ("from", e.From.ToString()), ("content", text), ("networkName", e.NetworkName.Value),
                ("messageId", e.MessageId),
                ("hops", e.Hops), ("direct", e.Direct), ("verified", e.Verified));
            World.Observers.Delivered(this, text, e.Hops);
            World.Observers.MessageReceived(this, e);
        });
        mesh.MessagesMissed += (_, e) => Host.PostToWorld(() =>
        {
            trace.Add(
                World.Now, "messages-missed", IdText, ("origin", e.Origin.ToString()), ("networkName", e.NetworkName.Value), ("count", e.Count));
            World.Observers.Missed(this, e);
        });
        MeshStatus? lastReported = null;
        mesh.StatusChanged += (_, e) =>
        {
            // Most changes affect only the counts, which are sampled instead.
            if (e.Change is MeshStatusChange.Peers && lastReported is not null && IsSameButForNumbers(e.Status, lastReported))
                return;
            lastReported = e.Status;
            // Getting the estimate on every change of counts would be too expensive. Samples cover the time in between.
            int? estimate = e.Change is MeshStatusChange.Peers ? null : mesh.GetMembers().Estimate;
            Host.PostToWorld(() => OnStatusChanged(e, estimate));
        };
    }

    private static bool IsSameButForNumbers(MeshStatus one, MeshStatus other)
    {
        bool isSameNetwork = one.NetworkName == other.NetworkName && one.OriginalNetworkName == other.OriginalNetworkName;
        bool isSamePhase = one.Fallback.State == other.Fallback.State && one.Fallback.Since == other.Fallback.Since;
        bool isSameFallback = isSamePhase && one.IsInFallbackMode == other.IsInFallbackMode && one.AllowGlobalFallback == other.AllowGlobalFallback;
        bool isSameConnection = one.IsActive == other.IsActive && one.Connected == other.Connected;
        return isSameNetwork && isSameFallback && isSameConnection;
    }

    private void OnStatusChanged(MeshStatusChanged e, int? estimate)
    {
        Status = e.Status;
        Estimate = estimate ?? Estimate;
        if (e.Status.Fallback.State is FallbackPhase.Fallback or FallbackPhase.Returning || e.Status.IsInFallbackMode || IsAway)
            LastAway = World.Now;

        Phase = e.Status.Fallback.State;
        if (e.Change is not MeshStatusChange.Peers)
            World.Trace.Add(
                World.Now, "status", IdText, ("change", e.Change.ToString()), ("message", e.Message), ("networkName", e.Status.NetworkName.Value));
        World.Observers.StatusChanged(this, e);
    }
}
