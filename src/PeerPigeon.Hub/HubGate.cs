using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>The way into a hub: opens sessions for sockets of any kind, tells its state, stops it. Members may be called from any thread.</summary>
public sealed partial class HubGate
{
    // Keys that are remembered: of peers that came back within the keep-alive, a moment ago.
    private const int ProofKeys = 64;

    // Its clients would find nobody who is at another process.
    private static readonly Knock Alone = new(
        null, Refusal.NoCluster, "this process of the hub has not joined the others yet, or was cut off; try another", TimeSpan.FromSeconds(1), IsNews: false, Ban: null);

    private readonly IActorRef _hub;
    private readonly HubContext _context;
    private readonly IScheduler _time;
    private readonly EventStream _events;
    private readonly ILoggingAdapter _log;
    private readonly CancellationToken _ended;
    private readonly Lock _stop = new();
    private Task _stopped = Task.CompletedTask;
    private volatile bool _stopping;

    private HubGate(IActorRef hub, HubContext context, ActorSystem system)
    {
        _hub = hub;
        _context = context;
        _time = system.Scheduler;
        _events = system.EventStream;
        _log = Logging.GetLogger(system, typeof(HubGate));
        StartedAt = _time.Now;
        var ended = new CancellationTokenSource();
        system.RegisterOnTermination(ended.Cancel);
        system.RegisterOnTermination(StopTraversal);
        _ended = ended.Token;
    }

    /// <summary>The settings that the hub runs with.</summary>
    public HubSettings Settings => _context.Settings;

    /// <summary>What happened since the start.</summary>
    public HubCounters Counters => _context.Counters;

    /// <summary>Names this run of the hub; in <c>connected</c>, and what a <see cref="HubProof"/> is made over.</summary>
    public string Epoch => _context.Epoch;

    /// <summary>When the hub started, on the actor system's clock.</summary>
    public DateTimeOffset StartedAt { get; }

    /// <summary>Whether it closes its sessions, and takes no new ones.</summary>
    public bool IsStopping => _stopping;

    /// <summary>Whether a hub of several processes has this one among them now; true for a hub of one process. If not, it takes no clients.</summary>
    public bool IsInCluster => _context.Cluster?.IsMember ?? true;

    /// <summary>
    /// Starts a hub on an actor system, whose clock is the hub's clock. It publishes <see cref="HubEvent"/>s on the system's event stream.
    /// </summary>
    /// <param name="system">Where its actors live; several hubs need several names.</param>
    /// <param name="settings">Its settings.</param>
    /// <param name="random">Draws nonces, the epoch and introductions; the hub's alone from now on. A seeded one in simulations.</param>
    /// <param name="name">The hub's actor is <c>/user/{name}</c>.</param>
    /// <param name="verifier">Checks the proof of whoever takes an id over; null: ECDSA. Simulations have keys of their own.</param>
    public static HubGate Start(ActorSystem system, HubSettings settings, Random random, string name = "hub", ISignatureVerifier? verifier = null) =>
        Start(system, settings, random, name, verifier, cluster: null);

    /// <summary>The same for a hub that is a part of a cluster.</summary>
    internal static HubGate Start(
        ActorSystem system, HubSettings settings, Random random, string name, ISignatureVerifier? verifier, IHubCluster? cluster)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(random);
        string epoch = random.NextInt64().ToString("x16", CultureInfo.InvariantCulture);
        HubContext context = new(settings, settings.Limits.Protocol, new HubCounters(), epoch, verifier ?? new EcdsaSignatureVerifier(ProofKeys))
        {
            Cluster = cluster,
            Seeds = cluster is null ? Random.Shared : new Random(random.Next()),
        };
        cluster?.Start(context);
        return new HubGate(system.ActorOf(HubActor.Props(context, random), name), context, system);
    }

    /// <summary>A socket has been opened. The hub greets it, or closes it and says why: docs/wire-protocol.md, "The hub connection".</summary>
    /// <param name="peerId">The query's <c>peerId</c>, as it came.</param>
    /// <param name="socket">The client.</param>
    /// <returns>What the socket's reader reports to, from now on.</returns>
    public IHubSession Open(string? peerId, IHubSocket socket)
    {
        ArgumentNullException.ThrowIfNull(socket);
        Knock knock = Knock(AddressKey.Of(socket.RemoteAddress), peerId);
        if (knock.Visit is { } visit)
            return Open(peerId, socket, visit, pass: null);
        HubSession refused = new(socket, Settings.Limits.InboundMessages) { Number = _context.NextSession() };
        refused.Refuse(1008, knock.Text);
        return refused;
    }

    /// <summary>Somebody wants to connect, and may be refused before there is a session.</summary>
    internal Knock Knock(string? address, string? peerId)
    {
        PeerId? peer = PeerId.TryParse(peerId, out PeerId id) ? id : null;
        DateTimeOffset now = _time.Now;
        Knock knock = _context.Cluster is { IsMember: false } ? Alone : _context.Door.Knock(address, peer, now);
        if (knock.Visit is not null)
            return knock;
        Counters.Refuse(knock.Reason);
        if (knock.IsNews)
            _events.Publish(new ClientRejected(now, knock.Reason, peer));
        if (knock.Ban is { } ban)
            _hub.Tell(new HubProtocol.Enforce(ban), ActorRefs.NoSender);
        return knock;
    }

    /// <summary>Opens a session for a client that was let in.</summary>
    /// <param name="peerId">The query's <c>peerId</c>, as it came.</param>
    /// <param name="socket">The client.</param>
    /// <param name="visit">How it counts for its address.</param>
    /// <param name="pass">With what it asks for each network; null: all are open to it.</param>
    internal HubSession Open(string? peerId, IHubSocket socket, Visit visit, HubPass? pass)
    {
        HubSession session = new(socket, Settings.Limits.InboundMessages) { Number = _context.NextSession(), Visit = visit, Pass = pass };
        if (_stopping)
            _context.TurnAway(session);
        else
        {
            _context.Arrivals.Add(session);
            _hub.Tell(new HubProtocol.Open(session, peerId), ActorRefs.NoSender);
            if (_context.Arrivals.Missed(session))
                _context.TurnAway(session);
        }

        return session;
    }

    /// <summary>Asks an admission in the hub's time.</summary>
    internal AdmissionDesk MakeDesk(IHubAdmission admission, ILogger log) => new(admission, _time, Settings.AdmissionWait, log);

    /// <summary>The host did not let somebody in, who had passed the door.</summary>
    internal void Reject(Visit visit, PeerId? peer)
    {
        DateTimeOffset now = _time.Now;
        Counters.Refuse(Refusal.NotAdmitted);
        if (visit.IsNews(now))
            _events.Publish(new ClientRejected(now, Refusal.NotAdmitted, peer));
    }

    /// <summary>The hub's state now.</summary>
    /// <exception cref="AskTimeoutException">The hub has stopped, or did not answer in five seconds.</exception>
    public Task<HubSnapshot> GetSnapshotAsync() =>
        _hub.AskWithin<HubSnapshot>(_time, HubProtocol.GetSnapshot.Instance, TimeSpan.FromSeconds(5), _ended);

    /// <summary>The networks that may be named, by name; of a hub of several processes those of all.</summary>
    /// <exception cref="AskTimeoutException">The hub has stopped, or did not answer in five seconds.</exception>
    public async Task<IReadOnlyList<NetworkListing>> GetNetworksAsync()
    {
        if (_context.Cluster is not { } cluster)
            return (await GetSnapshotAsync()).Listed;
        Task<IReadOnlyList<HubNews.Networks>> others = cluster.AskOthersAsync();
        HubNews.Networks own = await _hub.AskWithin<HubNews.Networks>(_time, HubNews.GetNetworks.Instance, TimeSpan.FromSeconds(5), _ended);
        return NetworkCensus.Sum([own, .. await others]);
    }

    /// <summary>Who is connected, the latest first. For whoever runs the hub: clients are told nothing of the kind.</summary>
    /// <param name="most">How many at most.</param>
    /// <exception cref="AskTimeoutException">The hub has stopped, or did not answer in five seconds.</exception>
    public async Task<IReadOnlyList<ConnectedPeer>> GetPeersAsync(int most)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(most);
        return await _hub.AskWithin<ImmutableArray<ConnectedPeer>>(_time, new HubProtocol.GetPeers(most), TimeSpan.FromSeconds(5), _ended);
    }

    /// <summary>
    /// Closes every socket with 1000 "Server shutting down" and ends the hub, within
    /// <c>stop-wait</c> and a second. Whoever asks again waits for the same end.
    /// </summary>
    public Task StopAsync()
    {
        lock (_stop)
        {
            if (!_stopping)
            {
                _stopping = true;
                StopTraversal();
                _stopped = StopOnceAsync();
            }

            return _stopped;
        }
    }

    private async Task StopOnceAsync()
    {
        try
        {
            await _hub.AskWithin<HubProtocol.Stopped>(_time, HubProtocol.Stop.Instance, Settings.StopWait + TimeSpan.FromSeconds(1), _ended);
        }
        catch (AskTimeoutException)
        {
            // The actor system went first; its sessions closed their sockets on their way out.
        }
    }
}
