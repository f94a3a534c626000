using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>
/// Data of <c>network-counts</c>: the peer counts of a network. A native hub sends it only to peers whose home that network is.
/// </summary>
/// <param name="Active">Sessions in the network now, the receiver included if it is there.</param>
/// <param name="Away">Sessions whose home it is and that are in another network, the receiver included if it is away.</param>
internal sealed record NetworkCountsData(int Active, int Away) : SignalData
{
    private static readonly JsonFieldNames Names = new("active", "away", "ids", "awayIds");

    /// <summary>The ids of up to <see cref="ProtocolLimits.MaxPeerList"/> peers in the network.</summary>
    public ImmutableArray<PeerId> Ids { get; init; } = [];

    /// <summary>The ids of up to <see cref="ProtocolLimits.MaxPeerList"/> peers that are away.</summary>
    public ImmutableArray<PeerId> AwayIds { get; init; } = [];

    /// <summary>Reads the data of a message.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out NetworkCountsData? data, out Rejection rejection)
    {
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        data = new(fields.Int("active"), fields.Int("away"))
        {
            Ids = fields.Peers("ids", ProtocolLimits.MaxPeerList),
            AwayIds = fields.Peers("awayIds", ProtocolLimits.MaxPeerList),
            Extra = fields.Extra(),
        };
        return fields.Done(ref data, out rejection);
    }

    private protected override void Write(ref JsonOutput output)
    {
        output.Integer("active"u8, Active);
        output.Integer("away"u8, Away);
        output.Peers("ids"u8, Ids);
        output.Peers("awayIds"u8, AwayIds);
    }
}
