namespace PeerPigeon.WebRtc.Tests;

public sealed class IceCheckListTests
{
    private const long Pacing = 5_000;

    private readonly IcePairs _pairs;
    private readonly IceCheckList _checks;

    public IceCheckListTests()
    {
        var random = new SplitMix(3);
        var options = new IceOptions();
        var counters = new IceCounters();
        var locals = new IceLocalCandidates(options, counters);
        locals.TryAdd(IceWorld.Host(IceWorld.Address("10.0.0.1:5000")));
        _pairs = new(options, locals, new(isControlling: true, random.Fill));
        _pairs.Begin(new(IceCredentials.Create(random.Fill), IceCredentials.Create(random.Fill)));
        _checks = new(options, _pairs);
    }

    [Fact]
    public void Second_pair_of_a_foundation_stays_frozen_until_the_first_completes()
    {
        IcePair first = Add("10.0.0.2:5000", "same"), second = Add("10.0.0.3:5000", "same");
        Assert.Equal(first, Next(0));
        Assert.Null(Next(Pacing));

        first.State = IcePairState.Succeeded;
        _pairs.Unfreeze(first.Foundation);

        Assert.Equal(second, Next(Pacing));
    }

    [Fact]
    public void Triggered_check_bypasses_pacing()
    {
        IcePair first = Add("10.0.0.2:5000", "a"), second = Add("10.0.0.3:5000", "b");
        Assert.Equal(first, Next(0));
        Assert.Null(Next(Pacing - 1));

        _checks.Retry(second);
        _checks.Retry(second);

        Assert.Equal(second, _checks.NextTriggered());
        Assert.Null(_checks.NextTriggered());
    }

    private IcePair Add(string remote, string foundation) =>
        _pairs.Add(new(IceWorld.Address(remote), 0), IceWorld.Host(IceWorld.Address(remote)) with { Foundation = foundation }, selected: null)!;

    private IcePair? Next(long now)
    {
        var next = _checks.Next(now);
        if (next is not null)
            _checks.OnSent(now, next);
        return next;
    }
}
