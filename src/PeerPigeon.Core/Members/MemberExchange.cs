using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// Anti-entropy for membership: selects the announcements to send in reply to a neighbour's member list. These are newer versions of members it
/// knows, members near it on the ring, and any others while its view has room.
/// </summary>
internal static class MemberExchange
{
    /// <summary>The number of other members in a full digest. The last place is for the sender itself.</summary>
    public const int MaxDigest = KnownMember.MaxCount - 1;

    public static ImmutableArray<HandedAnnouncement> LackedBy(
        PeerId neighbour, ImmutableArray<KnownMember> known, MemberRing ring, MemberRules rules, MonotonicTime now)
    {
        Dictionary<RingPosition, KnownMember> theirs = ByPosition(known);
        RingPosition there = RingPosition.OfPeer(neighbour);
        MemberEntry[] offered = [.. ring.Where(member => member.IsSound(now) && IsLacked(member, theirs, there))];
        int room = Math.Max(0, rules.Capacity - theirs.Count);
        HashSet<RingPosition> near = offered.Length <= room
            ? []
            : Nearest(there, theirs.Keys.Concat(offered.Select(member => member.Position)), rules.Ring);
        ImmutableArray<HandedAnnouncement>.Builder handed = ImmutableArray.CreateBuilder<HandedAnnouncement>();
        foreach (MemberEntry member in offered)
        {
            if (handed.Count >= rules.HandedOn)
                break;
            if (theirs.ContainsKey(member.Position) || near.Contains(member.Position) || room-- > 0)
                handed.Add(HandOn(member, now));
        }

        return handed.DrainToImmutable();
    }

    /// <summary>The directory entries that a digest lacks.</summary>
    /// <param name="neighbour">The sender of the digest.</param>
    /// <param name="digest">The members that it knows.</param>
    public static IEnumerable<MemberEntry> DirectoryLackedBy(
        PeerId neighbour, LinkControl.KnownMembers digest, MemberRing ring, MonotonicTime now)
    {
        IEnumerable<MemberEntry> entries = ring.Where(member => member.IsInDirectory && member.IsSound(now));
        if (!entries.Any())
            return [];
        Dictionary<RingPosition, KnownMember> theirs = ByPosition([.. digest.Known, .. digest.Gone]);
        RingPosition there = RingPosition.OfPeer(neighbour);
        return entries.Where(member => IsLacked(member, theirs, there));
    }

    /// <summary>Hashes member versions, in any order. The result fits into a JSON number.</summary>
    public static long Hash(IEnumerable<(RingPosition Position, KnownMember Version)> members)
    {
        ulong sum = 0;
        foreach ((RingPosition position, KnownMember version) in members)
            sum += Mix(Mix(position.Prefix + (ulong)version.Incarnation) + (ulong)version.Sequence);
        return (long)(sum >> 11);
    }

    /// <summary>The finalizer of SplitMix64.</summary>
    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9UL;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EBUL;
        return value ^ (value >> 31);
    }

    public static HandedAnnouncement HandOn(MemberEntry member, MonotonicTime now) =>
        new(member.Announcement.Frame, (long)(member.ExpiresAt - now).TotalMilliseconds);

    private static Dictionary<RingPosition, KnownMember> ByPosition(ImmutableArray<KnownMember> known)
    {
        var members = new Dictionary<RingPosition, KnownMember>(known.Length);
        foreach (KnownMember member in known)
            members[RingPosition.OfPeer(member.Id)] = member;
        return members;
    }

    private static bool IsLacked(MemberEntry member, Dictionary<RingPosition, KnownMember> theirs, RingPosition there) =>
        theirs.TryGetValue(member.Position, out KnownMember known) ? member.Known.IsNewerThan(known) : member.Position != there;

    private static HashSet<RingPosition> Nearest(RingPosition to, IEnumerable<RingPosition> among, int eachSide)
    {
        RingPosition[] ring = [.. among.Where(position => position != to).Distinct().Order()];
        int first = ~Array.BinarySearch(ring, to);
        HashSet<RingPosition> near = [];
        for (var step = 0; step < Math.Min(eachSide, ring.Length); step++)
        {
            near.Add(ring[(first + step) % ring.Length]);
            near.Add(ring[(first - 1 - step + (2 * ring.Length)) % ring.Length]);
        }

        return near;
    }
}
