namespace PeerPigeon.Tests;

internal static class ManagedHeap
{
    /// <summary>The bytes that survive a full collection.</summary>
    /// <remarks><see cref="GC.GetTotalMemory"/> is too low while the pinned heap has gaps, which looks like a leak when they close.</remarks>
    public static long LiveBytes()
    {
        // Objects with a finalizer survive the first collection.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
        return GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes;
    }
}
