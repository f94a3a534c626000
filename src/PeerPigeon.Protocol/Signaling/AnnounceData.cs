using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>
/// Data of <c>announce</c>. Legacy peers send only the id, and legacy hubs only their address; the other fields are native extensions.
/// </summary>
/// <param name="PeerId">The announced id; null from a legacy hub, which is identified by its socket.</param>
internal sealed record AnnounceData(PeerId? PeerId) : SignalData
{
    private static readonly JsonFieldNames Names =
        new("peerId", "isHub", "agent", "capabilities", "unlisted", "homeNetwork", "proof", "hubProof", "sighting");

    /// <summary>Whether it claims to be a hub; only <c>true</c> itself counts, as in 1.1.3.</summary>
    public bool IsHub { get; init; }

    /// <summary>The sender's software name and version, for display.</summary>
    public string? Agent { get; init; }

    /// <summary>Its capabilities: <see cref="Protocol.Capabilities"/>.</summary>
    public ImmutableArray<string> Capabilities { get; init; } = [];

    /// <summary>Whether its network is hidden from the hub's network list.</summary>
    public bool Unlisted { get; init; }

    /// <summary>The configured home network, if the peer announces another. Native hubs use it for counts and never forward it.</summary>
    public NetworkName? HomeNetwork { get; init; }

    /// <summary>Proof of the id's key, in answer to a challenge.</summary>
    public KeyProof? Proof { get; init; }

    /// <summary>Proof that a hub claim is backed by the configured secret.</summary>
    public string? HubProof { get; init; }

    /// <summary>A tag by which peers of the same home recognise this peer in the global network, when the hub sends no counts.</summary>
    public Sighting? Sighting { get; init; }

    /// <summary>The value as received; absent if it was created locally.</summary>
    public RawJson Raw { get; private init; }

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out AnnounceData? data, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        KeyProof? proof = null;
        RawJson rawProof = fields.Raw("proof");
        if (rawProof.Kind is not (RawJsonKind.Absent or RawJsonKind.Null) && !KeyProof.TryRead(rawProof, out proof, out Rejection fault))
            fields.Refuse(fault.Reason, $"proof: {fault.Detail}");
        data = new(fields.OptionalPeer("peerId"))
        {
            IsHub = fields.IsTrue("isHub"),
            Agent = fields.OptionalText("agent", ProtocolLimits.MaxNameLength),
            Capabilities = fields.Capabilities(),
            Unlisted = fields.OptionalBoolean("unlisted") ?? false,
            HomeNetwork = fields.OptionalNetwork("homeNetwork"),
            Proof = proof,
            HubProof = fields.OptionalText("hubProof", ProtocolLimits.MaxKeyLength),
            Sighting = Protocol.Sighting.TryRead(fields.Raw("sighting"), out Sighting? sighting, out _) ? sighting : null,
            Raw = value,
            Extra = fields.Extra(),
        };
        return fields.Done(ref data, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Peer("peerId"u8, PeerId);
        output.Boolean("isHub"u8, IsHub ? true : null);
        output.Text("agent"u8, Agent);
        output.Texts("capabilities"u8, Capabilities);
        output.Boolean("unlisted"u8, Unlisted ? true : null);
        output.Text("homeNetwork"u8, HomeNetwork?.WireName);
        output.Value("proof"u8, Proof?.ToJson() ?? default);
        output.Text("hubProof"u8, HubProof);
        output.Value("sighting"u8, Sighting?.ToJson() ?? default);
    }
}
