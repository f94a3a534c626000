using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Tests;

public sealed class LiveHeapTests : MessagingSpec
{
    private const long MiB = 1 << 20, Harmless = 80 * MiB;

    [Fact]
    public void Heap_with_free_space_is_not_collected()
    {
        ScriptedHeap heap = new(World.Time) { Occupied = 70 * MiB };

        Assert.Equal((70 * MiB, 0), (heap.Estimate(stored: 40 * MiB, Harmless), heap.Requests));
    }

    [Fact]
    public void Garbage_does_not_count_and_growth_since_the_last_collection_does()
    {
        ScriptedHeap heap = new(World.Time) { Occupied = 120 * MiB, Last = (1, 30 * MiB) };

        Assert.Equal((32 * MiB, 0), (heap.Estimate(stored: 2 * MiB, Harmless), heap.Requests));
        Assert.Equal((40 * MiB, 1), (heap.Estimate(stored: 10 * MiB, Harmless), heap.Requests));
    }

    [Fact]
    public void Growth_during_a_background_collection_counts()
    {
        ScriptedHeap heap = new(World.Time) { Occupied = 120 * MiB };
        heap.Estimate(stored: 50 * MiB, Harmless);
        heap.Started = 1;
        heap.Estimate(stored: 70 * MiB, Harmless);
        heap.Last = (1, 60 * MiB);

        Assert.Equal(80 * MiB, heap.Estimate(stored: 70 * MiB, Harmless));
    }

    [Fact]
    public void Memory_that_an_idle_application_has_released_is_found()
    {
        ScriptedHeap heap = new(World.Time) { Occupied = 120 * MiB, Last = (1, 110 * MiB) };
        heap.Estimate(stored: 0, Harmless);
        Pass(30);

        Assert.Equal((110 * MiB, 1), (heap.Estimate(stored: 0, Harmless), heap.Requests));
        heap.Last = (2, 20 * MiB);
        Assert.Equal((20 * MiB, 1), (heap.Estimate(stored: 0, Harmless), heap.Requests));
    }

    private sealed class ScriptedHeap(TimeProvider time) : LiveHeap(128 * MiB, time)
    {
        public long Occupied { get; init; }

        public (long Index, long Survivors) Last { get; set; }

        public int Started { get; set; }

        public int Requests { get; private set; }

        protected override long ReadOccupied() => Occupied;

        protected override (long Index, long Survivors) FindLastCollection() => Last;

        protected override int CountStartedCollections() => Started;

        protected override void RequestCollection() => Requests++;
    }
}
