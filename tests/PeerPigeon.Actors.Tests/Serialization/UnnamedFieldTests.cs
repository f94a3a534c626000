namespace PeerPigeon.Actors.Tests;

/// <summary>The one rule that reads a getter's IL, and so does not hold under code coverage.</summary>
public sealed class UnnamedFieldTests
{
    [Fact]
    public void Property_that_only_returns_a_field_of_another_name_is_restored() => Assert.All(
        [PayloadSerializer.NewtonsoftJson, PayloadSerializer.SystemTextJson()],
        serializer => Assert.Equal(3, serializer.Deserialize<Till>(serializer.Serialize(Till.With(3))).Total));

    private sealed class Till
    {
        private int _sum;

        public int Total => _sum;

        public static Till With(int sum) => new() { _sum = sum };
    }
}
