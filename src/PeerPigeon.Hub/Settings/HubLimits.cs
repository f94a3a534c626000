using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The limits in <c>peerpigeon.hub.limits</c>; <c>reference.conf</c> explains each value.</summary>
internal sealed record HubLimits
{
    /// <summary>Open sessions.</summary>
    public required int Connections { get; init; }

    /// <summary>Sockets that wait to take over an id in use, in total.</summary>
    public required int HeldConnections { get; init; }

    /// <summary>Sockets that wait to take over an id in use, per id.</summary>
    public required int HeldPerId { get; init; }

    /// <summary>Bytes of one message.</summary>
    public required int MessageBytes { get; init; }

    /// <summary>Messages per second from one session.</summary>
    public required int MessagesPerSecond { get; init; }

    /// <summary>The burst size for messages from one session.</summary>
    public required int MessageBurst { get; init; }

    /// <summary>Messages of one session read and not yet handled.</summary>
    public required int InboundMessages { get; init; }

    /// <summary>Bytes waiting to be sent to one session.</summary>
    public required long PendingBytes { get; init; }

    /// <summary>Bytes waiting to be sent to all sessions.</summary>
    public required long PendingBytesTotal { get; init; }

    /// <summary>Network names that one session may announce.</summary>
    public required int NetworksPerSession { get; init; }

    /// <summary>Network names that the hub knows at once.</summary>
    public required int Networks { get; init; }

    /// <summary>Unlisted names remembered at once.</summary>
    public required int UnlistedNames { get; init; }

    /// <summary>Bytes of announce data.</summary>
    public required int AnnounceBytes { get; init; }

    /// <summary>Open connections of one address.</summary>
    public int ConnectionsPerAddress { get; init; } = 5_000;

    /// <summary>New connections per second from one address, with bursts of ten times as many.</summary>
    public int ConnectsPerAddress { get; init; } = 500;

    /// <summary>New connections per second for one id at one address, with bursts of ten times as many.</summary>
    public int ConnectsPerId { get; init; } = 10;

    /// <summary>Messages per second from one address, with bursts of ten times as many.</summary>
    public int MessagesPerAddress { get; init; } = 20_000;

    /// <summary>Whether the per-address limits also apply to loopback addresses.</summary>
    public bool OwnMachine { get; init; }

    /// <summary>Peers in one network.</summary>
    public int MembersPerNetwork { get; init; } = 20_000;

    /// <summary>The time limit for the WebSocket upgrade of a connection.</summary>
    public required TimeSpan HalfOpen { get; init; }

    /// <summary>The time limit for receiving one complete message.</summary>
    public required TimeSpan MessageTime { get; init; }

    /// <summary>Nesting of JSON.</summary>
    public required int JsonDepth { get; init; }

    /// <summary>The memory that the buffers of all connections are sized for; null for all that the process may use.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>The limits for the codec.</summary>
    public ProtocolLimits Protocol => ProtocolLimits.Default with { MaxMessageBytes = MessageBytes, MaxDepth = JsonDepth };

    /// <summary>These limits without the per-address ones.</summary>
    internal HubLimits WithoutAddressLimits => this with
    {
        ConnectionsPerAddress = int.MaxValue, ConnectsPerAddress = int.MaxValue, MessagesPerAddress = int.MaxValue,
    };

    internal static HubLimits From(HoconSettings limits) => new()
    {
        Connections = Read.Count(limits, "connections", 1),
        HeldConnections = Read.Count(limits, "held-connections", 0),
        HeldPerId = Read.Count(limits, "held-per-id", 0),
        MessageBytes = (int)Read.Bytes(limits, "message-bytes", 1_024, 64 * 1_024 * 1_024),
        MessagesPerSecond = Read.Count(limits, "messages-per-second", 1),
        MessageBurst = Read.Count(limits, "message-burst", 1),
        InboundMessages = Read.Count(limits, "inbound-messages", 1),
        PendingBytes = Read.Bytes(limits, "pending-bytes", 1_024, int.MaxValue),
        PendingBytesTotal = Read.Bytes(limits, "pending-bytes-total", 1_024, long.MaxValue),
        MemoryBytes = limits.GetString("memory") == "auto" ? null : Read.Bytes(limits, "memory", 1 << 20, long.MaxValue),
        NetworksPerSession = Read.Count(limits, "networks-per-session", 1),
        Networks = Read.Count(limits, "networks", 1),
        UnlistedNames = Read.Count(limits, "unlisted-names", 1),
        AnnounceBytes = Read.Count(limits, "announce-bytes", 64),
        ConnectionsPerAddress = Read.Count(limits, "connections-per-address", 1),
        ConnectsPerAddress = Read.Count(limits, "connects-per-address", 1),
        ConnectsPerId = Read.Count(limits, "connects-per-id", 1),
        MessagesPerAddress = Read.Count(limits, "messages-per-address", 1),
        OwnMachine = limits.GetBoolean("own-machine"),
        MembersPerNetwork = Read.Count(limits, "members-per-network", 1),
        HalfOpen = Read.Time(limits, "half-open"),
        MessageTime = Read.Time(limits, "message-time"),
        JsonDepth = Read.Count(limits, "json-depth", 2, ProtocolLimits.DeepestNesting),
    };
}
