using PeerPigeon.Dashboard.Feed;

namespace PeerPigeon.Dashboard.Tests.Cost;

/// <summary>The change notifier and ring buffers that all open pages share.</summary>
public sealed class FeedTests
{
    [Fact]
    public void Updates_are_limited_to_four_a_second_and_stop_with_the_last_listener()
    {
        ManualTime time = new();
        int first = 0, last = 0, seconds = 0, signals = 0;
        using ChangeNotifier pulse = new(time, () => first++, () => last++, () => seconds++);
        pulse.Changed();
        Assert.Equal(0, time.Timers);

        IDisposable one = pulse.Listen(() => signals++), two = pulse.Listen(() => { });
        Assert.Equal((1, 1), (first, time.Timers));
        for (var i = 0; i < 40; i++)
        {
            for (var change = 0; change < 100; change++)
                pulse.Changed();
            time.Tick();
        }

        Assert.Equal((40, 10), (signals, seconds));
        for (var i = 0; i < 8; i++)
            time.Tick();
        Assert.Equal((42, 12), (signals, seconds));      // nothing changed: once a second

        one.Dispose();
        one.Dispose();
        Assert.Equal((0, 1), (last, time.Timers));
        two.Dispose();
        Assert.Equal((1, 0), (last, time.Timers));
    }

    [Fact]
    public void Ring_buffer_evicts_the_oldest_items()
    {
        RingBuffer<int> list = new(3);
        for (var i = 0; i < 10; i++)
            list.Add(i);
        Assert.True(list.Snapshot() is [7, 8, 9]);
        Assert.Equal(7, list.Evicted);
    }
}
