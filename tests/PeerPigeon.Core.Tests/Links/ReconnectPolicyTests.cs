namespace PeerPigeon.Core.Tests;

public sealed class ReconnectPolicyTests
{
    private static readonly ReconnectPolicy Policy = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15));

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(4, 8)]
    [InlineData(5, 15)]
    [InlineData(1_000_000, 15)]
    public void Delay_is_drawn_from_the_whole_range_up_to_its_bound(int failures, double bound)
    {
        var random = new SeededRandom(1);
        double[] pauses = [.. Enumerable.Range(0, 400).Select(_ => Policy.Pause(failures, random).TotalSeconds)];

        Assert.All(pauses, pause => Assert.InRange(pause, 0, bound));
        Assert.True(pauses.Min() < bound * 0.05 && pauses.Max() > bound * 0.95, $"pauses from {pauses.Min()} to {pauses.Max()} s of {bound} s");
    }

    [Theory]
    [InlineData(1, 4)]
    [InlineData(3, 16)]
    [InlineData(5, 60)]
    [InlineData(1_000_000, 60)]
    public void Id_conflict_delay_is_at_least_half_of_a_higher_bound(int times, double bound)
    {
        var random = new SeededRandom(1);
        double[] pauses = [.. Enumerable.Range(0, 400).Select(_ => Policy.PauseForRival(times, random).TotalSeconds)];

        Assert.All(pauses, pause => Assert.InRange(pause, bound / 2, bound));
        Assert.True(pauses.Min() < bound * 0.55 && pauses.Max() > bound * 0.95, $"pauses from {pauses.Min()} to {pauses.Max()} s of {bound} s");
        Assert.True(Policy.Steady(rivals: true) > TimeSpan.FromSeconds(60), "the other process comes back within a pause, and that is no end of it");
    }

    [Fact]
    public void Requesting_a_delay_before_any_failure_throws() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => Policy.Pause(0, new SeededRandom(1)));
}
