using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// The settings and services that all actors of one hub share. Its mutable parts, such as the counters and the limiter, are thread-safe.
/// </summary>
/// <param name="Limits">The limits for the codec.</param>
/// <param name="Epoch">Identifies this run of the hub.</param>
/// <param name="Verifier">Verifies the key proof of a session that takes over an id.</param>
/// <param name="Memory">Bounds the buffers of all connections together.</param>
internal sealed record HubContext(
    HubSettings Settings, ProtocolLimits Limits, HubCounters Counters, string Epoch, ISignatureVerifier Verifier, HubMemory Memory)
{
    /// <summary>When the hub started, on the scheduler's monotonic clock; null if it does not report its uptime.</summary>
    public TimeSpan? StartedAt { get; init; }

    /// <summary>The hub's name, version, epoch and capabilities, as sent in <c>connected</c>.</summary>
    public HubDescription Description { get; } =
        new(Settings.Name, HubSettings.Version, Epoch,
        [
            Capabilities.Introductions, Capabilities.TakeOver, Capabilities.Counts,
            .. Settings.IsForNewcomers ? [Capabilities.Newcomers] : Array.Empty<string>(),
                .. Settings is { Stun: null, Relay: null, IceServers: null } ? Array.Empty<string>() : [Capabilities.IceServers],
                .. Settings.Relay is null ? Array.Empty<string>() : [Capabilities.Relay],
        ]);

    private long _sessions;

    /// <summary>The cluster extension; null in a single-process hub.</summary>
    public IHubCluster? Cluster { get; init; }

    /// <summary>Supplies random seeds. Used only in a cluster.</summary>
    public Random Seeds { get; init; } = Random.Shared;

    /// <summary>Numbers the sessions of this run.</summary>
    public long NextSession() => Interlocked.Increment(ref _sessions);

    /// <summary>Enforces connection limits and bans.</summary>
    public ConnectionLimiter Limiter { get; } = new(Settings);

    /// <summary>Null: the hub does not answer STUN.</summary>
    public HubStun? Stun { get; } = Settings.Stun is { } stun ? new(stun, Counters.Traversal) : null;

    /// <summary>Null: the hub does not relay.</summary>
    public RelayServer? Relay { get; } =
        Settings.Relay is { } relay ? new(relay, Settings.Limits.OwnMachine, Counters, Memory, TimeProvider.System) : null;

    /// <summary>Sessions that the hub actor has not processed yet.</summary>
    public PendingSessions PendingSessions { get; } = new();

    /// <summary>The reply to a client's <c>ice-servers</c>.</summary>
    /// <param name="now">When credentials begin to be valid.</param>
    public IceServersData IceServersFor(HubSession session, DateTimeOffset now)
    {
        IPAddress? client = IPAddress.TryParse(session.RemoteAddress, out IPAddress? ip) && ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip;
        IceServersData reply = new() { Address = client?.ToString() };
        reply = Stun?.AddTo(reply, client, (session.Socket as WebSocketHubSocket)?.LocalPort) ?? reply;
        return Settings.IceServers?.AddTo(reply, session.Peer, session.Ticket is { IsAuthenticated: true }, now) ?? reply;
    }

    /// <summary>Closes a socket that opened while the hub was stopping or had stopped.</summary>
    public void RefuseStopping(HubSession session)
    {
        Counters.Refuse(Refusal.Stopping);
        session.Refuse(1000, "Server shutting down");
    }
}
