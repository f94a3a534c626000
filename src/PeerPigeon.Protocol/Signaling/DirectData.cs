using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>Data of an <c>offer</c> of a direct link. A 1.1.3 peer refuses it unread, because its type is not <c>offer</c>.</summary>
/// <param name="Attempt">Names the handshake, chosen by the offerer: a token.</param>
/// <param name="Token">One-time secret that the answerer presents when it dials one of the URLs.</param>
/// <param name="Urls">Where the offerer listens; absolute ws or wss, possibly none.</param>
internal sealed record DirectOffer(string Attempt, string Token, ImmutableArray<Uri> Urls) : SignalData
{
    /// <summary>The value of <c>type</c>.</summary>
    public const string TypeName = "direct-offer";

    private static readonly JsonFieldNames Names = new("type", "attempt", "token", "urls", "component", "need");

    /// <summary>The leader id of the offerer's connected component. Different ids mean that the link merges two components.</summary>
    public PeerId? Component { get; init; }

    /// <summary>The reason for a full peer to make room, if there is one.</summary>
    public string? Need { get; init; }

    /// <summary>Whether data is of this type; <see cref="TryRead"/> validates it.</summary>
    public static bool Matches(RawJson data) => data.StringField("type") == TypeName;

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out DirectOffer? offer, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        if (fields.Text("type", ProtocolLimits.MaxNameLength) != TypeName)
            fields.Refuse(RejectReason.BadValue, $"type must be {TypeName}");
        offer = new(fields.Token("attempt"), fields.Token("token"), fields.Urls("urls"))
        {
            Component = fields.OptionalPeer("component"),
            Need = fields.OptionalText("need", ProtocolLimits.MaxNameLength),
            Extra = fields.Extra(),
        };
        return fields.Done(ref offer, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Text("type"u8, TypeName);
        output.Text("attempt"u8, Attempt);
        output.Text("token"u8, Token);
        output.Urls("urls"u8, Urls);
        output.Peer("component"u8, Component);
        output.Text("need"u8, Need);
    }
}

/// <summary>Data of an <c>answer</c> to a <see cref="DirectOffer"/>.</summary>
/// <param name="Attempt">The offer's attempt token.</param>
/// <param name="Accepted">Whether a link is to be made.</param>
internal sealed record DirectAnswer(string Attempt, bool Accepted) : SignalData
{
    /// <summary>The value of <c>type</c>.</summary>
    public const string TypeName = "direct-answer";

    private static readonly JsonFieldNames Names = new("type", "attempt", "accepted", "reason", "token", "urls", "component", "try");

    /// <summary>The reason for a refusal.</summary>
    public string? Reason { get; init; }

    /// <summary>One-time secret that the offerer presents when it dials one of the answerer's URLs.</summary>
    public string? Token { get; init; }

    /// <summary>Where the answerer listens; absolute ws or wss, possibly none.</summary>
    public ImmutableArray<Uri> Urls { get; init; } = [];

    /// <summary>As in the offer.</summary>
    public PeerId? Component { get; init; }

    /// <summary>Other peers to ask instead.</summary>
    public ImmutableArray<PeerId> Try { get; init; } = [];

    /// <summary>Whether data is of this type; <see cref="TryRead"/> validates it.</summary>
    public static bool Matches(RawJson data) => data.StringField("type") == TypeName;

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out DirectAnswer? answer, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        if (fields.Text("type", ProtocolLimits.MaxNameLength) != TypeName)
            fields.Refuse(RejectReason.BadValue, $"type must be {TypeName}");
        answer = new(fields.Token("attempt"), fields.OptionalBoolean("accepted") ?? false)
        {
            Reason = fields.OptionalText("reason", ProtocolLimits.MaxTextLength),
            Token = fields.OptionalToken("token"),
            Urls = fields.Urls("urls"),
            Component = fields.OptionalPeer("component"),
            Try = fields.Peers("try", ProtocolLimits.MaxPeerList),
            Extra = fields.Extra(),
        };
        return fields.Done(ref answer, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Text("type"u8, TypeName);
        output.Text("attempt"u8, Attempt);
        output.Boolean("accepted"u8, Accepted);
        output.Text("reason"u8, Reason);
        output.Text("token"u8, Token);
        output.Urls("urls"u8, Urls);
        output.Peer("component"u8, Component);
        output.Peers("try"u8, Try);
    }
}
