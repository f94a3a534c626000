namespace PeerPigeon.WebRtc.Tests;

public sealed class TimerQueueTests
{
    [Fact]
    public void Deadlines_fire_in_order_after_rescheduling()
    {
        var chance = new SplitMix(3);
        var queue = new TimerQueue<TimedItem>();
        TimedItem[] things = [.. Enumerable.Range(0, 50).Select(_ => new TimedItem())];
        long now = 0;
        for (var round = 0; round < 5_000; round++)
        {
            TimedItem thing = things[chance.Next(things.Length)];
            if (chance.Next(10) == 0)
            {
                thing.Due = Deadline.None;
                queue.Remove(thing);
            }
            else
            {
                thing.Due = now + 1 + chance.Next(1_000);
                queue.Schedule(thing);
            }

            Assert.True(queue.Count <= things.Length, "one entry a thing");
            Assert.True(queue.Next <= things.Min(one => one.Due));
            now += chance.Next(20);
            var due = things.Where(one => one.Due <= now).ToHashSet();
            while (queue.TryTake(now, out TimedItem? up))
            {
                Assert.True(due.Remove(up));
                up.Due = Deadline.None;
            }

            Assert.Empty(due);
        }
    }

    private sealed class TimedItem : ITimed
    {
        public long Due { get; set; } = Deadline.None;

        public long ScheduledDue { get; set; } = Deadline.None;

        public int HeapPosition { get; set; }
    }
}
