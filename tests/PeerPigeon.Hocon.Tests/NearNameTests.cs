namespace PeerPigeon.Hocon.Tests;

public sealed class NearNameTests
{
    [Theory]
    [InlineData("hub.relay", "hub.relay", 0)]
    [InlineData("hub.relay", "hub.relays", 1)]
    [InlineData("hub.relay", "hub.realy", 2)]
    [InlineData("relay", "hub.relay", 4)]
    [InlineData("kitten", "sitting", 3)]
    [InlineData("", "hub", 3)]
    public void Limit_hides_only_the_distances_above_it(string a, string b, int distance)
    {
        Assert.Equal((distance, distance), (NearName.Distance(a, b), NearName.Distance(b, a)));
        Assert.Equal((distance, distance), (NearName.Distance(a, b, distance), NearName.Distance(b, a, distance)));
        Assert.Equal(int.MaxValue, NearName.Distance(a, b, distance - 1));
    }
}
