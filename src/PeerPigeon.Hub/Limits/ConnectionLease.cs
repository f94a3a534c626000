using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Counts one open connection against the limits of its IP address, until it is released.</summary>
/// <param name="limiter">The limiter that issued it.</param>
/// <param name="address">The state of the address; null if the address is unknown, in which case no limits apply.</param>
internal sealed class ConnectionLease(ConnectionLimiter limiter, AddressState? address)
{
    private int _ended;

    public string? Address => address?.Address;

    /// <summary>Charges messages to the address.</summary>
    /// <returns>How long the session has to wait.</returns>
    public TimeSpan Charge(MonotonicTime now, int messages) => address?.Charge(now, messages) ?? TimeSpan.Zero;

    /// <summary>Whether to publish an event for a refusal of this connection.</summary>
    public bool ShouldReport(MonotonicTime now) => address is null || limiter.ShouldReport(address, now);

    /// <summary>Releases the lease. Further calls do nothing.</summary>
    public void Release()
    {
        if (address is not null && Interlocked.Exchange(ref _ended, 1) == 0)
            limiter.Release(address);
    }
}
