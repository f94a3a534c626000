using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

public sealed class IntroductionTests
{
    private static readonly IntroductionRules Rules = HubSettings.Default.Introductions;

    [Fact]
    public void Nearest_peers_match_a_brute_force_search()
    {
        Random random = new(1);
        SortedIds ids = Fill(random, 500);
        List<PeerId> all = [.. Enumerable.Range(0, ids.Count).Select(rank => ids[rank])];
        for (var i = 0; i < 200; i++)
        {
            PeerId target = Draw(random);
            List<PeerId> found = [];
            ids.Closest(target, id =>
            {
                found.Add(id);
                return found.Count < 10;
            });
            all.Sort((left, right) => PeerId.CompareDistance(target, left, right));
            Assert.Equal(all.Take(10), found);
        }
    }

    [Fact]
    public void Ids_stay_sorted_when_added_and_removed()
    {
        Random random = new(2);
        SortedIds ids = new();
        SortedSet<PeerId> model = [];
        for (var i = 0; i < 3_000; i++)
        {
            // Few ids, in both letter cases, so that they collide.
            PeerId id = PeerId.Parse((random.Next(2) == 0 ? "a" : "A") + random.Next(100).ToString("d39", null));
            if (random.Next(2) == 0)
                Assert.Equal(model.Add(id), ids.Add(id));
            else
                Assert.Equal(model.Remove(id), ids.Remove(id));
            Assert.Equal(model.Count, ids.Count);
        }

        Assert.Equal(model, Enumerable.Range(0, ids.Count).Select(rank => ids[rank]).ToHashSet());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(20)]
    public void All_peers_of_a_small_network_are_introduced(int others)
    {
        Random random = new(3);
        SortedIds ids = Fill(random, others);
        PeerId newcomer = Draw(random);
        ids.Add(newcomer);
        List<PeerId> sample = new IntroductionPlan(ids, new SortedIds()).Sample(newcomer, isNative: false, Rules, random);
        Assert.Equal(others, sample.Distinct().Count());
        Assert.DoesNotContain(newcomer, sample);
    }

    [Theory]
    [InlineData(22)]
    [InlineData(100)]
    [InlineData(10_000)]
    public void Sample_is_bounded_and_includes_smaller_greater_and_nearest_ids(int members)
    {
        Random random = new(4);
        SortedIds ids = Fill(random, members);
        for (var i = 0; i < 50; i++)
        {
            PeerId newcomer = Draw(random);
            ids.Add(newcomer);
            List<PeerId> sample = new IntroductionPlan(ids, new SortedIds()).Sample(newcomer, isNative: true, Rules, random);
            Assert.Equal(Rules.Sample, sample.Count);
            Assert.Equal(sample.Count, sample.Distinct().Count());
            Assert.DoesNotContain(newcomer, sample);
            int greater = ids.Count - ids.RankOf(newcomer) - 1;
            Assert.True(sample.Count(id => id > newcomer) >= Math.Min(Rules.Sample / 4, greater));
            Assert.True(sample.Count(id => id < newcomer) >= Math.Min(Rules.Sample / 4, ids.Count - 1 - greater));
            List<PeerId> closest = [];
            ids.Closest(newcomer, id =>
            {
                if (id != newcomer)
                    closest.Add(id);
                return closest.Count < 3;
            });
            Assert.All(closest, id => Assert.Contains(id, sample));
            ids.Remove(newcomer);
        }
    }

    [Fact]
    public void A_legacy_newcomer_meets_native_peers_first()
    {
        Random random = new(5);
        SortedIds ids = Fill(random, 1_000);
        SortedIds ours = new();
        for (var rank = 0; rank < 1_000; rank += 50)
            ours.Add(ids[rank]);
        PeerId newcomer = PeerId.Parse(new string('8', 40));
        ids.Add(newcomer);
        List<PeerId> sample = new IntroductionPlan(ids, ours).Sample(newcomer, isNative: false, Rules, random);
        List<PeerId> first = sample[..8];
        Assert.All(first, id => Assert.True(ours.RankOf(id) < ours.Count && ours[ours.RankOf(id)] == id));
        Assert.Contains(first, id => id > newcomer);
        Assert.Contains(first, id => id < newcomer);
    }

    [Fact]
    public void Further_rounds_bring_only_peers_not_introduced_before()
    {
        Random random = new(6);
        SortedIds ids = Fill(random, 100);
        HashSet<PeerId> known = [.. Enumerable.Range(0, 50).Select(rank => ids[rank])];
        List<PeerId> more = new IntroductionPlan(ids, new SortedIds()).TopUp(ids[0], 3, known.Contains, random);
        Assert.Equal(3, more.Distinct().Count());
        Assert.DoesNotContain(more, known.Contains);
    }

    private static SortedIds Fill(Random random, int count)
    {
        SortedIds ids = new();
        while (ids.Count < count)
            ids.Add(Draw(random));
        return ids;
    }

    private static PeerId Draw(Random random)
    {
        Span<byte> bytes = stackalloc byte[PeerId.ByteLength];
        random.NextBytes(bytes);
        return PeerId.FromBytes(bytes);
    }
}
