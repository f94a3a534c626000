using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A member's announcement that it is alive, with the frame that carried it.</summary>
/// <param name="Id">The member.</param>
/// <param name="Notice">The announcement's content.</param>
/// <param name="Frame">The frame that carried it, which is passed to neighbours unchanged.</param>
/// <param name="IsProven">Whether the key behind the id signed it.</param>
internal sealed record MemberAnnouncement(PeerId Id, MemberNotice.Alive Notice, RawJson Frame, bool IsProven)
{
    /// <summary>The decoded profile. It is set only if the announcement is proven.</summary>
    internal MemberProfile? Profile { get; init; }
}

/// <summary>A snapshot of one member, as the local membership view sees it.</summary>
/// <param name="Id">The member's id.</param>
/// <param name="Position">Where on the ring.</param>
/// <param name="Capabilities">Its announced capabilities. A member without a verified id stores no records, so <see cref="Capabilities.Dht"/> is
/// removed.</param>
/// <param name="Agent">Its announced software name and version.</param>
/// <param name="IsSuspected">Whether it may be gone.</param>
/// <param name="IsProven">Whether the key behind its id signed its announcement; false for an explicitly configured id.</param>
/// <param name="Incarnation">Increases each time the member restarts.</param>
internal sealed record MemberFact(
    PeerId Id, RingPosition Position, ImmutableArray<string> Capabilities, string? Agent, bool IsSuspected, bool IsProven, long Incarnation)
{
    /// <summary>The features of the level that it announced.</summary>
    internal bool IsOutdated { get; } = PeerFeatures.IsOutdated(Capabilities);

    internal MemberProfile? Profile { get; init; }

    /// <summary>Whether it has announced a profile that this peer cannot read. In a private network, this peer then lacks its key.</summary>
    internal bool HasUnreadableProfile { get; init; }

    /// <inheritdoc cref="MemberNotice.Alive.Buckets" />
    internal AnnouncedBuckets? Buckets { get; init; }

    /// <summary>When it became suspected or this peer was cut off; null while its failure would be reported.</summary>
    internal MonotonicTime? SeenUntil { get; init; }
}

/// <summary>The result of applying an announcement to the membership view.</summary>
internal enum MemberVerdict
{
    /// <summary>The announcement is not newer than the known one.</summary>
    Older,

    /// <summary>The id belongs to a verified member, but the announcement is not verified.</summary>
    Unproven,

    /// <summary>The announcement is valid, but the view has no room for the member.</summary>
    NoRoom,

    /// <summary>A known member's lease was renewed.</summary>
    Renewed,

    /// <summary>A new member was added.</summary>
    Joined,

    /// <summary>A member that was declared gone was added again.</summary>
    Returned,
}

/// <summary>The result of applying a suspicion to the membership view.</summary>
internal enum SuspicionVerdict
{
    /// <summary>The member is not in the view.</summary>
    Unknown,

    /// <summary>The member has announced itself since.</summary>
    Refuted,

    /// <summary>The member is a neighbour, whose liveness follows from its link.</summary>
    Linked,

    /// <summary>This peer, or enough others, already reported the suspicion.</summary>
    Known,

    /// <summary>The suspicion was recorded.</summary>
    Noted,
}
