namespace PeerPigeon.WebRtc;

/// <summary>
/// Schedules connectivity checks (RFC 8445 §6.1.4): triggered checks immediately, then one ordinary check every <see cref="IceOptions.Pacing"/>, new
/// pairs before retransmissions.
/// </summary>
internal sealed class IceCheckList(IceOptions options, IcePairs pairs)
{
    private readonly Queue<IcePair> _triggered = new();
    private long _nextAt;

    /// <summary>The pair being nominated. Its check is retransmitted although the pair has succeeded.</summary>
    public IcePair? Nominating { get; private set; }

    public bool HasTriggered => _triggered.Count > 0;

    /// <summary>When an ordinary check, or the end of one, is due.</summary>
    public long Due
    {
        get
        {
            long next = NextWaiting() is null ? Deadline.None : _nextAt;
            foreach (var pair in pairs.All)
            {
                if (IsRetransmitting(pair))
                    next = Math.Min(next, pair.Attempts < options.MaxAttempts ? Math.Max(pair.NextSendAt, _nextAt) : pair.NextSendAt);
            }

            return next;
        }
    }

    /// <summary>The first check need not wait.</summary>
    public void Begin(long now) => _nextAt = Math.Min(_nextAt, now);

    /// <summary>Clears the state for an ICE restart.</summary>
    public void Clear()
    {
        _triggered.Clear();
        Nominating = null;
    }

    /// <summary>Queues a triggered check. It bypasses pacing, because each one follows an authenticated message from the remote peer.</summary>
    public void Trigger(IcePair pair)
    {
        if (pair.IsTriggered)
            return;
        pair.IsTriggered = true;
        _triggered.Enqueue(pair);
    }

    /// <summary>Resets a pair and checks it immediately.</summary>
    public void Retry(IcePair pair)
    {
        pairs.Reset(pair, IcePairState.Waiting);
        Trigger(pair);
    }

    /// <summary>Drops the triggered checks.</summary>
    public void Stop() => _triggered.Clear();

    /// <summary>Begins to nominate a pair that works.</summary>
    public void Nominate(IcePair pair)
    {
        Nominating = pair;
        pairs.Reset(pair, IcePairState.Succeeded);
        Trigger(pair);
    }

    /// <summary>Ends the current nomination.</summary>
    public void EndNomination() => Nominating = null;

    /// <summary>The next triggered check.</summary>
    public IcePair? NextTriggered()
    {
        while (_triggered.TryDequeue(out var pair))
        {
            pair.IsTriggered = false;
            if (pair.State == IcePairState.Waiting || pair == Nominating)
                return pair;
        }

        return null;
    }

    /// <summary>The next ordinary check, if it is time for one.</summary>
    public IcePair? Next(long now)
    {
        if (now < _nextAt)
            return null;
        var next = NextWaiting() ?? NextRetransmission(now);
        if (next is not null)
            _nextAt = now + Deadline.Micros(options.Pacing);
        return next;
    }

    /// <summary>Records a sent check and schedules its retransmission.</summary>
    public void OnSent(long now, IcePair pair)
    {
        if (pair.State is IcePairState.Waiting or IcePairState.Frozen or IcePairState.Failed)
            pair.State = IcePairState.InProgress;
        if (!IsRetransmitting(pair))
            return;
        pair.Attempts++;
        pair.NextSendAt = now + pair.Retransmit;
        pair.Retransmit = Math.Min(pair.Retransmit * 2, Deadline.Micros(options.MaxRetransmit));
    }

    /// <summary>Fails the pairs whose checks have timed out.</summary>
    public void DropUnanswered(long now)
    {
        foreach (var pair in pairs.All)
        {
            if (!IsRetransmitting(pair) || pair.Attempts < options.MaxAttempts || pair.NextSendAt > now)
                continue;
            pair.State = IcePairState.Failed;
            if (pair == Nominating)
                EndNomination();
            pairs.Unfreeze(pair.Foundation);
        }
    }

    private IcePair? NextWaiting() => pairs.Best(IcePairState.Waiting) ?? pairs.Best(IcePairState.Frozen);

    private IcePair? NextRetransmission(long now)
    {
        IcePair? next = null;
        foreach (var pair in pairs.All)
        {
            bool isDue = IsRetransmitting(pair) && pair.NextSendAt <= now && pair.Attempts < options.MaxAttempts;
            if (isDue && (next is null || pair.NextSendAt < next.NextSendAt))
                next = pair;
        }

        return next;
    }

    private bool IsRetransmitting(IcePair pair) => pair.State == IcePairState.InProgress || pair == Nominating;
}
