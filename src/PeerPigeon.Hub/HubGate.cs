using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// The API of a running hub: opens sessions for any kind of socket, reports the hub's state, manages bans and stops the hub. Thread-safe.
/// </summary>
public sealed partial class HubGate
{
    // The size of the verifier's key cache. It needs only the keys of peers that just reconnected within the keep-alive time.
    private const int ProofKeys = 64;

    // A process outside its cluster refuses clients, because they could not find peers at other processes.
    private static readonly ConnectResult NotInCluster = new(
        null, Refusal.NoCluster, "this hub process has not joined its cluster yet, or has lost contact with it; try another", TimeSpan.FromSeconds(1), ShouldReport: false, Ban: null);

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
    internal HubSettings Settings => _context.Settings;

    /// <summary>The hub's activity and refusal counters since it started.</summary>
    public HubCounters Counters => _context.Counters;

    internal HubMemory Memory => _context.Memory;

    /// <summary>Identifies this run of the hub. It is sent in <c>connected</c>, and is an input of a <see cref="HubProof"/>.</summary>
    public string Epoch => _context.Epoch;

    /// <summary>When the hub started, on the actor system's clock.</summary>
    public DateTimeOffset StartedAt { get; }

    /// <summary>Whether the hub is closing its sessions and refusing new ones.</summary>
    public bool IsStopping => _stopping;

    /// <summary>
    /// Whether this process is currently a member of its cluster; always true for a single-process hub. While false, clients are refused.
    /// </summary>
    public bool IsInCluster => _context.Cluster?.IsMember ?? true;

    /// <summary>
    /// Starts a hub on an actor system, whose clock is the hub's clock. It publishes <see cref="HubEvent"/>s on the system's event stream.
    /// </summary>
    /// <param name="system">The actor system that hosts the hub. Several hubs in one system need different names.</param>
    /// <param name="settings">Its settings.</param>
    /// <param name="random">The source of nonces, the epoch and introductions; seeded in simulations. The hub takes ownership of it.</param>
    /// <param name="name">The hub's actor is <c>/user/{name}</c>.</param>
    /// <param name="verifier">Verifies the key proof of a session that takes over an id; null for ECDSA. Simulations use their own keys.</param>
    internal static HubGate Start(ActorSystem system, HubSettings settings, Random random, string name = "hub", ISignatureVerifier? verifier = null) =>
        Start(system, settings, random, name, verifier, cluster: null, reportsUptime: false);

    /// <summary>Starts a hub that may be part of a cluster.</summary>
    /// <remarks>A hub in a test does not report its uptime, because it is always new, and hosts would wait for peers to return to it.</remarks>
    internal static HubGate Start(
        ActorSystem system, HubSettings settings, Random random, string name, ISignatureVerifier? verifier, IHubCluster? cluster, bool reportsUptime)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(random);
        string epoch = random.NextInt64().ToString("x16", CultureInfo.InvariantCulture);
        HubContext context = new(
            settings, settings.Limits.Protocol, new HubCounters(), epoch, verifier ?? new EcdsaSignatureVerifier(ProofKeys), new(settings.Limits))
        {
            Cluster = cluster,
            StartedAt = reportsUptime ? system.Scheduler.MonotonicClock : null,
            Seeds = cluster is null ? Random.Shared : new Random(random.Next()),
        };
        cluster?.Start(context);
        return new HubGate(system.ActorOf(HubActor.Props(context, random), name), context, system);
    }

    /// <summary>
    /// Opens a session for a new socket. The hub sends <c>connected</c>, or closes the socket with a reason. See docs/internals/wire-protocol.md,
    /// "The hub connection".
    /// </summary>
    /// <param name="peerId">The unparsed <c>peerId</c> query parameter.</param>
    /// <param name="socket">The client's socket.</param>
    /// <returns>The session to which the socket's reader must report messages and the close.</returns>
    internal IHubSession Open(string? peerId, IHubSocket socket)
    {
        ArgumentNullException.ThrowIfNull(socket);
        ConnectResult result = TryConnect(AddressKey.Of(socket.RemoteAddress), peerId);
        if (result.Lease is { } lease)
            return Open(peerId, socket, lease, ticket: null);
        HubSession refused = new(socket, Settings.Limits.InboundMessages) { Number = _context.NextSession() };
        refused.Refuse(1008, result.Text);
        return refused;
    }

    /// <summary>Checks a connection attempt against limits and bans, before a session exists.</summary>
    internal ConnectResult TryConnect(string? address, string? peerId)
    {
        PeerId? peer = PeerId.TryParse(peerId, out PeerId id) ? id : null;
        DateTimeOffset now = _time.Now;
        ConnectResult result = _context.Cluster is { IsMember: false }
            ? NotInCluster
            : _context.Limiter.TryConnect(address, peer, _time.MonotonicNow, now);
        if (result.Lease is not null)
            return result;
        Counters.Refuse(result.Reason);
        if (result.ShouldReport)
            _events.Publish(new ClientRejected(now, result.Reason, peer));
        if (result.Ban is { } ban)
            _hub.Tell(new HubProtocol.Enforce(ban), ActorRefs.NoSender);
        return result;
    }

    /// <summary>Opens a session for an admitted client.</summary>
    /// <param name="peerId">The unparsed <c>peerId</c> query parameter.</param>
    /// <param name="lease">The lease that counts the connection against its address.</param>
    /// <param name="ticket">The ticket for entering networks; null if all are open.</param>
    internal HubSession Open(string? peerId, IHubSocket socket, ConnectionLease lease, AdmissionTicket? ticket)
    {
        HubSession session = new(socket, Settings.Limits.InboundMessages) { Number = _context.NextSession(), Lease = lease, Ticket = ticket };
        if (_stopping)
            _context.RefuseStopping(session);
        else
        {
            _context.PendingSessions.Add(session);
            _hub.Tell(new HubProtocol.Open(session, peerId), ActorRefs.NoSender);
            if (_context.PendingSessions.Missed(session))
                _context.RefuseStopping(session);
        }

        return session;
    }

    /// <summary>Wraps an admission check with a timeout on the hub's clock.</summary>
    internal AdmissionService CreateAdmissionService(IHubAdmission admission, ILogger log) => new(admission, _time, Settings.AdmissionWait, log);

    /// <summary>Records that the admission check refused a client that had passed the connection limits.</summary>
    internal void Reject(ConnectionLease lease, PeerId? peer)
    {
        DateTimeOffset now = _time.Now;
        Counters.Refuse(Refusal.NotAdmitted);
        if (lease.ShouldReport(_time.MonotonicNow))
            _events.Publish(new ClientRejected(now, Refusal.NotAdmitted, peer));
    }

    /// <summary>Gets a snapshot of the hub's current state.</summary>
    /// <exception cref="AskTimeoutException">The hub has stopped, or did not answer in five seconds.</exception>
    public Task<HubSnapshot> GetSnapshotAsync() => QueryAsync<HubSnapshot>(HubProtocol.GetSnapshot.Instance);

    /// <summary>Gets the listed networks, sorted by name. In a cluster, this includes those of all processes.</summary>
    /// <exception cref="AskTimeoutException">The hub has stopped, or did not answer in five seconds.</exception>
    public async Task<IReadOnlyList<NetworkListing>> GetNetworksAsync()
    {
        if (_context.Cluster is not { } cluster)
            return (await GetSnapshotAsync()).Listed;
        Task<IReadOnlyList<HubSyncMessages.Networks>> others = cluster.AskOthersAsync();
        HubSyncMessages.Networks own = await QueryAsync<HubSyncMessages.Networks>(HubSyncMessages.GetNetworks.Instance);
        return NetworkCensus.Sum([own, .. await others]);
    }

    /// <summary>Gets the connected peers, newest first. This is for the operator; clients cannot request it.</summary>
    /// <param name="most">The maximum number of peers to return.</param>
    /// <exception cref="AskTimeoutException">The hub has stopped, or did not answer in five seconds.</exception>
    public async Task<IReadOnlyList<ConnectedPeer>> GetPeersAsync(int most)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(most);
        return await QueryAsync<ImmutableArray<ConnectedPeer>>(new HubProtocol.GetPeers(most));
    }

    /// <summary>
    /// Closes every socket with 1000 "Server shutting down" and stops the hub, within <c>stop-wait</c> plus one second. Further calls return the same
    /// task.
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

    private Task<T> QueryAsync<T>(object query) => _hub.AskWithin<T>(_time, query, TimeSpan.FromSeconds(5), _ended);

    private async Task StopOnceAsync()
    {
        try
        {
            await _hub.AskWithin<HubProtocol.Stopped>(_time, HubProtocol.Stop.Instance, Settings.StopWait + TimeSpan.FromSeconds(1), _ended);
        }
        catch (AskTimeoutException)
        {
            // The actor system terminated first, and the session actors closed their sockets as they stopped.
        }
    }
}
