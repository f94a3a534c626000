using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class LinkTurnTests
{
    private readonly LinkBench _bench = new("");

    [Theory]
    [InlineData(40, 60, true)]
    [InlineData(40, 160, false)]
    [InlineData(200, 220, true)]
    [InlineData(800, 300, false)]
    public void Waiting_link_gets_a_further_turn_only_if_its_ping_meets_no_queue(int leastMs, int pingMs, bool getsTurn)
    {
        var scheduler = new SendScheduler();
        var clock = new ManualClock();
        var queue = TimeSpan.FromMilliseconds(300);
        var link = new FakeRoamingLink(_bench.Open()) { RoundTrip = TimeSpan.FromMilliseconds(leastMs) + queue, QueueDelay = queue };
        List<LinkControl.Ping> pings = [];
        var turn = new LinkTurn(scheduler, clock, pings.Add, onStarted: () => { });
        SendScheduler.Ticket[] others = [new(() => { }), new(() => { }), new(() => { })];
        Array.ForEach(others, other => scheduler.Enter(other, MonotonicTime.Start));
        turn.TryUse();
        scheduler.Leave(others[2]);

        clock.Advance(TimeSpan.FromMilliseconds(pingMs));
        turn.OnPong(new(pings[^1].Nonce), link);

        Assert.Equal(getsTurn, turn.IsHeld);
    }
}
