namespace Fleet.VirtualTime.Month;

public sealed class LiveHeapTests
{
    // Otherwise a renamed cache shows up only in the month, as a leak.
    [Fact]
    public void Every_excluded_cache_exists() => Assert.Empty(LiveHeap.MissingCaches());
}
