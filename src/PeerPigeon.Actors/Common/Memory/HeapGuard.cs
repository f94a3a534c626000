using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Refuses large values while the process's heap is nearly full, whether the peer or its application has filled it. Small ones pass, so that the
/// peer keeps answering. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore holds no handle unless its wait handle is requested.")]
internal sealed class HeapGuard(LiveHeap heap, TimeProvider time)
{
    public const string Remedy = "give the process more memory";

    private const int SmallBytes = 16 << 10;

    // A forced collection pauses the whole application, which only a value of this size justifies.
    private const int HugeBytes = 2 << 20;

    // While an index is loaded, each entry also has its stored row in memory.
    private const int LoadingEntryBytes = 1100;

    // An empty room takes less, but its start allocates more than it keeps.
    private const int RoomBytes = 1 << 20;

    // A value is encoded, encrypted or printed on its way, and text takes two bytes a character.
    private const int Copies = 6;

    private static readonly TimeSpan CollectionPause = TimeSpan.FromSeconds(1), ReportLifetime = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly long _usable = UsableOf(heap.Limit);
    private (long At, long Used, long Bytes)? _refusal;

    /// <summary>Whether the process is <c>pigeon</c>, where a collection pauses no application.</summary>
    public static bool OwnsProcess { get; set; }

    /// <summary>Whether any value may force a collection.</summary>
    public bool MayAlwaysCollect { get; init; }

    /// <summary>The large documents that JSON Lines and HTTP may handle at once: one for every 128 MiB.</summary>
    public SemaphoreSlim DocumentSlots { get; } = new((int)Math.Max(1, heap.Limit >> 27));

    /// <summary>Called when <see cref="Shortage"/> begins.</summary>
    public Action? ShortageBegan { get; set; }

    /// <summary>Describes the last refusal and its remedy; null if there has been none lately.</summary>
    public Diagnosis? Shortage
    {
        get
        {
            lock (_gate)
            {
                return _refusal is { } last && time.GetElapsedTime(last.At) < ReportLifetime
                    ? new(
                        $"{last.Bytes} bytes were refused, because the process was using {last.Used >> 20} of its {LimitMiB} MiB of memory",
                        $"handle fewer large values at once, or {Remedy}")
                    : null;
            }
        }
    }

    private long LimitMiB => heap.Limit >> 20;

    /// <summary>Null if the process has ample memory, where a collection would take too long.</summary>
    public static HeapGuard? Of(long processBytes) => processBytes < MemoryBudget.AmpleBytes
        ? new(new LiveHeap(processBytes, TimeProvider.System), TimeProvider.System) { MayAlwaysCollect = OwnsProcess }
        : null;

    /// <summary>The usage beyond which a heap is nearly full.</summary>
    public static long UsableOf(long limit) => limit - Math.Min(limit / 4, 64 << 20);

    /// <exception cref="MeshException"><see cref="MeshErrors.Busy"/>: there is no room for a value of this size.</exception>
    public void Require(long bytes)
    {
        if (!Admits(bytes))
            throw new MeshException(MeshErrors.Busy, Shortage!);
    }

    /// <param name="room">The name of the new room.</param>
    /// <param name="nativeBytes">The memory that the open rooms hold outside the heap.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.Busy"/>: another room would exhaust the memory.</exception>
    public void RequireSpaceForRoom(string room, long nativeBytes)
    {
        long maxUsed = _usable - RoomBytes;
        if (heap.ReadCommitted() + nativeBytes <= maxUsed)
            return;
        long used = MeasureLive(RoomBytes) + nativeBytes;
        if (used > maxUsed)
        {
            throw new MeshException(
                MeshErrors.Busy,
                $"the room '{room}' cannot open, because the process is using {used >> 20} of its {LimitMiB} MiB of memory; close other rooms, "
                + $"or {Remedy}");
        }
    }

    /// <summary>Returns why a document index with this many entries does not fit into the heap, or null if it does.</summary>
    public Diagnosis? RefuseIndex(long entries)
    {
        long bytes = entries * LoadingEntryBytes;
        long maxUsed = heap.Limit - ((heap.Limit - _usable) / 2) - bytes;
        if (bytes < SmallBytes || heap.ReadCommitted() <= maxUsed)
            return null;
        if (maxUsed > 0 && MeasureLive(bytes) <= maxUsed)
            return null;

        string detail = $"an index of {entries} entries needs {(bytes >> 20) + 1} MiB, which a heap of {LimitMiB} MiB does not have free";
        return new(detail, Remedy) { IsAboutMemory = true };
    }

    public bool Admits(long bytes)
    {
        long maxUsed = _usable - (Copies * bytes);
        if (bytes < SmallBytes || heap.ReadCommitted() <= maxUsed)
            return true;
        lock (_gate)
        {
            if (_refusal is { } last && last.Used > maxUsed && time.GetElapsedTime(last.At) < CollectionPause)
                return false;

            long used = MeasureLive(Copies * bytes);
            if (used <= maxUsed)
                return true;
            bool isNew = Shortage is null;
            _refusal = (time.GetTimestamp(), used, bytes);
            if (isNew)
                ShortageBegan?.Invoke();
            return false;
        }
    }

    // Only a full collection shows how much of the heap is garbage. Returns 0 if that is unknown.
    private long MeasureLive(long neededBytes) => MayAlwaysCollect || neededBytes >= Copies * HugeBytes ? heap.Collect() : heap.FindRecentSurvivors();
}
