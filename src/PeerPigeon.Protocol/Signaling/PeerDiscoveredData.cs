using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>Data of <c>peer-discovered</c>: a hub's introduction of a peer, with the public fields of its announcement.</summary>
internal sealed record PeerDiscoveredData(PeerId PeerId) : SignalData
{
    private static readonly JsonFieldNames Names = new("peerId", "isHub", "agent", "capabilities", "sighting");

    /// <summary>Whether it is a hub.</summary>
    public bool IsHub { get; init; }

    /// <summary>Its software name and version; null for a legacy peer.</summary>
    public string? Agent { get; init; }

    /// <summary>Its capabilities; empty for a legacy peer.</summary>
    public ImmutableArray<string> Capabilities { get; init; } = [];

    /// <summary>A tag by which peers of the same home recognise this peer in the global network; null if it is at home.</summary>
    public Sighting? Sighting { get; init; }

    /// <summary>Creates the introduction of a peer from its agent, capabilities and unknown fields, omitting those meant for the hub.</summary>
    /// <param name="peer">The id of the session, which overrides the id in the announcement.</param>
    /// <param name="isHub">Whether the hub has accepted the session as a hub. It overrides the claim in the announcement.</param>
    /// <param name="announce">What the peer announced.</param>
    public static PeerDiscoveredData Of(PeerId peer, bool isHub, AnnounceData announce)
    {
        ArgumentNullException.ThrowIfNull(announce);
        return new(peer)
        {
            IsHub = isHub, Agent = announce.Agent, Capabilities = announce.Capabilities, Sighting = announce.Sighting, Extra = announce.Extra
        };
    }

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out PeerDiscoveredData? data, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        data = new(fields.Peer("peerId"))
        {
            IsHub = fields.IsTrue("isHub"),
            Agent = fields.OptionalText("agent", ProtocolLimits.MaxNameLength),
            Capabilities = fields.Capabilities(),
            Sighting = fields.Raw("sighting") is { IsAbsent: false } raw && Protocol.Sighting.TryRead(raw, out Sighting? sighting, out _)
                ? sighting
                : null,
            Extra = fields.Extra(),
        };
        return fields.Done(ref data, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Peer("peerId"u8, PeerId);
        output.Boolean("isHub"u8, IsHub);
        output.Text("agent"u8, Agent);
        output.Texts("capabilities"u8, Capabilities);
        output.Value("sighting"u8, Sighting?.ToJson() ?? default);
    }
}
