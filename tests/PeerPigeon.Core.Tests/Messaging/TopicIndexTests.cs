using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class TopicIndexTests
{
    [Fact]
    public void Index_agrees_with_matching_each_pattern_after_every_change()
    {
        Random random = new(1);
        TopicIndex<int> index = new([]);
        List<(string Pattern, int Value)> model = [];
        for (var step = 0; step < 3000; step++)
        {
            if (model.Count > random.Next(60))
            {
                (string pattern, int value) = model[random.Next(model.Count)];
                model.Remove((pattern, value));
                Assert.True(index.Remove(pattern, value));
            }
            else
            {
                string pattern = Draw(random, "a", "\u00e9", "*") + (random.Next(3) == 0 ? ".>" : "");
                model.Add((pattern, step));
                index.Add(pattern, step);
            }

            string topic = Draw(random, "a", "b", "e\u0301");
            Assert.Equal(model.Where(one => Topics.Matches(one.Pattern, topic)).Select(one => one.Value), index.Match(topic).Order());
        }
    }

    [Fact]
    public void Exact_match_comes_first_and_wildcards_keep_their_order()
    {
        TopicIndex<int> index = new([("x.*", 0), (">", 1), ("a.*", 2), ("a.b", 3), ("*.b", 1)]);
        Assert.Equal([3, 1, 2], index.Match("a.b"));
    }

    private static string Draw(Random random, params string[] tokens) => string.Join('.', random.GetItems(tokens, random.Next(1, 4)));
}
