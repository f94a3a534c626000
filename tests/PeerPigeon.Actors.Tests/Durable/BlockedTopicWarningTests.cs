using PeerPigeon.Actors.Durable;

namespace PeerPigeon.Actors.Tests;

public sealed class BlockedTopicWarningTests
{
    [Theory]
    [InlineData(BlockedReason.NoReceiver, "1 durable message on 'paid' is blocked, as are other topics (pigeon queue): the topic has no receiver")]
    [InlineData(BlockedReason.Postponed, "1 durable message on 'paid' is blocked: the topic has no receiver")]
    public void Warning_mentions_the_other_topics_that_need_an_operator(BlockedReason second, string detail)
    {
        BlockedTopic first = new("paid", BlockedReason.NoReceiver) { Waiting = 1, OldestAge = TimeSpan.FromHours(1) };

        Assert.Equal(detail, BlockedTopics.WarningOf([first, first with { Topic = "shipped", Reason = second }])?.Detail);
    }
}
