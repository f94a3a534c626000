namespace PeerPigeon.Protocol.Tests;

public sealed class TokenBucketTests
{
    private static readonly MonotonicTime Start = MonotonicTime.Start;

    [Fact]
    public void Burst_is_allowed_and_later_requests_wait_until_the_deficit_is_refilled()
    {
        TokenBucket bucket = new(perSecond: 10, burst: 5);
        for (var i = 0; i < 5; i++)
            Assert.Equal(TimeSpan.Zero, bucket.Charge(Start, 1));
        Assert.Equal(TimeSpan.FromMilliseconds(100), bucket.Charge(Start, 1));
        Assert.Equal(TimeSpan.FromMilliseconds(300), bucket.Charge(Start, 2));
        Assert.Equal(TimeSpan.Zero, bucket.Charge(Start + TimeSpan.FromMilliseconds(400), 1));
    }

    [Fact]
    public void Long_pause_refills_no_more_than_the_burst_size()
    {
        TokenBucket bucket = new(perSecond: 10, burst: 5);
        bucket.Charge(Start, 1);
        Assert.Equal(TimeSpan.Zero, bucket.Charge(Start + TimeSpan.FromDays(1), 5));
        Assert.True(bucket.Charge(Start + TimeSpan.FromDays(1), 1) > TimeSpan.Zero);
    }

    [Fact]
    public void TryTake_rejects_a_cost_above_the_balance_and_takes_nothing()
    {
        TokenBucket bucket = new(perSecond: 10, burst: 5);
        Assert.False(bucket.TryTake(Start, 6));
        Assert.True(bucket.IsFull(Start));
    }

    [Fact]
    public void Cost_above_the_required_balance_becomes_a_debt()
    {
        TokenBucket bucket = new(perSecond: 10, burst: 5);
        Assert.True(bucket.TryTake(Start, cost: 9, required: 5));
        Assert.Equal(TimeSpan.FromMilliseconds(500), bucket.TimeUntil(Start, 1));
    }

    [Fact]
    public void Clock_that_jumps_back_adds_no_tokens()
    {
        TokenBucket bucket = new(perSecond: 10, burst: 1);
        bucket.Charge(Start, 1);
        Assert.Equal(TimeSpan.FromMilliseconds(100), bucket.Charge(Start + TimeSpan.FromHours(-1), 1));
        Assert.Equal(TimeSpan.FromMilliseconds(200), bucket.Charge(Start, 1));
    }
}
