namespace PeerPigeon.Transport;

/// <summary>Counters for the links of one kind in this process. Thread-safe; cumulative unless described as a current value.</summary>
internal abstract class LinkCounters
{
    private long _opened;
    private long _closed;
    private long _oversize;
    private long _fullSends;
    private int _slotsInUse;

    private protected LinkCounters()
    {
    }

    /// <summary>Links opened, either way.</summary>
    public long LinksOpened => Interlocked.Read(ref _opened);

    /// <summary>Links open now.</summary>
    public long LinksOpen => Interlocked.Read(ref _opened) - Interlocked.Read(ref _closed);

    /// <summary>Links ended because the remote sent a frame above the limit of its kind.</summary>
    public long OversizeFrames => Interlocked.Read(ref _oversize);

    /// <summary>Sends refused because a link was at its limit, of links that have ended; a live link counts its own.</summary>
    public long FullSends => Interlocked.Read(ref _fullSends);

    /// <summary>The number of slots currently taken with <see cref="TryEnter"/>.</summary>
    private protected int SlotsInUse => Volatile.Read(ref _slotsInUse);

    internal void Opened() => Interlocked.Increment(ref _opened);

    internal void Closed(long fullSends)
    {
        Interlocked.Increment(ref _closed);
        Interlocked.Add(ref _fullSends, fullSends);
    }

    internal void Oversize() => Interlocked.Increment(ref _oversize);

    /// <summary>Takes a slot; false if <paramref name="bound"/> slots are already taken.</summary>
    internal bool TryEnter(int bound)
    {
        if (Interlocked.Increment(ref _slotsInUse) <= bound)
            return true;
        Exit();
        return false;
    }

    internal void Exit() => Interlocked.Decrement(ref _slotsInUse);
}
