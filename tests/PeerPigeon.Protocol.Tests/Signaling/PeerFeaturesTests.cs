namespace PeerPigeon.Protocol.Tests;

public sealed class PeerFeaturesTests
{
    [Theory]
    [InlineData("topology/1 queue/1", 0)]
    [InlineData("topology/1 binary/1", 5)]
    [InlineData("level/6 binary/1", 6)]
    [InlineData("level/10", 10)]
    [InlineData("level/10 level/9", 10)]
    [InlineData("binary/1 level/2", 5)]
    [InlineData("level/ level/x level/-7 level/+7 level/7.1 Level/7 level/99999999999", 0)]
    public void Highest_valid_level_counts(string capabilities, int level) =>
        Assert.Equal(level, PeerFeatures.Of([.. capabilities.Split(' ')]).Level);

    [Theory]
    [InlineData("queue/1", false)]
    [InlineData("binary/1", true)]
    [InlineData("level/6", true)]
    [InlineData("level/10", true)]
    public void Higher_levels_include_the_features_of_level_5(string capability, bool expected)
    {
        PeerFeatures features = PeerFeatures.Of([capability]);

        Assert.Equal(expected, features.ReadsBinaryFrames);
        Assert.Equal(expected, features.ReadsUnsealedOffers);
        Assert.Equal(expected, features.ReadsGroupProofs);
        Assert.Equal(expected, features.ReadsRoutingZones);
        Assert.Equal(expected, features.AnswersBuiltInRequests);
        Assert.Equal(!expected, features.IsV040OrOlder);
    }
}
