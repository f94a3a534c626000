using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Sends the items of one flow to one member, in order, until that member has stored them all.</summary>
/// <remarks>
/// It is go-back-N: after a refusal or a lost session, a new round starts with the first item that is not stored. An item that the member may
/// already have is offered without its body first. Spilled items are read from the flow's tail as they are needed.
/// </remarks>
internal sealed class Transfer(QueueContext context, Forwarder forwarder, ItemFlow flow, PeerId target)
{
    private const int MaxPending = 256, WindowBytes = 256 * 1024, MinBytesPerSecond = 2000;
    private const int LargeBytes = 16 * 1024, UsualBytesPerSecond = 64_000;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10), MinRetry = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxRetry = TimeSpan.FromHours(1), FirstCheck = TimeSpan.FromMinutes(10), MaxCheck = TimeSpan.FromHours(12);

    private readonly SortedSet<QueueItem> _missing = new(QueueItem.InOrder);
    private readonly SortedSet<DurableId> _expired = new(DurableId.BySequence);      // own messages, by the clock of this custodian
    private readonly Queue<(QueueItem Item, bool NeedsOffer)> _unsent = [];
    private readonly Queue<QueueItem> _wanted = [];
    private readonly Queue<(QueueItem Item, int Bytes)> _pending = [];      // without bytes, it was an offer
    private readonly DeferredItems _deferred = new();
    private readonly object _delayTimer = new();
    private long _round, _sent, _bytes;
    private RowPosition _readUpTo;      // in the tail
    private int _offers;
    private MonotonicTime _activeAt = context.Clock.Now, _quietSince = context.Clock.Now;
    private MonotonicTime _storedAt = MonotonicTime.Start, _timerAt = MonotonicTime.MaxValue;
    private MonotonicTime? _failingSince, _pausedUntil;
    private QueueItem? _checked;
    private bool _isPumping, _isStopped, _needsRestart;

    public PeerId Target => target;

    /// <summary>Whether the member is the addressee or its successor, and not a custodian.</summary>
    public bool IsDirect { get; init; }

    public bool IsComplete => _missing.Count == 0;

    public bool HasDeferred => _deferred.First is not null;

    /// <summary>Whether it has been refused or unanswered for a while.</summary>
    public bool IsFailing => Now - _failingSince >= 2 * MinRetry;

    /// <summary>Until when the member is known to be taking items: it has stored one, or large ones are crossing a slow line.</summary>
    public MonotonicTime TakingUntil => _bytes < LargeBytes
        ? _storedAt
        : MonotonicTime.Later(_storedAt, LastProgressAt + TimeSpan.FromSeconds((double)_bytes / UsualBytesPerSecond));

    private BurstGathering Burst => field ??= new(context.Clock, PumpSoon);

    private MonotonicTime LastProgressAt => MonotonicTime.Later(_activeAt, context.Members.SendingAt(target));

    private MonotonicTime Now => context.Clock.Now;

    /// <summary>Whether the member has stored an item that this transfer was given.</summary>
    public bool Has(QueueItem item)
    {
        if (_missing.Contains(item) || _deferred.Contains(item))
            return false;
        bool isUnread = item.Position > _readUpTo && IsInTail(item);
        return !isUnread;
    }

    public bool HasAllUpTo(QueueItem last) => IsAfter(_missing.Min, last) && IsAfter(_deferred.First, last)
        && flow.Tail?.Rows.After(_readUpTo).Take(1).All(unread => unread > last.Position) != false;

    /// <summary>Whether a custodian has a copy that the addressee would skip as expired.</summary>
    public bool HasExpired(QueueItem item) => _expired.Contains(item.Key.Id);

    public bool HasExpiredUpTo(QueueItem last) => _expired.Min is { } first && DurableId.BySequence.Compare(first, last.Key.Id) <= 0;

    /// <summary>Starts with these items, and forgets what the member has confirmed.</summary>
    public void Start(IEnumerable<QueueItem> items, TimeSpan delay = default)
    {
        _missing.Clear();
        _expired.Clear();
        _deferred.TakeAll();
        _missing.UnionWith(items);
        _failingSince = null;
        _readUpTo = default;
        Restart(delay);
    }

    public void Add(QueueItem item, bool mayBeKnown = false)
    {
        bool isLast = flow.Key.IsNotices || _missing.Max is not { } last || QueueItem.InOrder.Compare(item, last) > 0;
        _missing.Add(item);
        if (_pausedUntil is not null)
        {
            Resume();
            return;
        }

        _unsent.Enqueue((item, item.IsOld || mayBeKnown));
        _needsRestart |= !isLast;
        bool sendsOwnMessages = IsDirect && !flow.Key.IsNotices && flow.Key.From == context.Self;
        if (sendsOwnMessages)
            Burst.OnAdded(item.Size, _unsent.Count, hasUnfinished: flow.Count > _unsent.Count);
        if (!Burst.IsWaiting)
            PumpSoon();
    }

    /// <summary>Sends the messages that wait for the rest of their burst.</summary>
    public void EndBurst() => Burst.End();

    public void OnSpilled(QueueItem item)
    {
        if (item.Position < _readUpTo)
            Add(item);
        else if (_pausedUntil is null)
            PumpSoon();
        else
            Resume();
    }

    public void OnPromoted(QueueItem item)
    {
        if (!(item.Position > _readUpTo))
            return;
        _readUpTo = item.Position;
        Add(item, item.WasSent);
    }

    public void Remove(QueueItem item)
    {
        _expired.Remove(item.Key.Id);
        if (_missing.Remove(item) && flow.Tail is not null)
            PumpSoon();
        if (_deferred.Remove(item))
            OfferDeferred();
    }

    public void OfferDeferred()
    {
        if (_deferred.First is null)
            return;
        _needsRestart = true;
        PumpSoon();
    }

    /// <summary>Something has changed, so a refused item is retried.</summary>
    public void Resume()
    {
        if (_failingSince is not null && _pausedUntil > Now + MinRetry)
            Restart(MinRetry);
    }

    /// <summary>The <see cref="ItemFlow.CustodianDelay"/> may have ended early.</summary>
    public void OnDelayChanged()
    {
        if (context.Clock.IsRunning(_delayTimer))
            PumpSoon();
    }

    public void OnSessionLost()
    {
        if (_pending.Count > 0)
            Fail();
    }

    public void OnReconnected()
    {
        if (_pending.Count > 0 || _failingSince is not null)
            Restart(TimeSpan.Zero);
    }

    public void OnAnswer(QueuePacket.Answer answer)
    {
        if (answer.Index != _sent - _pending.Count || !_pending.TryDequeue(out (QueueItem Item, int Bytes) sent))
        {
            Fail();
            return;
        }

        _bytes -= sent.Bytes;
        _offers -= sent.Bytes == 0 ? 1 : 0;
        _activeAt = Now;
        PumpSoon();
        if (sent.Item == _checked && !PassesCheck(sent.Item, answer.Result))
        {
            flow.Resend(this);
            return;
        }

        // A custodian that started with a slow clock has too late a deadline. No single clock may discard a message, but two that agree may.
        bool isSkippedByAddressee = answer.Result == OfferAnswer.Skipped && IsDirect;
        bool isSkippedCopy = isSkippedByAddressee && !flow.Key.IsNotices && flow.Key.From != context.Self;
        if (isSkippedCopy && sent.Item.Key.Id.Expires <= context.Now && !context.MayBeLastCopy(sent.Item.Key))
            forwarder.OnDone(sent.Item, QueueState.Expired);

        switch (answer.Result)
        {
            case OfferAnswer.Stored or OfferAnswer.Skipped or OfferAnswer.Deferred when sent.Item == _checked: _checked = null; break;
            case OfferAnswer.Wanted when sent.Bytes == 0: _wanted.Enqueue(sent.Item); break;
            case OfferAnswer.Skipped when IsDirect: _missing.Remove(sent.Item); break;
            case OfferAnswer.Deferred when IsDirect && !flow.Key.IsNotices:
                if (_missing.Remove(sent.Item))
                    _deferred.Add(sent.Item);
                if (_missing.Count == 0)
                    _failingSince = null;
                flow.OnNotTaken();
                break;
            case OfferAnswer.Stored:
                _failingSince = null;
                _storedAt = Now;
                _quietSince = Now;
                bool depositsOwnMessages = !IsDirect && !flow.Key.IsNotices && flow.Key.From == context.Self;
                bool isNewDeposit = depositsOwnMessages && _missing.Contains(sent.Item);
                if (isNewDeposit && (answer.State == QueueState.Expired || sent.Item.Key.Id.Expires <= context.Now))
                    _expired.Add(sent.Item.Key.Id);
                if (_missing.Remove(sent.Item))
                    flow.OnStored(this, sent.Item);
                break;
            case OfferAnswer.Done when IsDirect:
                _failingSince = null;
                _storedAt = Now;
                _missing.Remove(sent.Item);
                forwarder.OnDone(sent.Item, answer.State);
                break;
            default:
                Fail();
                break;
        }
    }

    private bool PassesCheck(QueueItem item, OfferAnswer result) =>
        result is OfferAnswer.Stored or OfferAnswer.Skipped || (result == OfferAnswer.Deferred && _deferred.Contains(item));

    public void PumpSoon()
    {
        if (!_isPumping)
            context.Clock.Next(Pump);
        _isPumping = true;
    }

    public void Stop()
    {
        _isStopped = true;
        forwarder.EndRound(_round);
        context.Clock.Cancel(this);
        context.Clock.Cancel(_delayTimer);
        Burst.Stop();
    }

    private static bool IsAfter(QueueItem? first, QueueItem last) => first is null || QueueItem.InOrder.Compare(first, last) > 0;

    private static TimeSpan Clamp(TimeSpan delay, TimeSpan min, TimeSpan max) => TimeSpan.FromTicks(Math.Clamp(delay.Ticks, min.Ticks, max.Ticks));

    // The delay grows with the length of the trouble, so a short one ends quickly and a long one costs little.
    private void Fail()
    {
        _failingSince ??= _activeAt;
        Restart(Clamp((Now - _failingSince.Value) / 2, MinRetry, MaxRetry));
        flow.OnFailed(this);
    }

    private void Restart(TimeSpan delay)
    {
        forwarder.EndRound(_round);
        _round = forwarder.BeginRound(this);
        _sent = 0;
        _bytes = 0;
        _offers = 0;
        _checked = null;
        _missing.UnionWith(_deferred.TakeAll());
        _pending.Clear();
        _wanted.Clear();
        _unsent.Clear();
        _needsRestart = false;
        Burst.Stop();
        _pausedUntil = delay > TimeSpan.Zero ? Now + delay : null;
        if (_pausedUntil is { } until)
        {
            WakeAt(until);
            return;
        }

        // The addressee may have come back from a backup before membership shows its restart. No message must overtake those that it lost.
        if (IsDirect && !flow.Key.IsNotices && (_missing.Min ?? FirstUnread()) is { } next)
        {
            _checked = flow.Before(next);
            if (_checked is not null)
                _unsent.Enqueue((_checked, NeedsOffer: true));
        }

        foreach (QueueItem item in _missing)
            _unsent.Enqueue((item, item.IsOld || item.WasSent));
        PumpSoon();
    }

    private bool IsInTail(QueueItem item) => flow.Tail?.Rows.First is { } first && !(item.Position < first);

    private QueueItem? FirstUnread() => flow.Tail is { } tail ? tail.Rows.After(_readUpTo).Select(tail.Read).FirstOrDefault() : null;

    private void ReadTail()
    {
        if (_missing.Count >= MaxPending || flow.TailFor(this) is not { } tail)
            return;
        foreach (RowPosition position in tail.Rows.After(_readUpTo).Take(MaxPending))
        {
            _readUpTo = position;
            QueueItem item = tail.Read(position);
            _missing.Add(item);
            _unsent.Enqueue((item, item.IsOld || item.WasSent || !(position > flow.SentUpTo)));
            flow.SentUpTo = position > flow.SentUpTo ? position : flow.SentUpTo;
            PumpSoon();      // no answer comes for items that are held back or have expired
        }
    }

    private void Pump()
    {
        _isPumping = false;
        if (_isStopped || _pausedUntil is not null)
            return;
        if (_needsRestart)
            Restart(TimeSpan.Zero);
        ReadTail();

        // A custodian may be delayed for as long as a backlog drains.
        while (_unsent.TryPeek(out (QueueItem Item, bool) first) && first.Item != _checked && !_missing.Contains(first.Item))
            _unsent.Dequeue();
        TimeSpan delay = IsDirect || _unsent.Count == 0 ? TimeSpan.Zero : flow.CustodianDelay;
        if (delay > TimeSpan.Zero)
            context.Clock.Once(_delayTimer, delay, Pump);
        else
            context.Clock.Cancel(_delayTimer);
        bool maySendUnsent = delay <= TimeSpan.Zero && !Burst.IsWaiting;
        try
        {
            // Until a failing member stores an item again, it is sent one at a time.
            while (!_isStopped && _pending.Count < (_failingSince is null ? MaxPending : 1) && _bytes < WindowBytes)
            {
                if (_wanted.TryDequeue(out QueueItem? wanted))
                    Send(wanted, withBody: true);
                else if (maySendUnsent && _unsent.TryDequeue(out (QueueItem Item, bool NeedsOffer) next))
                    Send(next.Item, withBody: next.Item.Key.IsNotice || (!next.NeedsOffer && _offers == 0));      // a body must not overtake an offer
                else
                    break;
            }
        }
        catch (IOException)
        {
            Fail();
            return;
        }

        context.Packets.Flush();      // before the callers continue, so that a shutdown that follows finds their packets
        WakeAt(NextDeadline());
    }

    private void Send(QueueItem item, bool withBody)
    {
        bool mayFollowDeferred = item != _checked && _deferred.First is not null && _missing.Contains(item);
        if (mayFollowDeferred && _deferred.TryHold(item))
            _missing.Remove(item);
        if (item.IsSpilled && _missing.Contains(item))
            item.Deadline = flow.DeadlineOf(item);
        long timeLeft = item.TimeLeft(context);
        bool isNeeded = item == _checked || _missing.Contains(item);
        if (!isNeeded || timeLeft <= 0)
            return;
        byte[]? body = withBody ? forwarder.BodyOf(item, IsDirect) : [];
        if (body is null)
            return;
        if (_pending.Count == 0)
            _activeAt = Now;
        _pending.Enqueue((item, body.Length));
        _bytes += body.Length;
        _offers += withBody ? 0 : 1;
        item.WasSent = true;
        QueuePacket.Offer offer = new(_round, _sent++, item.Key, TimeSpan.FromMilliseconds(timeLeft), item.Size, body)
        {
            MayDefer = IsDirect && !item.Key.IsNotice,
        };
        bool isWorthCompressing = body.Length >= Compression.MinBytes && IsDirect;
        if (isWorthCompressing && item.AddresseeKey is { } addressee && context.Members.MayCompressFor(target))
        {
            if (context.Cipher.Unseal(item.Key, body, addressee) is { } unsealed)
                offer = offer with { Body = unsealed, IsUnsealed = true };
        }

        context.Send(target, offer);
    }

    private MonotonicTime NextDeadline()
    {
        if (_pausedUntil is { } pauseEnd)
            return pauseEnd;
        return _pending.Count > 0
            ? LastProgressAt + AnswerTimeout + TimeSpan.FromSeconds((double)_bytes / MinBytesPerSecond)
            : _activeAt + Clamp(_activeAt - _quietSince, FirstCheck, MaxCheck);
    }

    private void WakeAt(MonotonicTime time)
    {
        if (_isStopped || time >= _timerAt)
            return;
        _timerAt = time;
        context.Clock.Once(this, time - Now, OnTimer);
    }

    private void OnTimer()
    {
        _timerAt = MonotonicTime.MaxValue;
        if (NextDeadline() > Now)
            WakeAt(NextDeadline());
        else if (_pausedUntil is not null)
            Restart(TimeSpan.Zero);
        else if (_pending.Count > 0)
            Fail();
        else
            Check();
    }

    // A member can lose items, or a release can be lost, without any change of membership. One offer shows whether to repeat them all.
    private void Check()
    {
        _activeAt = Now;
        if (context.Clock.IsRunning(_delayTimer))
            return;
        if (_missing.Count > 0 || !context.Members.IsPresent(target))
        {
            Fail();
        }
        else
        {
            _checked = flow.FirstFor(this);
            if (_checked is not null)
                Send(_checked, withBody: false);
        }

        WakeAt(NextDeadline());
    }
}
