using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Hub;

/// <summary>
/// Divides <c>limits.memory</c> among the buffers that clients can fill. A limit per connection is not enough, because it is multiplied by
/// thousands of connections. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore holds no handle unless its wait handle is requested.")]
internal sealed class HubMemory
{
    /// <summary>Try Again Later, from IANA's registry of WebSocket close codes.</summary>
    public const int OverloadedCode = 1013;

    public const string OverloadedReason = "The hub is short of buffers (limits.memory)";

    /// <summary>The size up to which a message needs no room of its own.</summary>
    public const int SmallBytes = 16 << 10;

    /// <summary>The size up to which a message fits the room of a throttled client, and needs no <see cref="LargeBuffer"/>.</summary>
    public const int MediumBytes = 64 << 10;

    // The web server's read-ahead, the hub's own, and the messages that wait.
    private const int ThrottledBytes = 128 << 10;

    // A large message is held in a pooled buffer of up to twice its size, and then copied.
    private const int CopiesOfLargeMessage = 3;
    private const int AddressGroups = 64;

    private readonly SemaphoreSlim _large;

    // Addresses are hashed into groups, which needs no table. A group gets a quarter of the buffers, so one address cannot take them all.
    private readonly SemaphoreSlim[] _largeByAddress;
    private readonly long _maxThrottled;
    private long _throttled;

    public HubMemory(HubLimits limits)
    {
        long memory = limits.MemoryBytes ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, eighth = memory / 8;
        Pending = new(Math.Min(limits.PendingBytesTotal, eighth));
        RelayQueueBytes = Math.Min(128 << 20, eighth);
        _maxThrottled = memory / 4 / ThrottledBytes;
        int large = (int)Math.Clamp(eighth / CopiesOfLargeMessage / Math.Max(limits.MessageBytes, 1 << 20), 4, int.MaxValue);
        _large = new(large);
        _largeByAddress = [.. Enumerable.Range(0, AddressGroups).Select(_ => new SemaphoreSlim(large / 4))];
    }

    /// <summary>The bytes that wait to be sent to sessions.</summary>
    public PendingBytes Pending { get; }

    /// <summary>Bytes that may wait for all relay receivers together. Beyond it, only receivers that keep up get frames.</summary>
    public long RelayQueueBytes { get; }

    /// <summary>The connections that are not being read at present.</summary>
    public long Throttled => Interlocked.Read(ref _throttled);

    /// <summary>Counts a connection that is not read until <see cref="EndThrottle"/>, during which its client can fill its buffers.</summary>
    /// <returns>False if there is no room, and the connection must be closed instead.</returns>
    public bool TryBeginThrottle()
    {
        if (Interlocked.Increment(ref _throttled) <= _maxThrottled)
            return true;
        EndThrottle();
        return false;
    }

    public void EndThrottle() => Interlocked.Decrement(ref _throttled);

    /// <summary>Reserves room for one large message or response; null if there is none.</summary>
    /// <param name="address">The client's <see cref="AddressKey"/>; null if unknown.</param>
    public LargeBuffer? TryReserve(string? address)
    {
        SemaphoreSlim group = GroupOf(address);
        if (!group.Wait(0))
            return null;
        if (_large.Wait(0))
            return new(group, _large);
        group.Release();
        return null;
    }

    /// <summary>Like <see cref="TryReserve"/>, but waits in line. Room is reserved whole, so half-read messages never wait for each other.</summary>
    public async Task<LargeBuffer> ReserveAsync(string? address, CancellationToken stop)
    {
        SemaphoreSlim group = GroupOf(address);
        await group.WaitAsync(stop);
        try
        {
            await _large.WaitAsync(stop);
            return new(group, _large);
        }
        catch (OperationCanceledException)
        {
            group.Release();
            throw;
        }
    }

    private SemaphoreSlim GroupOf(string? address) => _largeByAddress[(uint)StringComparer.Ordinal.GetHashCode(address ?? "") % AddressGroups];

    /// <summary>The room for one large message or response. Dispose it once.</summary>
    internal sealed class LargeBuffer(SemaphoreSlim group, SemaphoreSlim total) : IDisposable
    {
        public void Dispose()
        {
            total.Release();
            group.Release();
        }
    }
}
