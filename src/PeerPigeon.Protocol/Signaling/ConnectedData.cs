using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>Data of <c>connected</c>.</summary>
/// <param name="PeerId">The id under which the hub knows the socket.</param>
/// <param name="Hub">The hub's own description; null on 1.1.3's.</param>
internal sealed record ConnectedData(PeerId PeerId, HubDescription? Hub = null) : SignalData
{
    private static readonly JsonFieldNames Names = new("peerId", "hub");

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out ConnectedData? data, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        HubDescription? hub = null;
        RawJson rawHub = fields.Raw("hub");
        if (rawHub.Kind is not (RawJsonKind.Absent or RawJsonKind.Null) && !HubDescription.TryRead(rawHub, out hub, out Rejection fault))
            fields.Refuse(fault.Reason, $"hub: {fault.Detail}");
        data = new(fields.Peer("peerId"), hub) { Extra = fields.Extra() };
        return fields.Done(ref data, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Peer("peerId"u8, PeerId);
        output.Value("hub"u8, Hub?.ToJson() ?? default);
    }
}

/// <summary>A native hub's name, version and capabilities, sent in <c>connected</c>.</summary>
/// <param name="Name">Product name.</param>
/// <param name="Version">Product version.</param>
/// <param name="Epoch">Changes with each restart, so that a client can detect that counts and sessions were reset.</param>
/// <param name="Capabilities">Its capabilities: <see cref="Protocol.Capabilities"/>.</param>
internal sealed record HubDescription(string Name, string Version, string Epoch, ImmutableArray<string> Capabilities) : SignalData
{
    private static readonly JsonFieldNames Names = new("name", "version", "epoch", "capabilities", "uptimeMs");

    /// <summary>For how long the hub has run, if it says so. Just after its start, the peers of a network may still be reconnecting.</summary>
    internal long? UptimeMs { get; init; }

    /// <summary>Whether it runs an earlier release. A hub declares no protocol level.</summary>
    internal bool IsOutdated =>
        System.Version.TryParse(Version.Split('-', '+')[0], out Version? release) && release < System.Version.Parse(PeerFeatures.MinVersion);

    /// <summary>Reads the value of <c>hub</c>.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out HubDescription? hub, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        hub = new(
            fields.Text("name", ProtocolLimits.MaxNameLength),
            fields.Text("version", ProtocolLimits.MaxNameLength),
            fields.Text("epoch", ProtocolLimits.MaxNameLength),
            fields.Capabilities())
        {
            UptimeMs = fields.OptionalInteger("uptimeMs", min: 0),
            Extra = fields.Extra(),
        };
        return fields.Done(ref hub, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Text("name"u8, Name);
        output.Text("version"u8, Version);
        output.Text("epoch"u8, Epoch);
        output.Texts("capabilities"u8, Capabilities);
        if (UptimeMs is { } uptime)
            output.Integer("uptimeMs"u8, uptime);
    }
}
