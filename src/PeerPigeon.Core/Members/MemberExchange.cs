using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// Anti-entropy for membership: selects the announcements to send in reply to a neighbour's member list. These are newer versions of members it
/// knows, members near it on the ring, and any others while its view has room.
/// </summary>
internal static class MemberExchange
{
    public static ImmutableArray<HandedAnnouncement> LackedBy(
        PeerId neighbour, ImmutableArray<KnownMember> known, MemberRing ring, MemberRules rules, DateTimeOffset now)
    {
        var theirs = new Dictionary<RingPosition, KnownMember>(known.Length);
        foreach (KnownMember member in known)
            theirs[RingPosition.OfPeer(member.Id)] = member;
        RingPosition there = RingPosition.OfPeer(neighbour);
        MemberEntry[] offered = [.. ring.Where(member => member.Suspicion is null && member.ExpiresAt > now && IsLacked(member, theirs, there))];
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
                handed.Add(new(member.Announcement.Frame, (long)(member.ExpiresAt - now).TotalMilliseconds));
        }

        return handed.DrainToImmutable();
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
