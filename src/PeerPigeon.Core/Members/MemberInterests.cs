using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The members that a leaf has needed so far. The set only grows; at its limit, selectors merge into wider ones.</summary>
internal sealed record MemberInterests(ImmutableArray<MemberSelector> Selectors)
{
    public static MemberInterests None { get; } = new([]);

    public bool Covers(MemberSelector needed)
    {
        foreach (MemberSelector selector in Selectors)
        {
            if (selector.Covers(needed))
                return true;
        }

        return false;
    }

    /// <summary>Whether a leaf with these interests needs a member. Every leaf needs the servers.</summary>
    public bool Matches(MemberAnnouncement member) =>
        member.Notice.Capabilities.Contains(Capabilities.Server)
        || Selectors.Any(selector => selector.Matches(member.Id, member.Profile) && selector.MatchesBuckets(member.Notice));

    public MemberInterests Add(MemberSelector needed)
    {
        if (Covers(needed))
            return this;
        ImmutableArray<MemberSelector> all = Selectors.Add(needed);
        if (all.Length <= MemberSelector.MaxCount)
            return new(all);

        // Halving the set leaves room, so that the next topic does not merge it again.
        int depth = all.Max(selector => $"{selector.Subscribes}{selector.Handles}".AsSpan().Count('.'));
        for (; depth >= 0; depth--)
        {
            if (all.Select(selector => selector.Widen(depth)).Distinct().ToImmutableArray() is { Length: <= MemberSelector.MaxCount / 2 } merged)
                return new(merged);
        }

        return new([MemberSelector.All]);
    }
}
