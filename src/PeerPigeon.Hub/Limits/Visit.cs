namespace PeerPigeon.Hub;

/// <summary>Counts one open connection against the limits of its IP address, until it is released.</summary>
/// <param name="door">The limiter that issued it.</param>
/// <param name="caller">The state of the address; null if the address is unknown, in which case no limits apply.</param>
internal sealed class Visit(HubDoor door, Caller? caller)
{
    private int _ended;

    public string? Address => caller?.Address;

    /// <summary>Charges messages to the address.</summary>
    /// <returns>How long the session has to wait.</returns>
    public TimeSpan Charge(DateTimeOffset now, int messages) => caller?.Charge(now, messages) ?? TimeSpan.Zero;

    /// <summary>Whether to publish an event for a refusal of this connection.</summary>
    public bool IsNews(DateTimeOffset now) => caller is null || door.IsNews(caller, now);

    /// <summary>Releases the lease. Further calls do nothing.</summary>
    public void End()
    {
        if (caller is not null && Interlocked.Exchange(ref _ended, 1) == 0)
            door.Leave(caller);
    }
}
