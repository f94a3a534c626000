namespace PeerPigeon.WebRtc;

/// <summary>
/// The send buffer accounting of one connection. Any thread may charge bytes or wait for space; only the engine thread frees space.
/// </summary>
/// <param name="limit">The most bytes that may be unsent or unacknowledged.</param>
/// <param name="low">The low-water mark at which waiting senders resume.</param>
internal sealed class SendBudget(long limit, long low)
{
    /// <summary>The fixed overhead charged per message, so that empty messages are bounded too.</summary>
    public const int MessageCost = 64;

    private long _charged;
    private long _settled;
    private long _sent;
    private SentWatch? _watch;
    private TaskCompletionSource? _spaceAvailable;
    private volatile bool _wasFull;
    private volatile bool _isOver;

    /// <summary>Bytes charged and not settled.</summary>
    public long Waiting
    {
        get
        {
            // Reading in this order never gives a negative result, because bytes are charged before they are settled.
            long settled = Volatile.Read(ref _settled);
            return Volatile.Read(ref _charged) - settled;
        }
    }

    /// <summary>Bytes of payload that have gone out so far.</summary>
    public long SentBytes
    {
        get => Volatile.Read(ref _sent);
        set
        {
            if (value == _sent)
                return;

            // A full fence, as in NotifyWhenSent, so that at least one side sees what the other wrote.
            Interlocked.Exchange(ref _sent, value);
            NotifyIfSent();
        }
    }

    /// <summary>Calls back once, on any thread, when <see cref="SentBytes"/> reaches <paramref name="total"/>. Replaces an earlier request.</summary>
    public void NotifyWhenSent(long total, Action callback)
    {
        Interlocked.Exchange(ref _watch, new(total, callback));
        NotifyIfSent();
    }

    /// <summary>Completes when there is space again. Call it before trying to charge.</summary>
    public Task WaitForSpaceAsync()
    {
        TaskCompletionSource? room = Volatile.Read(ref _spaceAvailable);
        if (room is null)
        {
            // Only store a new source. One that was read earlier may have completed, so its waiter would never block, and on the engine thread it
            // would spin forever with no other thread able to free space.
            var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            room = Interlocked.CompareExchange(ref _spaceAvailable, fresh, null) ?? fresh;
        }

        return _isOver ? Task.CompletedTask : room.Task;
    }

    /// <summary>Charges a message's cost if it fits. It never overcharges temporarily, which would make concurrent senders fail spuriously.</summary>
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
                // Set the flag, then check again: the engine may have freed space before it could see the flag.
                _wasFull = true;
                Interlocked.MemoryBarrier();
                continue;
            }

            if (Interlocked.CompareExchange(ref _charged, charged + cost, charged) == charged)
                return true;
        }
    }

    /// <summary>Sets the cumulative number of charged bytes that have been acknowledged.</summary>
    /// <returns>Whether there is space again after a send was refused or more than <c>low</c> bytes were buffered.</returns>
    public bool Settle(long total)
    {
        if (total == _settled)
            return false;
        bool wasAbove = Waiting > low;
        // Publish with a full fence before reading the flag: a refused sender sets the flag first and then checks again.
        Interlocked.Exchange(ref _settled, total);
        if (Waiting > low)
            return false;
        bool shouldNotify = wasAbove || _wasFull;
        if (shouldNotify)
            _wasFull = false;
        Interlocked.Exchange(ref _spaceAvailable, null)?.TrySetResult();
        return shouldNotify;
    }

    /// <summary>Releases all waiters, because the connection has closed.</summary>
    public void End()
    {
        _isOver = true;
        Interlocked.Exchange(ref _spaceAvailable, null)?.TrySetResult();
    }

    private void NotifyIfSent()
    {
        if (Volatile.Read(ref _watch) is { } watch && SentBytes >= watch.Total
            && ReferenceEquals(Interlocked.CompareExchange(ref _watch, null, watch), watch))
            watch.Callback();
    }

    private sealed record SentWatch(long Total, Action Callback);
}
