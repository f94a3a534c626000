namespace PeerPigeon.Simulation.Tests;

[Trait("Tier", "Commit")]
public sealed class SlowMemberCheckerTests : CheckerBench
{
    [Theory, InlineData(0), InlineData(1)]
    public void A_broadcast_that_is_neither_delivered_nor_reported_is_detected(int reported)
    {
        var accounts = new DeliveredOrReported(World, Context.Findings);
        (SimulatedPeer sender, SimulatedPeer member) = Linked();
        member.LimitReading(bytesPerSecond: 0);
        accounts.Missed(member, new(sender.Id, sender.Home, reported));

        Assert.Equal(1, accounts.Check([Context.Ledger.Broadcast(sender)], [sender, member]));
        Assert.Equal(1 - reported, Found(nameof(DeliveredOrReported)).Count());
    }

    [Fact]
    public void A_fast_member_that_is_late_is_detected()
    {
        var delays = new FastMembersNotDelayed(World, Context.Findings, Context.Ledger);
        World.Observers.Add(delays);
        (SimulatedPeer sender, SimulatedPeer member) = Linked();
        delays.Watch(Context.Ledger.Broadcast(sender), [sender, member]);
        Context.Advance(FastMembersNotDelayed.Limit);
        AssertClean();

        member.LimitReading(bytesPerSecond: 0);
        delays.Watch(Context.Ledger.Broadcast(sender), [sender, member]);
        Context.Advance(FastMembersNotDelayed.Limit);

        AssertFound(nameof(FastMembersNotDelayed), "has not received message #1");
    }

    private (SimulatedPeer, SimulatedPeer) Linked()
    {
        (SimulatedPeer, SimulatedPeer) peers = (Peer("gaming"), Peer("gaming"));
        Context.Advance(TimeSpan.FromSeconds(10));
        return peers;
    }
}
