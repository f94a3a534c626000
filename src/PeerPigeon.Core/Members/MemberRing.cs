using System.Collections;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The verified members of the membership view, sorted by ring position.</summary>
/// <remarks>
/// Bounded: it keeps all neighbours, the nearest members on each side, a directory of members with a profile, and a sample of the rest by lowest
/// random rank.
/// </remarks>
/// <param name="self">Our own place.</param>
internal sealed class MemberRing(RingPosition self, MemberRules rules) : IEnumerable<MemberEntry>
{
    private readonly List<MemberEntry> _members = [];
    private MonotonicTime _crowdedUntil;

    public int Count => _members.Count;

    /// <summary>Whether members may be missing because there is no room for them.</summary>
    public bool IsPartial => Count >= rules.Capacity && _members.Count(member => !member.IsInDirectory) >= rules.Sample;

    public MemberEntry? Find(RingPosition position) => IndexOf(position) is >= 0 and int index ? _members[index] : null;

    /// <summary>Whether a position is, or would be, among the nearest members on either side.</summary>
    public bool IsNear(RingPosition position)
    {
        int index = IndexOf(position), step = ((index < 0 ? ~index : index) - ~IndexOf(self) + Count) % Math.Max(1, Count);
        return step < rules.Ring || step >= Count - rules.Ring;
    }

    /// <summary>Adds a member that is not here yet.</summary>
    /// <returns>The evicted member, which may be the new one; null if there was room.</returns>
    public MemberEntry? Add(MemberEntry member)
    {
        _members.Insert(~IndexOf(member.Position), member);
        return Classify(member);
    }

    /// <summary>Moves a member into or out of the directory, according to its announcement.</summary>
    /// <returns>The evicted member, or null.</returns>
    public MemberEntry? Classify(MemberEntry member)
    {
        member.IsInDirectory = member.Announcement.Profile is not null && _members.Count(other => other.IsInDirectory) < rules.Directory;
        return MakeRoom();
    }

    public bool Remove(MemberEntry member) => _members.Remove(member);

    /// <summary>Evicts one member if the ring is over capacity.</summary>
    /// <returns>The evicted member, or null.</returns>
    public MemberEntry? MakeRoom()
    {
        if (EvictionCandidate() is not { } spare)
            return null;
        _members.Remove(spare);
        _crowdedUntil = spare.ExpiresAt > _crowdedUntil ? spare.ExpiresAt : _crowdedUntil;
        return spare;
    }

    /// <summary>Estimates the network size, including this peer, from the local ring density; null if the ring holds all members.</summary>
    public int? Estimate(MonotonicTime now)
    {
        int ring = rules.Ring;
        if (now >= _crowdedUntil || Count < 2 * ring)
            return null;

        // If the k nearest members on each side span an arc, the unbiased estimate is 2k - 1 members per arc of that length.
        ulong after = At(ring - 1).Position.Prefix - self.Prefix;
        ulong before = self.Prefix - At(-ring).Position.Prefix;
        double arc = ((double)after + before) / ulong.MaxValue;
        double density = ((2 * ring) - 1) / Math.Max(arc, 1e-9);
        return (int)Math.Min(Math.Round(density) + 1, 1e9);
    }

    public List<MemberEntry>.Enumerator GetEnumerator() => _members.GetEnumerator();

    IEnumerator<MemberEntry> IEnumerable<MemberEntry>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private MemberEntry? EvictionCandidate()
    {
        if (Count <= rules.Capacity)
            return null;
        MemberEntry? spare = null;
        int first = ~IndexOf(self), others = 0;
        for (int step = rules.Ring; step < Count - rules.Ring; step++)
        {
            MemberEntry member = _members[(first + step) % Count];
            if (member.IsLinked || member.IsInDirectory)
                continue;
            others++;
            if (spare is null || member.SampleRank > spare.SampleRank)
                spare = member;
        }

        return others > rules.Sample ? spare : null;
    }

    /// <summary>The member at an offset from our position: 0 is the successor, -1 the predecessor.</summary>
    private MemberEntry At(int step) => _members[(((~IndexOf(self) + step) % Count) + Count) % Count];

    private int IndexOf(RingPosition position)
    {
        int low = 0, high = _members.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2, order = _members[middle].Position.CompareTo(position);
            if (order == 0)
                return middle;
            if (order < 0)
                low = middle + 1;
            else
                high = middle - 1;
        }

        return ~low;
    }
}
