using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>What all actors of one hub share; nothing of it changes but the counters, who is about to arrive and who may.</summary>
/// <param name="Settings">The settings.</param>
/// <param name="Limits">What the codec is told.</param>
/// <param name="Counters">What happened.</param>
/// <param name="Epoch">Names this run of the hub.</param>
/// <param name="Verifier">Checks the proof of whoever takes an id over.</param>
internal sealed record HubContext(HubSettings Settings, ProtocolLimits Limits, HubCounters Counters, string Epoch, ISignatureVerifier Verifier)
{
    /// <summary>How the hub names itself.</summary>
    public HubDescription Description { get; } =
        new(Settings.Name, HubSettings.Version, Epoch,
        [
            Capabilities.Introductions, Capabilities.TakeOver, Capabilities.Counts,
            .. Settings.IsForNewcomers ? [Capabilities.Newcomers] : Array.Empty<string>(),
                .. Settings is { Stun: null, Relay: null, IceServers: null } ? Array.Empty<string>() : [Capabilities.IceServers],
                .. Settings.Relay is null ? Array.Empty<string>() : [Capabilities.Relay],
        ]);

    private long _sessions;

    /// <summary>What the hub leaves to its cluster; null: it is alone.</summary>
    public IHubCluster? Cluster { get; init; }

    /// <summary>Chance for what a hub does in a cluster alone.</summary>
    public Random Seeds { get; init; } = Random.Shared;

    /// <summary>Numbers the sessions of this run.</summary>
    public long NextSession() => Interlocked.Increment(ref _sessions);

    /// <summary>Who may connect now.</summary>
    public HubDoor Door { get; } = new(Settings);

    /// <summary>Null: the hub does not answer STUN.</summary>
    public HubStun? Stun { get; } = Settings.Stun is { } stun ? new(stun, Counters.Traversal) : null;

    /// <summary>Null: the hub does not relay.</summary>
    public RelayServer? Relay { get; } = Settings.Relay is { } relay ? new(relay, Settings.Limits.OwnMachine, Counters, TimeProvider.System) : null;

    /// <summary>Sessions that the hub's actor has not got to yet.</summary>
    public Arrivals Arrivals { get; } = new();

    /// <summary>The reply to a client's <c>ice-servers</c>.</summary>
    /// <param name="session">The client.</param>
    /// <param name="now">When credentials begin to be valid.</param>
    public IceServersData IceServersFor(HubSession session, DateTimeOffset now)
    {
        IPAddress? client = IPAddress.TryParse(session.RemoteAddress, out IPAddress? ip) && ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip;
        IceServersData reply = new() { Address = client?.ToString() };
        reply = Stun?.AddTo(reply, client, (session.Socket as WebSocketHubSocket)?.LocalPort) ?? reply;
        return Settings.IceServers?.AddTo(reply, session.Peer, session.Pass is { IsAuthenticated: true }, now) ?? reply;
    }

    /// <summary>Closes a socket that came when the hub's actor had ended, or was about to.</summary>
    public void TurnAway(HubSession session)
    {
        Counters.Refuse(Refusal.Stopping);
        session.Refuse(1000, "Server shutting down");
    }
}
