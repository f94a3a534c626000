using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class SendSchedulerTests
{
    private readonly SendScheduler _scheduler = new();
    private readonly SendScheduler.Ticket[] _links = [.. Enumerable.Range(0, 5).Select(_ => new SendScheduler.Ticket(() => { }))];

    public SendSchedulerTests() => Array.ForEach(_links, link => _scheduler.Enter(link, MonotonicTime.Start));

    private int[] Sending => [.. Enumerable.Range(0, _links.Length).Where(index => _scheduler.StateOf(_links[index]).HasTurn)];

    private SendScheduler.Ticket Prober => _links.Single(link => _scheduler.StateOf(link).MustProbe);

    [Fact]
    public void Links_take_turns_in_order()
    {
        Assert.Equal([0, 1], Sending);

        _scheduler.Leave(_links[0]);
        _scheduler.Enter(_links[0], MonotonicTime.Start);
        _scheduler.Leave(_links[1]);

        Assert.Equal([2, 3], Sending);
    }

    [Fact]
    public void Fast_line_needs_no_turns()
    {
        _scheduler.OnSent(1_000_000, MonotonicTime.Start);
        _scheduler.OnSent(1, MonotonicTime.Start + TimeSpan.FromSeconds(1));

        Assert.Equal(_links.Length, Sending.Length);
        Assert.False(_scheduler.IsOver(_links[0], TimeSpan.FromHours(1), MonotonicTime.Start + TimeSpan.FromHours(1)));
    }

    [Fact]
    public void Link_that_fails_its_probe_keeps_its_place()
    {
        _scheduler.OnProbed(Prober, isClear: false);
        Assert.Same(_links[3], Prober);

        _scheduler.OnProbed(Prober, isClear: true);

        Assert.Equal([0, 1, 2], Sending);
    }

    [Fact]
    public void Granted_turn_passes_to_the_next_link_until_a_probe_fails()
    {
        _scheduler.OnProbed(Prober, isClear: true);
        _scheduler.Leave(_links[0]);
        Assert.Equal([1, 2, 3], Sending);

        _scheduler.OnProbed(Prober, isClear: false);
        _scheduler.Leave(_links[1]);

        Assert.Equal([2, 3], Sending);
    }

    [Fact]
    public void Only_a_few_sessions_send_large_messages_without_a_turn()
    {
        Assert.Equal([true, true, false], _links[..3].Select(session => _scheduler.TryExempt(session, MonotonicTime.Start)));

        _scheduler.EndExemption(_links[0]);

        Assert.True(_scheduler.TryExempt(_links[2], MonotonicTime.Start));
        Assert.True(_scheduler.TryExempt(_links[3], MonotonicTime.Start + TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void One_quick_ping_after_a_queued_one_starts_no_turn()
    {
        _scheduler.OnQueueSeen();

        _scheduler.OnProbed(Prober, isClear: true);
        Assert.Equal([0, 1], Sending);

        _scheduler.OnProbed(Prober, isClear: true);
        Assert.Equal([0, 1, 2], Sending);
    }

    [Fact]
    public void Closed_link_passes_the_probe_on()
    {
        _scheduler.Leave(Prober);

        Assert.Same(_links[3], Prober);
    }
}
