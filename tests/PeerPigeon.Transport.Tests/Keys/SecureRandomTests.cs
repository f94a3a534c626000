namespace PeerPigeon.Transport.Tests;

public sealed class SecureRandomTests
{
    private const int Draws = 10_000;

    private readonly SecureRandom _random = new();

    [Fact]
    public async Task Numbers_do_not_repeat_across_threads()
    {
        long[][] drawn = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => Task.Run(() => Enumerable.Range(0, Draws).Select(_ => _random.NextInt64()).ToArray())));

        Assert.Equal(4 * Draws, drawn.SelectMany(numbers => numbers).Distinct().Count());
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(-3, 4)]
    [InlineData(int.MinValue, int.MinValue + 2)]
    [InlineData(int.MaxValue - 5, int.MaxValue)]
    public void Numbers_cover_exactly_the_requested_range(int least, int beyond) => Assert.Equal(
        Enumerable.Range(least, beyond - least), Enumerable.Range(0, Draws).Select(_ => _random.Next(least, beyond)).Distinct().Order());

    [Fact]
    public void Bounds_behave_as_in_System_Random()
    {
        Assert.Equal(0, _random.Next(0));
        Assert.Equal(7, _random.Next(7, 7));
        Assert.Contains(Enumerable.Range(0, Draws), _ => _random.Next(int.MinValue, int.MaxValue) < 0);
        Assert.Throws<ArgumentOutOfRangeException>(() => _random.Next(-1));
        Assert.Throws<ArgumentOutOfRangeException>(() => _random.Next(2, 1));
    }
}
