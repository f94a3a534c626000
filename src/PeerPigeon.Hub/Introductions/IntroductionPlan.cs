using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Selects the members that a joining peer is introduced to, in the order of introduction. It has no side effects.</summary>
/// <param name="everyone">All members of the network.</param>
/// <param name="native">The native members, which split edges and keep reserve links for newcomers.</param>
internal sealed class IntroductionPlan(SortedIds everyone, SortedIds native)
{
    // A random draw may repeat a peer. Allowing a few extra draws keeps the cost bounded at any network size.
    private const int DrawsPerPick = 4;
    private const int LongestWalk = 64;

    /// <summary>
    /// The initial sample: native peers first for a legacy newcomer, then random greater and smaller ids, the closest ids, and random ones.
    /// </summary>
    /// <remarks>
    /// Only the peer with the greater id can send an offer, and a full legacy peer accepts only greater ids. So where possible, at least a quarter of
    /// the sample is greater than the newcomer's id and a quarter is smaller.
    /// </remarks>
    public List<PeerId> Sample(PeerId newcomer, bool isNative, IntroductionRules rules, Random random)
    {
        List<PeerId> chosen = [];
        if (everyone.Count - 1 <= rules.Sample)
        {
            if (!isNative)
                Take(native, 0, native.Count, newcomer, rules.Sample, chosen);
            Take(everyone, 0, everyone.Count, newcomer, rules.Sample, chosen);
            return chosen;
        }

        int quarter = Math.Max(1, rules.Sample / 4);
        if (!isNative)
        {
            Draw(native, native.RankOf(newcomer), native.Count, newcomer, quarter, chosen, random);
            Draw(native, 0, native.RankOf(newcomer), newcomer, quarter, chosen, random);
        }

        int rank = everyone.RankOf(newcomer);
        Draw(everyone, rank, everyone.Count, newcomer, quarter - chosen.Count(id => id > newcomer), chosen, random);
        Draw(everyone, 0, rank, newcomer, quarter - chosen.Count(id => id < newcomer), chosen, random);

        int close = Math.Min(rules.Closest, rules.Sample - chosen.Count);
        everyone.Closest(newcomer, id =>
        {
            if (close > 0 && id != newcomer && !chosen.Contains(id))
            {
                chosen.Add(id);
                close--;
            }

            return close > 0;
        });

        Draw(everyone, 0, everyone.Count, newcomer, rules.Sample - chosen.Count, chosen, random);
        return chosen;
    }

    /// <summary>Selects a few more random peers that the member has not been introduced to.</summary>
    public List<PeerId> TopUp(PeerId member, int count, Func<PeerId, bool> knows, Random random)
    {
        List<PeerId> chosen = [];
        for (int draws = count * DrawsPerPick; draws > 0 && chosen.Count < count && everyone.Count > 1; draws--)
        {
            PeerId id = everyone[random.Next(everyone.Count)];
            if (id != member && !knows(id) && !chosen.Contains(id))
                chosen.Add(id);
        }

        return chosen;
    }

    /// <summary>Selects up to <paramref name="count"/> random ids other than <paramref name="member"/>.</summary>
    public static List<PeerId> RandomOf(SortedIds ids, PeerId member, int count, Random random)
    {
        List<PeerId> chosen = [];
        if (ids.Count <= count)
            Take(ids, 0, ids.Count, member, count, chosen);
        else
            Draw(ids, 0, ids.Count, member, count, chosen, random);
        return chosen;
    }

    // Random ranks in [from, to). Where most of the range is chosen already, a walk from a random rank finds the rest.
    private static void Draw(SortedIds ids, int from, int to, PeerId newcomer, int count, List<PeerId> chosen, Random random)
    {
        if (count <= 0 || from == to)
            return;
        int most = chosen.Count + count;
        for (int draws = count * DrawsPerPick; draws > 0 && chosen.Count < most; draws--)
            Add(ids[random.Next(from, to)], newcomer, chosen);
        int start = random.Next(from, to);
        for (int step = 0; step < Math.Min(to - from, LongestWalk) && chosen.Count < most; step++)
            Add(ids[from + ((start - from + step) % (to - from))], newcomer, chosen);
    }

    private static void Add(PeerId id, PeerId newcomer, List<PeerId> chosen)
    {
        if (id != newcomer && !chosen.Contains(id))
            chosen.Add(id);
    }

    private static void Take(SortedIds ids, int from, int to, PeerId newcomer, int most, List<PeerId> chosen)
    {
        for (int rank = from; rank < to && chosen.Count < most; rank++)
            Add(ids[rank], newcomer, chosen);
    }
}
