using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Compares two versions of a member's state by incarnation and sequence number.</summary>
internal static class MemberVersions
{
    public static bool IsNewerThan(this KnownMember one, KnownMember other) =>
        one.Incarnation > other.Incarnation || (one.Incarnation == other.Incarnation && one.Sequence > other.Sequence);

    public static bool IsNewerThan(this MemberNotice notice, KnownMember known) =>
        new KnownMember(known.Id, notice.Incarnation, notice.Sequence).IsNewerThan(known);
}
