namespace PeerPigeon.WebRtc;

/// <summary>
/// What one connection may have waiting to be sent or acknowledged. Any thread charges and waits for room; the engine's thread alone makes room.
/// </summary>
/// <param name="limit">Bytes that may wait.</param>
/// <param name="low">Bytes at which there is room again, after there was none.</param>
internal sealed class SendBudget(long limit, long low)
{
    /// <summary>What a message costs besides its bytes, so that empty ones are bounded too.</summary>
    public const int MessageCost = 64;

    private long _charged;
    private long _settled;
    private long _sent;
    private TaskCompletionSource? _room;
    private volatile bool _wasFull;
    private volatile bool _isOver;

    /// <summary>Bytes charged and not settled.</summary>
    public long Waiting
    {
        get
        {
            // In this order it is never below zero: what is settled was charged before.
            long settled = Volatile.Read(ref _settled);
            return Volatile.Read(ref _charged) - settled;
        }
    }

    /// <summary>Bytes of payload that have gone out so far.</summary>
    public long SentBytes
    {
        get => Volatile.Read(ref _sent);
        set => Volatile.Write(ref _sent, value);
    }

    /// <summary>Done when there is room again. Ask before trying to charge.</summary>
    public Task RoomAsync()
    {
        TaskCompletionSource? room = Volatile.Read(ref _room);
        if (room is null)
        {
            // Only a fresh one may be put there. One that was read may be done by now: whoever got it would never wait,
            // and on the engine's thread would go round for ever, where nobody else can make room.
            var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            room = Interlocked.CompareExchange(ref _room, fresh, null) ?? fresh;
        }

        return _isOver ? Task.CompletedTask : room.Task;
    }

    /// <summary>Counts a message's cost if it fits; never for a moment if it does not, or others would be refused for nothing.</summary>
    public bool TryCharge(long cost)
    {
        while (true)
        {
            long charged = Volatile.Read(ref _charged);
            long waiting = charged + cost - Volatile.Read(ref _settled);
            // A single message always fits, or one that is longer than the limit could never be sent.
            if (waiting > limit && waiting > cost)
            {
                if (_wasFull)
                    return false;
                // Set, then look again: the engine may have made room and found nobody to tell.
                _wasFull = true;
                Interlocked.MemoryBarrier();
                continue;
            }

            if (Interlocked.CompareExchange(ref _charged, charged + cost, charged) == charged)
                return true;
        }
    }

    /// <summary>So much of what was ever charged is settled.</summary>
    /// <returns>Whether there is room again, after somebody was refused or more than <c>low</c> was waiting.</returns>
    public bool Settle(long total)
    {
        if (total == _settled)
            return false;
        bool wasAbove = Waiting > low;
        // Seen by all before it looks for somebody to tell: whoever is refused sets the mark first, and looks again after that.
        Interlocked.Exchange(ref _settled, total);
        if (Waiting > low)
            return false;
        bool isNews = wasAbove || _wasFull;
        if (isNews)
            _wasFull = false;
        Interlocked.Exchange(ref _room, null)?.TrySetResult();
        return isNews;
    }

    /// <summary>The connection is over: nobody waits any more.</summary>
    public void End()
    {
        _isOver = true;
        Interlocked.Exchange(ref _room, null)?.TrySetResult();
    }
}
