using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>One peer's view of the members of a network.</summary>
/// <param name="NetworkName">The network.</param>
/// <param name="Members">The other members. In a small network (up to 64 by default) the list is complete. In a larger one it holds the closest
/// members on the id ring, the neighbours, a random sample, and all members with a name, tag, subscription or handler. A leaf lists only the
/// servers and the members that it has used.</param>
/// <param name="Estimate">The size of the network, including this peer. It is exact if all members are known, and otherwise an estimate, typically
/// within 18 %.</param>
public sealed partial record MeshMembers(NetworkName NetworkName, ImmutableArray<MeshMember> Members, int Estimate);

/// <summary>A member of a network.</summary>
/// <param name="PeerId">The id of the member.</param>
/// <param name="NetworkName">The network.</param>
/// <param name="Capabilities">The protocol capabilities that the member announced.</param>
/// <param name="Agent">The software name that the member announced, or null.</param>
/// <param name="IsSuspected">Whether another member suspects that it has failed. It has a limited time to refute the suspicion.</param>
/// <param name="Verified">Whether its announcement is signed with the key that its id derives from. False for a member with an explicit id.</param>
public sealed record MeshMember(
    PeerId PeerId, NetworkName NetworkName, ImmutableArray<string> Capabilities, string? Agent, bool IsSuspected, bool Verified)
{
    /// <summary>The name that the member claims, or null. In a managed network it is proven; elsewhere several can claim one.</summary>
    public string? Name { get; init; }

    /// <summary>In a managed network, the member's roles.</summary>
    public IReadOnlyList<string> Roles { get; init; } = [];

    /// <summary>The tags that the member claims.</summary>
    public IReadOnlyDictionary<string, string> Tags { get; init; } = MemberProfile.NoTags;

    /// <summary>Whether the member announced itself as a server, a leaf or an ordinary member.</summary>
    public NodeType NodeType =>
        Capabilities.IsDefault ? NodeType.Member
        : Capabilities.Contains(Protocol.Capabilities.Server) ? NodeType.Server
        : Capabilities.Contains(Protocol.Capabilities.Leaf) ? NodeType.Leaf
        : NodeType.Member;

    /// <summary>
    /// When the member was last known to be alive, by this peer's clock: the present, unless it is suspected or this peer has no link. Only
    /// <see cref="IPeerPigeonMesh.FindMembers"/> sets it.
    /// </summary>
    public DateTimeOffset? LastSeen { get; init; }
}

/// <summary>Event data for a member that was added to this peer's membership view.</summary>
public sealed record MemberJoined(MeshMember Member) : IDeadLetterSuppression;

/// <summary>Event data for a member that left the network or is considered failed.</summary>
/// <param name="PeerId">The id of the member.</param>
/// <param name="NetworkName">The network.</param>
public sealed record MemberLeft(PeerId PeerId, NetworkName NetworkName) : IDeadLetterSuppression
{
    /// <summary>The name that the member claimed, or null.</summary>
    public string? Name { get; init; }
}

/// <summary>
/// Event data for broadcasts of one member that this peer missed, because this peer or a link on the path was too slow or disconnected.
/// </summary>
/// <remarks>Reported about ten seconds after the gap is detected. Some of the broadcasts may still arrive later. The count is not signed.</remarks>
/// <param name="Origin">The sender of the broadcasts.</param>
/// <param name="NetworkName">The network in which they were sent.</param>
/// <param name="Count">The number of missed broadcasts. If the sender runs another version, some of them may have arrived by another path.</param>
public sealed record MessagesMissed(PeerId Origin, NetworkName NetworkName, long Count);
