using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class InterestSummaryTests
{
    [Fact]
    public void Summary_widens_as_patterns_are_added_and_becomes_exact_again()
    {
        InterestSummary summary = new();
        summary.Add(new TopicInterest("quote", 1));
        for (var version = 2; version <= 1000; version++)
        {
            summary.Add(new TopicInterest($"room.{version}.move", version));
            Assert.True(MemberProfile.Fits(summary.Summarize()));
        }

        Assert.Equal("quote 1, room.> 1000", string.Join(", ", summary.Summarize()));
        Assert.True(summary.IsWidened);

        summary.Remove(1);
        summary.Remove(1000);
        Assert.Equal("room.> 999", string.Join(", ", summary.Summarize()));

        for (var version = 3; version < 1000; version++)
            summary.Remove(version);
        Assert.Equal("room.2.move 2", string.Join(", ", summary.Summarize()));
        Assert.False(summary.IsWidened);
    }
}
