using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>Data of <c>offer</c> and <c>answer</c> of a WebRTC link, with the checks that 1.1.3 makes.</summary>
/// <param name="Type"><c>offer</c> or <c>answer</c>; anything else is refused, a <see cref="DirectOffer"/> among it.</param>
/// <param name="Sdp">At least ten characters, with <c>v=0</c> among them.</param>
/// <remarks>The other fields are native extensions; a legacy peer neither sends nor reads them.</remarks>
internal sealed record SessionDescription(string Type, string Sdp) : SignalData
{
    /// <summary>The <see cref="Type"/> of an offer.</summary>
    public const string Offer = "offer";

    /// <summary>The <see cref="Type"/> of an answer.</summary>
    public const string Answer = "answer";

    private static readonly JsonFieldNames Names = new("type", "sdp", "attempt", "component", "need", "key", "proof");

    /// <summary>Names the handshake: a token that the offerer chose and the answerer repeats.</summary>
    public string? Attempt { get; init; }

    /// <summary>The leader id of the sender's connected component. Different ids mean that the link merges two components.</summary>
    public PeerId? Component { get; init; }

    /// <summary>The reason for a full peer to make room, if there is one.</summary>
    public string? Need { get; init; }

    /// <summary>The sender's key, SubjectPublicKeyInfo in base64url; present only with <see cref="Proof"/>.</summary>
    public string? Key { get; init; }

    /// <summary>The sender's signature over <see cref="DescriptionProof"/>, r and s of 32 bytes each, base64url.</summary>
    public string? Proof { get; init; }

    /// <summary>Whether data names this type; <see cref="TryRead"/> validates it.</summary>
    public static bool Matches(RawJson data, string type) => data.StringField("type") is { } text && text == type;

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out SessionDescription? description, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        description = new(fields.Text("type", ProtocolLimits.MaxNameLength), fields.Text("sdp", int.MaxValue))
        {
            Attempt = fields.OptionalToken("attempt"),
            Component = fields.OptionalPeer("component"),
            Need = fields.OptionalText("need", ProtocolLimits.MaxNameLength),
            Key = fields.OptionalText("key", ProtocolLimits.MaxKeyLength),
            Proof = fields.OptionalText("proof", ProtocolLimits.MaxKeyLength),
            Extra = fields.Extra(),
        };
        if (description.Type is not (Offer or Answer))
            fields.Refuse(RejectReason.BadValue, "type must be offer or answer");
        if (description.Sdp.Length < 10 || !description.Sdp.Contains("v=0", StringComparison.Ordinal))
            fields.Refuse(RejectReason.BadValue, $"sdp of {description.Sdp.Length} characters has no version line");
        return fields.Done(ref description, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Text("type"u8, Type);
        output.Text("sdp"u8, Sdp);
        output.Text("attempt"u8, Attempt);
        output.Peer("component"u8, Component);
        output.Text("need"u8, Need);
        output.Text("key"u8, Key);
        output.Text("proof"u8, Proof);
    }
}

/// <summary>Data of <c>ice-candidate</c>: an RTCIceCandidateInit.</summary>
/// <param name="Candidate">The candidate line; empty or missing means that no more come.</param>
/// <param name="SdpMid">The media section by its name.</param>
/// <param name="SdpMLineIndex">The media section by its place.</param>
/// <param name="UsernameFragment">Which description it belongs to.</param>
internal sealed record IceCandidateData(string Candidate, string? SdpMid = null, int? SdpMLineIndex = null,
    string? UsernameFragment = null) : SignalData
{
    /// <summary>Longest candidate line, in UTF-16 units.</summary>
    public const int MaxCandidateLength = 4096;

    private const int MaxCandidates = 64;

    private static readonly JsonFieldNames Names = new("candidate", "sdpMid", "sdpMLineIndex", "usernameFragment", "candidates");

    /// <summary>
    /// All current candidates of a native peer whose link is open, in place of those it sent before. <see cref="Candidate"/> is then empty.
    /// </summary>
    public ImmutableArray<string> Candidates { get; init; } = [];

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out IceCandidateData? data, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        data = new(
            fields.OptionalText("candidate", MaxCandidateLength) ?? "",
            fields.OptionalText("sdpMid", ProtocolLimits.MaxNameLength),
            fields.OptionalInt("sdpMLineIndex", 0, ushort.MaxValue),
            fields.OptionalText("usernameFragment", 256))
        {
            Candidates = fields.Texts("candidates", MaxCandidates, MaxCandidateLength),
            Extra = fields.Extra(),
        };
        return fields.Done(ref data, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Text("candidate"u8, Candidate);
        output.Text("sdpMid"u8, SdpMid);
        output.Integer("sdpMLineIndex"u8, SdpMLineIndex);
        output.Text("usernameFragment"u8, UsernameFragment);
        if (!Candidates.IsEmpty)
            output.Texts("candidates"u8, Candidates);
    }
}
