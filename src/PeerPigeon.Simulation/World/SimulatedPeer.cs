using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>One peer of a simulated world: the shipped actors behind the shipped API. It can crash and come back with the same key.</summary>
public sealed class SimulatedPeer : Participant
{
    // A hub pings every 30 s, gives up after two misses, and then tells with its next push.
    private static readonly TimeSpan VanishedForgotten = TimeSpan.FromSeconds(130);

    private readonly Dictionary<string, int> _received = new(StringComparer.Ordinal);
    private readonly IPeerKey _key;
    private readonly MeshOptions _options;
    private ILinkTransport _transport = null!;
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
    }

    /// <summary>Its public API: of the run that lasts, or of the last one.</summary>
    public PeerPigeonMesh Mesh { get; private set; } = null!;

    /// <summary>What it counted in this run.</summary>
    public MeshCounters Counters { get; private set; } = null!;

    /// <summary>Messages delivered in runs before this one.</summary>
    public long DeliveredBefore { get; private set; }

    /// <inheritdoc />
    public override NetworkName Active => Status.NetworkName;

    /// <summary>Whether it may fall back now.</summary>
    public bool AllowsFallback { get; private set; }

    /// <summary>What it last said of itself.</summary>
    internal MeshStatus Status { get; private set; } = null!;

    /// <summary>How many members it then believed there were.</summary>
    internal int Estimate { get; private set; }

    /// <summary>How often it connected.</summary>
    public int Comings { get; private set; }

    /// <summary>When one of its actors was last made to throw.</summary>
    internal DateTimeOffset? FailedAt { get; private set; }

    /// <summary>How far its own clock is ahead; what it stamps shows it.</summary>
    public TimeSpan ClockSkew { get; set; }

    /// <summary>When it was last allowed or forbidden to fall back.</summary>
    internal DateTimeOffset? ForbiddenAt { get; private set; }

    /// <summary>Where it says that it stands between home and the global network.</summary>
    internal FallbackPhase Phase { get; private set; }

    /// <summary>When it last said that it stands anywhere but at home.</summary>
    internal DateTimeOffset? LastAway { get; private set; }

    /// <summary>The session that a hub may still believe in after this peer vanished: in which network, and until when.</summary>
    internal (NetworkName Network, DateTimeOffset Until)? Ghost { get; private set; }

    /// <summary>Ids that its state directory had before.</summary>
    internal ImmutableSortedSet<PeerId> FormerIds { get; init; } = [];

    /// <summary>Where its actors run.</summary>
    internal PeerHost Host { get; }

    /// <summary>Its documents, over all its runs.</summary>
    internal SimulatedDisk Disk { get; }

    /// <summary>Ends when the process that runs now crashes, and with it whoever called the mesh.</summary>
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
        if (!_runs)
            Start();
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

    // Starting a process drives the world, so it cannot be done in its midst.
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

    /// <summary>Its process dies without a word.</summary>
    /// <param name="noticed">Whether the hub sees the connection end; if not, it takes a keep-alive.</param>
    public void Crash(bool noticed = true)
    {
        if (!_runs)
            return;
        _runs = false;
        Disk.Crash();
        _crashed.SetResult();
        if (IsAway)
            LastAway = World.Now;
        if (!noticed && Announced is { } network)
            Ghost = (network, World.Now + VanishedForgotten);
        World.Links.Crash(_transport);
        if (noticed)
            Hub.Signaling.Crash(Id);
        else
        {
            Hub.Signaling.Vanish(Id);
            Hub.Doubt(VanishedForgotten);
        }

        Died();
        DeliveredBefore += Counters.Delivered;
        Incarnation = World.NextIncarnation();
        // First the world forgets the process, then its actors end, so that their last words reach nobody.
        World.Settle();
        _actor.Tell(PoisonPill.Instance);
        World.Settle();
    }

    /// <summary>With this key of its network it comes back after a crash.</summary>
    internal void GiveKey(NetworkKey key) => _options.NetworkKey = key.ToText();

    private static NetworkName HomeOf(MeshOptions options)
    {
        NetworkName chosen = NetworkName.Parse(options.NetworkName);
        return options.NetworkKey is null ? chosen : NetworkKey.Parse(options.NetworkKey).NameOf(chosen);
    }

    /// <summary>Loses its hub connection; it will try again.</summary>
    public void CutHub() => Hub.Signaling.Cut(Id);

    /// <summary>A fault in one of its actors, or in several: they throw.</summary>
    /// <param name="part">The path below the mesh's actor, wildcards allowed; empty: that one itself.</param>
    public void Fail(string part)
    {
        if (!_runs)
            return;
        FailedAt = World.Now;
        Host.Fail(_actor.Path.ToStringWithoutAddress() + part);
    }

    /// <summary>Allows or forbids the fall to the global network.</summary>
    public void AllowFallback(bool allow)
    {
        AllowsFallback = allow;
        ForbiddenAt = allow ? null : World.Now;
        Mesh.SetAllowGlobalFallback(allow);
    }

    /// <summary>Has its router in a network send what its own actors would not.</summary>
    internal void Tell(NetworkName network, NetworkRouterProtocol.ICommand command) =>
        Host.Select(_actor.Path / "networks" / Uri.EscapeDataString(network.Value) / "router").Tell(command, ActorRefs.NoSender);

    internal void Start()
    {
        _runs = true;
        _crashed = new();
        Incarnation = World.NextIncarnation();
        AllowsFallback = _options.AllowGlobalFallback;
        ForbiddenAt = null;
        Phase = FallbackPhase.Home;
        _transport = World.Links.CreateTransport(Id);
        (Mesh, Counters, _actor) = World.StartMesh(this, _key, _options, new TappedTransport(World, this, _transport));
    }

    internal void Watch(PeerPigeonMesh mesh)
    {
        SimulationTrace trace = World.Trace;
        Status = mesh.GetStatus();
        mesh.PeerConnected += (_, e) => Host.Tell(() =>
            trace.Add(World.Now, "peer-connected", IdText, ("peerId", e.PeerId.ToString()), ("networkName", e.NetworkName.Value), ("link", e.Link)));
        mesh.PeerDisconnected += (_, e) => Host.Tell(() => trace.Add(
            World.Now, "peer-disconnected", IdText, ("peerId", e.PeerId.ToString()), ("networkName", e.NetworkName.Value), ("link", e.Link),
            ("reason", e.Reason)));
        mesh.MessageReceived += (_, e) => Host.Tell(() =>
        {
            string text = Convert.ToString(e.Content, CultureInfo.InvariantCulture)!;
            _received[e.MessageId] = _received.GetValueOrDefault(e.MessageId) + 1;
            trace.Add(
                World.Now, "message", IdText, ("from", e.From.ToString()), ("content", text), ("networkName", e.NetworkName.Value),
                ("messageId", e.MessageId),
                ("hops", e.Hops), ("direct", e.Direct), ("verified", e.Verified));
            World.Observers.Delivered(this, text, e.Hops);
            World.Observers.Heard(this, e);
        });
        mesh.MessagesMissed += (_, e) => Host.Tell(() =>
        {
            trace.Add(
                World.Now, "messages-missed", IdText, ("origin", e.Origin.ToString()), ("networkName", e.NetworkName.Value), ("count", e.Count));
            World.Observers.Missed(this, e);
        });
        MeshStatus? told = null;
        mesh.StatusChanged += (_, e) =>
        {
            // Most changes are of numbers, which are sampled.
            if (e.Change is MeshStatusChange.Peers && told is not null && IsSameButForNumbers(e.Status, told))
                return;
            told = e.Status;
            // Samples tell what comes in between; to ask at each change of numbers costs more than it tells.
            int? estimate = e.Change is MeshStatusChange.Peers ? null : mesh.GetMembers().Estimate;
            Host.Tell(() => OnStatusChanged(e, estimate));
        };
    }

    private static bool IsSameButForNumbers(MeshStatus one, MeshStatus other) =>
        one.NetworkName == other.NetworkName && one.OriginalNetworkName == other.OriginalNetworkName && one.IsInFallbackMode == other.IsInFallbackMode
        && one.Fallback.State == other.Fallback.State && one.Fallback.Since == other.Fallback.Since
        && one.IsActive == other.IsActive && one.Connected == other.Connected && one.AllowGlobalFallback == other.AllowGlobalFallback;

    private void OnStatusChanged(MeshStatusChanged e, int? estimate)
    {
        (Status, Estimate) = (e.Status, estimate ?? Estimate);
        if (e.Status.Fallback.State is FallbackPhase.Fallback or FallbackPhase.Returning || e.Status.IsInFallbackMode || IsAway)
            LastAway = World.Now;

        Phase = e.Status.Fallback.State;
        if (e.Change is not MeshStatusChange.Peers)
            World.Trace.Add(
                World.Now, "status", IdText, ("change", e.Change.ToString()), ("message", e.Message), ("networkName", e.Status.NetworkName.Value));
        World.Observers.StatusChanged(this, e);
    }
}
