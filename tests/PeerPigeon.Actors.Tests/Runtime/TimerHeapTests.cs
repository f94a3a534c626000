using PeerPigeon.Actors.Common;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Tests;

public sealed class TimerHeapTests
{
    private sealed class Work() : ScheduledWork(cancelable: null)
    {
        /// <summary>The insertion order, which breaks ties.</summary>
        public int Number { get; set; }

        public override void Run()
        {
        }
    }

    /// <summary>Compares the heap with a sorted set that uses the same ordering.</summary>
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void First_is_the_earliest_due_item_after_any_adds_and_removals(ulong seed)
    {
        var random = new SeededRandom(seed);
        var heap = new TimerHeap();
        var model = new SortedSet<Work>(Comparer<Work>.Create((x, y) => (x.Due, x.Number).CompareTo((y.Due, y.Number))));
        var most = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var dice = random.Next(10);
            if (dice == 9 && model.Min is { } first)
            {
                model.Remove(first);
                heap.PostponeFirst(first.Due + random.Next(50));
                first.Number = i;
                model.Add(first);
            }
            else if (dice < 5 || model.Count == 0)
            {
                var work = new Work { Due = random.Next(500), Number = i };
                heap.Add(work);
                model.Add(work);
            }
            else if (dice == 5)
            {
                var moved = model.ElementAt(random.Next(Math.Min(model.Count, 50)));
                model.Remove(moved);
                (moved.Due, moved.Number) = (random.Next(500), i);
                heap.Add(moved);
                model.Add(moved);
            }
            else if (dice < 8)
            {
                var next = model.Min!;
                heap.RemoveFirst();
                model.Remove(next);
                Assert.Equal(0, next.Entry);
            }
            else
            {
                var victim = model.ElementAt(random.Next(Math.Min(model.Count, 50)));
                victim.Entry = 0;
                model.Remove(victim);
            }

            Assert.Same(model.Min, heap.First);
            Assert.InRange(heap.Count, model.Count, Math.Max(64, 2 * most));
            most = Math.Max(most, model.Count);
        }
    }
}
