using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>Data of <c>connection-rejected</c>.</summary>
/// <param name="Reason"><see cref="RoleConflict"/>, <see cref="Full"/>, <see cref="Failed"/>, or another text.</param>
/// <param name="Details">A human-readable explanation.</param>
/// <param name="CurrentCount">The refusing peer's current number of links.</param>
/// <param name="MaxPeers">The refusing peer's link limit.</param>
/// <param name="ShouldInitiate">False on a role conflict, because the refusing peer will make the offer itself.</param>
internal sealed record RejectionData(
    string Reason, string? Details = null, int? CurrentCount = null, int? MaxPeers = null, bool? ShouldInitiate = null) : SignalData
{
    /// <summary>The offer came from the smaller id. It must never be relayed to a 1.1.3 peer, which would close a good connection.</summary>
    public const string RoleConflict = "initiator_role_conflict";

    /// <summary>No room for another link.</summary>
    public const string Full = "max_peers_reached";

    /// <summary>The handshake failed. 1.1.3 does not define this reason, but discards its side of the connection for any reason.</summary>
    public const string Failed = "handshake_failed";

    private static readonly JsonFieldNames Names = new("reason", "details", "currentCount", "maxPeers", "shouldInitiate");

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out RejectionData? data, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        data = new(
            fields.Text("reason", ProtocolLimits.MaxTextLength),
            fields.OptionalText("details", ProtocolLimits.MaxTextLength),
            fields.OptionalInt("currentCount"),
            fields.OptionalInt("maxPeers"),
            fields.OptionalBoolean("shouldInitiate"))
        {
            Extra = fields.Extra(),
        };
        return fields.Done(ref data, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Text("reason"u8, Reason);
        output.Text("details"u8, Details);
        output.Integer("currentCount"u8, CurrentCount);
        output.Integer("maxPeers"u8, MaxPeers);
        output.Boolean("shouldInitiate"u8, ShouldInitiate);
    }
}
