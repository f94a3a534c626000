using PeerPigeon.Actors.Durable;

namespace PeerPigeon.Actors.Tests;

/// <summary>The addressee has no handler, so its messages stay unfinished.</summary>
[Trait("Tier", "Commit")]
public sealed class DurableBurstTests : DurableSpec
{
    private const double Tick = 0.001;

    private readonly int _loneTicks;
    private int _sent;

    public DurableBurstTests()
    {
        World.Links.Options = World.Links.Options with { MinLatency = TimeSpan.FromMilliseconds(10), MaxLatency = TimeSpan.FromMilliseconds(10) };

        // These open the session and the link.
        for (var i = 0; i < 20; i++)
        {
            Send(1);
            Pass(1);
        }

        Send(1);
        _loneTicks = TicksUntilStored();
        Pass(1);
    }

    [Fact]
    public void Message_that_closely_follows_an_unfinished_one_waits_five_milliseconds_longer_than_a_lone_one()
    {
        Send(3);

        Assert.Equal(_loneTicks + BurstGathering.MaxWait.Milliseconds, TicksUntilStored());
    }

    [Fact]
    public void Messages_with_gaps_do_not_wait()
    {
        for (var i = 0; i < 3; i++)
        {
            World.Advance(BurstGathering.MaxGap);
            Send(1);
        }

        Assert.Equal(_loneTicks, TicksUntilStored());
    }

    [Fact]
    public void Full_burst_does_not_wait()
    {
        Send(1 + BurstGathering.MaxMessages);

        Assert.Equal(_loneTicks, TicksUntilStored());
    }

    [Fact]
    public void Wait_for_copies_ends_the_burst()
    {
        Send(3);
        _ = World.Begin(() => Office.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromSeconds(30)));

        Assert.Equal(_loneTicks, TicksUntilStored());
    }

    [Fact]
    public void Burst_keeps_its_order()
    {
        Send(100);
        List<int> received = Serve(Edge);
        Pass(10);

        Assert.Equal(Enumerable.Range(1, _sent), received);
    }

    [Theory]
    [InlineData(100, true, true)]
    [InlineData(100, false, false)]
    [InlineData(BurstGathering.LargeBytes, true, false)]
    public void Only_a_small_message_behind_an_unfinished_one_waits(int size, bool hasUnfinished, bool waits)
    {
        BurstGathering burst = new(new ManualClock(), onEnded: () => { });

        burst.OnAdded(100, unsent: 1, hasUnfinished);
        Assert.False(burst.IsWaiting);
        burst.OnAdded(size, unsent: 1, hasUnfinished);

        Assert.Equal(waits, burst.IsWaiting);
    }

    private void Send(int count)
    {
        for (var i = 0; i < count; i++)
            Enqueue(++_sent);
    }

    private int TicksUntilStored()
    {
        var ticks = 0;
        for (Pass(0); Bodies(Edge) < _sent && ticks < 1000; ticks++)
            Pass(Tick);
        return ticks;
    }
}
