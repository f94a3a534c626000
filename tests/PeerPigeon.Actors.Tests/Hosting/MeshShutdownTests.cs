using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Tests;

/// <summary>How long calls may hold up a stopping host, in virtual time.</summary>
public sealed class MeshShutdownTests
{
    private readonly VirtualTime _time = new();
    private readonly MeshShutdown _shutdown = new();
    private bool _isAlone;

    [Fact]
    public void Call_with_its_own_deadline_keeps_running_until_the_mesh_stops()
    {
        using MeshShutdown.CallScope local = Scope(null), message = Scope(CallLimits.NeedsLink), record = Scope(CallLimits.MayNeedLink);
        Stop();
        Advance(60);
        using MeshShutdown.CallScope late = Scope(CallLimits.NeedsLink);
        Advance(60);
        CancellationToken[] calls = [local.Token, message.Token, record.Token, late.Token];

        Assert.DoesNotContain(calls, call => call.IsCancellationRequested);
        _shutdown.End();
        Assert.All(calls, call => Assert.True(call.IsCancellationRequested));
    }

    [Fact]
    public void Call_that_needs_a_link_fails_when_the_last_link_closes()
    {
        using MeshShutdown.CallScope local = Scope(null), message = Scope(CallLimits.NeedsLink), record = Scope(CallLimits.MayNeedLink);
        Stop();
        Advance(3);
        _isAlone = true;

        Advance(0.2);
        Assert.Equal((true, false), (message.Token.IsCancellationRequested, record.Token.IsCancellationRequested));
        Advance(1);
        Assert.Equal((true, false), (record.Token.IsCancellationRequested, local.Token.IsCancellationRequested));
    }

    [Fact]
    public void Waits_without_a_deadline_continue_while_handlers_drain()
    {
        using MeshShutdown.CallScope receipt = Scope(CallLimits.OpenEnded);
        CancellationToken loop = _shutdown.Answers;
        _shutdown.Begin(() => _isAlone, _time);

        Advance(20);
        Assert.Equal((false, false), (loop.IsCancellationRequested, receipt.Token.IsCancellationRequested));
        _shutdown.OnDrained();
        Advance(2);
        Assert.Equal((true, false), (loop.IsCancellationRequested, receipt.Token.IsCancellationRequested));
        Advance(4);
        Assert.True(receipt.Token.IsCancellationRequested);
    }

    [Fact]
    public void Stream_continues_during_shutdown_while_it_makes_progress()
    {
        var bytes = 0;
        using MeshShutdown.CallScope stream = Scope(CallLimits.OfStream(() => bytes));
        Stop();

        for (; bytes < 10; bytes++)
            Advance(4);
        Assert.False(stream.Token.IsCancellationRequested);
        Advance(6);
        Assert.True(stream.Token.IsCancellationRequested);
    }

    [Fact]
    public void Subscription_that_starts_late_gets_its_own_drain_time()
    {
        Stop();
        Advance(10);
        CancellationToken loop = _shutdown.Answers;

        Advance(4);
        Assert.False(loop.IsCancellationRequested);
        Advance(2);
        Assert.True(loop.IsCancellationRequested);
    }

    private MeshShutdown.CallScope Scope(CallLimits? limits) => _shutdown.CreateScope(limits, CancellationToken.None);

    private void Advance(double seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));

    private void Stop()
    {
        _shutdown.Begin(() => _isAlone, _time);
        _shutdown.OnDrained();
    }
}
