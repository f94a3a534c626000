namespace PeerPigeon.Protocol.Tests;

public sealed class PeerFeaturesTests
{
    [Theory]
    [InlineData("topology/1 queue/1", 0)]
    [InlineData("level/6 binary/1", 6)]
    [InlineData("level/10", 10)]
    [InlineData("level/10 level/9", 10)]
    [InlineData("level/ level/x level/-7 level/+7 level/7.1 Level/7 level/99999999999", 0)]
    public void Highest_valid_level_counts(string capabilities, int level) =>
        Assert.Equal(level, PeerFeatures.Of([.. capabilities.Split(' ')]).Level);

    [Theory]
    [InlineData("", false)]
    [InlineData("topology/1", true)]
    [InlineData("topology/1 binary/1 level/6", true)]
    [InlineData("topology/1 level/7", false)]
    [InlineData("topology/1 level/10", false)]
    public void Only_a_native_peer_below_level_7_is_outdated(string capabilities, bool expected) =>
        Assert.Equal(expected, PeerFeatures.IsOutdated([.. capabilities.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));
}
