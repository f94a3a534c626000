using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>Data of the hub's reply to <c>ice-servers</c>: the STUN and TURN servers for NAT traversal.</summary>
internal sealed record IceServersData : SignalData
{
    /// <summary>The most entries of <see cref="Servers"/>.</summary>
    public const int MaxServers = 8;

    /// <summary>The longest entry of <see cref="Servers"/>, in UTF-16 units.</summary>
    public const int MaxServerLength = 1024;

    private const int MaxHostLength = 253;
    private const int MaxPorts = 2;

    private static readonly JsonFieldNames Names = new("address", "stunHost", "stunPorts", "servers", "refreshAfter");

    /// <summary>The peer's IP address as the hub sees it.</summary>
    public string? Address { get; init; }

    /// <summary>Where the hub answers STUN; null for the host in the hub's URL.</summary>
    public string? StunHost { get; init; }

    /// <summary>The UDP ports of the hub's STUN server; empty if it has none. Peers use the first. A second one reveals the type of a NAT.</summary>
    public ImmutableArray<int> StunPorts { get; init; } = [];

    /// <summary>Other servers, as <c>stun:HOST:PORT</c> or <c>turn:USER:PASSWORD@HOST:PORT</c>. They hold credentials, so never log them.</summary>
    public ImmutableArray<string> Servers { get; init; } = [];

    /// <summary>Seconds after which to request new credentials; null if they do not expire.</summary>
    public int? RefreshAfter { get; init; }

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out IceServersData? data, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        data = new()
        {
            Address = fields.OptionalText("address", ProtocolLimits.MaxNameLength),
            StunHost = fields.OptionalText("stunHost", MaxHostLength),
            StunPorts = fields.Ints("stunPorts", MaxPorts),
            Servers = fields.Texts("servers", MaxServers, MaxServerLength),
            RefreshAfter = fields.OptionalInt("refreshAfter", min: 1),
            Extra = fields.Extra(),
        };
        if (data.StunPorts.Any(port => port is < 1 or > ushort.MaxValue))
            fields.Refuse(RejectReason.BadNumber, "stunPorts must contain only ports from 1 to 65535");
        return fields.Done(ref data, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Text("address"u8, Address);
        output.Text("stunHost"u8, StunHost);
        if (!StunPorts.IsEmpty)
            output.Integers("stunPorts"u8, StunPorts);
        if (!Servers.IsEmpty)
            output.Texts("servers"u8, Servers);
        output.Integer("refreshAfter"u8, RefreshAfter);
    }
}
