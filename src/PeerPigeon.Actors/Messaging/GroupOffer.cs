using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>A publication on its way to one member of a subscription group.</summary>
/// <param name="Id">Increases in the order of queueing.</param>
/// <param name="Queue">The queue that owns it.</param>
internal sealed record GroupOffer(long Id, GroupQueue Queue, Publication Publication)
{
    private ImmutableList<(MemberQueue Member, long Version)> _refusals = [];

    public int Cost => Publication.Payload.Cost;

    /// <summary>The signature of its publisher, if this peer only passes it on.</summary>
    public byte[]? Proof { get; init; }

    /// <summary>Whether it was published before the group was known, so that it may be older than the group's subscriptions.</summary>
    public bool IsReplay { get; set; }

    /// <summary>Whether the publisher may be waiting for it.</summary>
    public bool IsHeld { get; set; }

    public MonotonicTime SentAt { get; set; }

    /// <summary>The version of the member's profile that was known when it was sent.</summary>
    public long SentToVersion { get; set; }

    /// <summary>The number of lost messages that was sent with it.</summary>
    public long Missed { get; set; }

    public bool WasRefused => !_refusals.IsEmpty;

    public void OnRefused(MemberQueue member) => _refusals = _refusals.RemoveAll(refusal => refusal.Member == member).Add((member, SentToVersion));

    /// <summary>Whether a member has no subscription for it. That holds only until the member's subscriptions change.</summary>
    public bool IsRefusedBy(MemberQueue member) => WasRefused && _refusals.Contains((member, member.Profile.Version));
}
