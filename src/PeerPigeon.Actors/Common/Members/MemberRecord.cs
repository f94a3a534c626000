using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>What this peer last knew of another member.</summary>
internal sealed record MemberRecord(PeerId Id)
{
    /// <summary>Its name, tags, endpoints and problems.</summary>
    public MemberProfile? Profile { get; init; }

    public string? Agent { get; init; }

    public NodeType NodeType { get; init; }

    /// <summary>When it was last known to be running, in Unix milliseconds by this peer's clock; null while it is online.</summary>
    public long? OfflineSince { get; init; }

    /// <summary>Why it is offline; null while it is online.</summary>
    public string? OfflineReason { get; init; }

    /// <summary>The UDP address at which this server has answered without a hub.</summary>
    public IPEndPoint? Address { get; init; }

    public bool IsOnline => OfflineSince is null;
}
