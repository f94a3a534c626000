using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Setting the machine's clock moves no timeout and stops no rate limit.</summary>
public sealed class CorrectedClockTests() : MessagingSpec("peerpigeon.dht.requests.burst = 50")
{
    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public void Lone_peer_falls_back_as_late_as_without_a_correction(int hours)
    {
        using CorrectedClockTests control = new();
        Assert.Equal(control.SecondsUntilFallback(TimeSpan.Zero), SecondsUntilFallback(TimeSpan.FromHours(hours)));
    }

    [Fact]
    public void Holder_keeps_storing_records_after_its_clock_was_set_back()
    {
        TestPeer writer = Add("writer");
        Add("holder");
        Pass(15);
        Assert.Equal(1, Put(writer, "before"));

        Correct(TimeSpan.FromMinutes(-4));

        Assert.All(Enumerable.Range(0, 120), number => Assert.Equal(1, Put(writer, $"after-{number}")));
    }

    [Fact]
    public void Hub_keeps_accepting_a_peer_after_its_clock_was_set_back()
    {
        TestPeer peer = Add("peer");
        Add("other");
        Pass(15);

        Correct(TimeSpan.FromHours(-1));

        for (var round = 0; round < 15; round++)
        {
            World.Run(() => peer.Mesh.DisconnectAsync());
            Assert.InRange(SecondsOf(() => World.Run(() => peer.Mesh.ConnectAsync())), 0, 5);
            Pass(2);
        }
    }

    [Fact]
    public void ClockOffset_of_a_holder_decides_which_records_it_accepts()
    {
        TestPeer writer = Add("writer");
        TestPeer holder = Add("holder");
        Pass(15);

        holder.ClockOffset = TimeSpan.FromMinutes(-10);
        Assert.Equal(0, Put(writer, "from-the-future"));
        holder.ClockOffset = TimeSpan.Zero;
        Assert.Equal(1, Put(writer, "on-time"));
    }

    private double SecondsUntilFallback(TimeSpan correction)
    {
        TestPeer peer = Add("device", mesh => mesh.AllowGlobalFallback = true);
        World.WaitUntil(() => peer.Mesh.GetStatus().Fallback.NextCheck is not null);

        Correct(correction);
        double seconds = SecondsOf(() => World.WaitUntil(() => peer.Mesh.GetStatus().IsInFallbackMode, TimeSpan.FromMinutes(2)));

        Assert.InRange(peer.Time.GetUtcNow().ToUnixTimeMilliseconds() - peer.Mesh.GetStatus().Fallback.Since!.Value, 0, seconds * 1000);
        return seconds;
    }

    private int Put(TestPeer peer, string key) => World.Run(() => peer.Mesh.Dht.PutAsync(key, 1)).Owners;

    // A real correction also moves the date of the scheduler, which the hub reads.
    private void Correct(TimeSpan step)
    {
        World.Runtime.Scheduler.WallClockStep = step;
        foreach (TestPeer peer in World.Peers)
            peer.ClockOffset = step;
    }
}
