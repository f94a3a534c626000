using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Delivers the messages of one sender to the application in order, and retries those that fail.</summary>
/// <remarks>An attempt starts when its number and the previous outcome are on the disk, so a crash repeats only what was running.</remarks>
internal sealed class SenderInbox(QueueContext context, DurableInbox inbox, Receivers receivers, PeerId sender)
{
    private const int AttemptsAlwaysReported = 10;

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(5), ReadRetry = TimeSpan.FromSeconds(10);

    private readonly DeliveryOrder _order = new();
    private DeliveryAttempt? _current;      // the one that holds back the other topics
    private Endpoint? _awaited;
    private readonly ClockSteps _clockSteps = new(context.Clock);
    private MonotonicTime _startedAt = MonotonicTime.Start, _retriesYieldUntil;
    private bool _isScheduled, _isQuerying;

    /// <summary>The messages in memory.</summary>
    public IReadOnlyCollection<IncomingMessage> Messages => _order.All;

    public InboxTails Tails { get; } = new(context, inbox.Expire);

    public ContentRequests Requests => field ??= new(context, inbox, _order, sender);

    /// <summary>Whether its messages were loaded from the disk, and may have been cancelled or, after a restore, handled since.</summary>
    public bool IsUnconfirmed { get; set; }

    public IEnumerable<BlockedTopic> Blocked => _order.Heads.Select(topic => BlockOf(topic.First) is { } reason
        ? new BlockedTopic(topic.First.Topic, reason)
        {
            Waiting = topic.Count + Tails.CountOf(topic.First.Topic),
            OldestAge = TimeSpan.FromMilliseconds(Math.Max(context.Now - topic.First.StoredAt, 0)),
            LastError = reason switch
            {
                BlockedReason.Failing when topic.First.Reason.Length > 0 => topic.First.Reason,
                BlockedReason.NoReceiver => receivers.ExplainRefusal(topic.First.Topic, isWork: false),
                _ => null,
            },
        }
        : null).OfType<BlockedTopic>();

    /// <summary>The messages that keep failing, and so block their topics.</summary>
    public IEnumerable<IncomingMessage> Failing => _order.Heads.Select(topic => topic.First).Where(first => BlockOf(first) == BlockedReason.Failing);

    public IncomingMessage? FirstOf(string topic) => _order.FirstOf(topic);

    public int CountOf(string topic) => _order.CountOf(topic);

    public bool IsBlocked(string topic) => FirstOf(topic) is { } first && BlockOf(first) is not null;

    public void Add(IncomingMessage message)
    {
        _order.Add(message);
        if (message.NotBefore.At > context.Now)
            Pause(message, message.NotBefore.Left(context.Now));
        Wake();
    }

    public void Remove(IncomingMessage message)
    {
        _order.Remove(message);
        if (message.IsPaused)
            context.Clock.Cancel(message);
        if (Messages.Count == 0)
            StopWaiting();
        Withdraw(message);
        Wake();
    }

    /// <summary>A message has gained its content, or has lost it again.</summary>
    public void OnContentChanged(IncomingMessage message)
    {
        Withdraw(message);
        context.Clock.Cancel(message);
        Resume(message);
    }

    public void OnReceiversChanged()
    {
        _order.RestoreAll();
        Wake();
    }

    /// <summary>Asks the sender about the oldest messages, if it is present, and then starts to deliver.</summary>
    public void Confirm()
    {
        _isQuerying = IsUnconfirmed && context.Members.IsPresent(sender) && Messages.Count > 0;
        if (!_isQuerying)
        {
            Begin();
            return;
        }

        context.Send(sender, new QueuePacket.Query([.. Messages.Take(QueuePacket.MaxIds).Select(message => message.Key.Id)]));
        context.Clock.Once(this, QueryTimeout, Begin);
    }

    public void OnConfirmed(bool hasDropped)
    {
        if (_isQuerying && hasDropped)
            Confirm();
        else if (_isQuerying)
            Begin();
    }

    public void Report(IncomingMessage message)
    {
        message.ReportedAttempts = message.Attempts;
        if (context.Members.IsPresent(sender))
            context.Send(sender, new QueuePacket.Progress(message.Key.Id, message.Attempts, message.Reason));
    }

    public void Wake()
    {
        if (_isScheduled || _current is not null)
            return;
        _isScheduled = true;
        context.Clock.Next(() =>
        {
            _isScheduled = false;
            Advance();
        });
    }

    private static bool IsPassable(IncomingMessage message) => message.Attempts >= RetryPolicy.PersistentFailures || message.NotBefore.At > 0;

    private static void Withdraw(IncomingMessage message)
    {
        DeliveryItem? item = message.Item;
        message.Item = null;
        item?.Run?.Withdraw(item);
    }

    private void Begin()
    {
        IsUnconfirmed = false;
        _isQuerying = false;
        context.Clock.Cancel(this);
        Wake();
    }

    // The clock has been set, or the machine was suspended and the deadlines are too late. Only the sender can tell which.
    private void OnClockStep()
    {
        IsUnconfirmed = true;
        context.WhenSettled(() =>
        {
            if (!context.Members.IsPresent(sender))
                RemoveExpired();
            Confirm();
        });
    }

    // The tails come first, because each removal may move a spilled message into memory.
    private void RemoveExpired()
    {
        foreach (IncomingMessage spilled in Tails.All.Where(HasExpired))
            inbox.Expire(spilled);
        Array.ForEach([.. Messages.Where(HasExpired)], inbox.Expire);

        bool HasExpired(IncomingMessage message) => message.Key.Id.Expires <= context.Now;
    }

    /// <summary>Why the first message of a topic lets other topics pass; null if it does not.</summary>
    private BlockedReason? BlockOf(IncomingMessage first)
    {
        DeliveryAttempt? run = first.Item?.Run;
        if (run is { IsLong: true })
            return BlockedReason.LongRunning;
        if (run is null)
        {
            if (receivers.Find(first.Topic, isWork: false) is not { } endpoint)
                return BlockedReason.NoReceiver;
            if (receivers.Slots.IsStuck(endpoint))
                return BlockedReason.LongRunning;
        }

        bool isPostponed = FailureReasons.KindOf(first.Reason) == FailureKind.Postponed;
        if (first is { IsPaused: true, NotBefore.At: > 0 })
            return isPostponed || first.Reason.Length == 0 ? BlockedReason.Postponed : BlockedReason.Failing;
        int failures = first.Attempts - (run is null ? 0 : 1);
        return failures >= RetryPolicy.PersistentFailures && !isPostponed ? BlockedReason.Failing : null;
    }

    private void Advance()
    {
        if (_clockSteps.Detect())
            OnClockStep();
        Endpoint? busy = null;
        while (busy is null && MayStartAttempt() && ChooseNext() is { } message)
        {
            // A brief failure keeps the order across topics.
            if (message is { IsPaused: true, IsDeferred: false, NotBefore.At: 0, Attempts: < RetryPolicy.PersistentFailures }
                || Tails.HoldsBack(message))
                break;
            bool isReady = !message.IsPaused && message.Item is null;
            Endpoint? endpoint = isReady ? receivers.Find(message.Topic, isWork: false) : null;
            if (endpoint is null || receivers.Slots.IsStuck(endpoint))
                _order.SetAside(message);
            else if (message.IsDeferred)
                Fetch(message);
            else if (receivers.Slots.HasRoom(endpoint, sender))
                Prepare(message, endpoint);
            else
                busy = endpoint;
        }

        if (busy != _awaited)
            StopWaiting();
        _awaited = busy;
        if (busy is not null)
            receivers.Slots.Await(busy, Advance);
        else if (_current is null)
            inbox.FlushHandled();
    }

    private bool MayStartAttempt() => !IsUnconfirmed && _current is null && !context.HoldsBack(sender);

    // Two topics that fail slowly would otherwise take turns forever, and leave no time for the others.
    private IncomingMessage? ChooseNext() => context.Clock.Now < _retriesYieldUntil
        ? _order.NextThat(message => !IsPassable(message) && !Tails.HoldsBack(message)) ?? _order.Next
        : _order.Next;

    private void StopWaiting()
    {
        if (_awaited is not null)
            receivers.Slots.StopWaiting(_awaited, Advance);
        _awaited = null;
    }

    private void Fetch(IncomingMessage message)
    {
        if (Requests.Request(message) is { } wait)
            Pause(message, wait);
    }

    private void Prepare(IncomingMessage first, Endpoint endpoint)
    {
        if (Open(first, out bool isDamaged) is not { } item)
        {
            if (isDamaged)
                inbox.OnDamaged(first);
            else
                Pause(first, ReadRetry);
        }
        else if (first.Deadline <= context.Steady)
        {
            inbox.Expire(first);
        }
        else if (RetryPolicy.IsExhausted(first.Attempts, item.LimitAt(endpoint)))
        {
            string reason = first.Reason.Length > 0 ? first.Reason : "the receiver stopped during an attempt";
            inbox.Complete(first, item, new Outcome(QueueState.Dead, first.Attempts, reason));
        }
        else
        {
            DeliveryAttempt attempt = new(context, receivers, endpoint) { Ended = OnEnded, BecameLong = OnLongRun };
            _current = attempt;
            _startedAt = context.Clock.Now;
            TryAdd(attempt, first, item);
            foreach (IncomingMessage next in attempt.HasRoom ? _order.Following(first) : [])
            {
                if (!attempt.HasRoom || !MayJoinBatch(next))
                    break;
                if (Open(next, out _) is not { } following)
                    break;
                if (!TryAdd(attempt, next, following))
                    break;
            }

            context.Journal.AfterCommit(() =>
            {
                if (receivers.Find(first.Topic, isWork: false) == endpoint)
                    attempt.Start();
                else
                    attempt.GiveUp();
            });
        }
    }

    private bool MayJoinBatch(IncomingMessage message) =>
        message is { IsDeferred: false, IsPaused: false, Attempts: 0 } && message.Deadline > context.Steady && !Tails.HoldsBack(message);

    private DeliveryItem? Open(IncomingMessage message, out bool isDamaged)
    {
        if (inbox.Read(message, out isDamaged) is not { } opened)
            return null;
        var (content, senderKey) = opened;
        return new DeliveryItem(message.Key, content, senderKey, message.Deadline)
        {
            Attempt = message.Attempts + 1,
            Ended = (item, result) => OnResult(message, item, result),
            HandledLate = inbox.OnHandledLate,
        };
    }

    private bool TryAdd(DeliveryAttempt attempt, IncomingMessage message, DeliveryItem item)
    {
        if (!attempt.TryAdd(item))
            return false;
        message.Item = item;
        message.Attempts = item.Attempt;
        message.NotBefore = default;
        message.AttemptLimit = item.LimitAt(attempt.Endpoint);
        context.Journal.Save(message);
        return true;
    }

    private void OnResult(IncomingMessage message, DeliveryItem item, AttemptResult result)
    {
        message.Item = null;
        if (message.IsCancelled && result.Outcome?.State != QueueState.Handled)
            inbox.Finish(message, QueueState.Cancelled);
        else if (result.Outcome is { } outcome)
            inbox.Complete(message, item, outcome);
        else if (!result.HasRun)
            Uncount(message, result);
        else if (RetryPolicy.IsExhausted(message.Attempts, message.AttemptLimit))
            inbox.Complete(message, item, new Outcome(QueueState.Dead, message.Attempts, result.Reason));
        else
            Retry(message, result.Reason, result.RetryAfter);
    }

    private void OnEnded(DeliveryAttempt attempt)
    {
        if (_current == attempt)
            _current = null;

        // Continuing at once lets the next attempt share the commit of this outcome. After a withdrawal, the inbox is in the middle of a change.
        if (attempt.HasReturned)
            Advance();
        else
            Wake();
    }

    private void OnLongRun(DeliveryAttempt attempt)
    {
        if (_current == attempt)
            _current = null;
        foreach (IncomingMessage message in attempt.Pending.Select(item => inbox.Find(item.Key)).OfType<IncomingMessage>())
        {
            message.Reason = RetryPolicy.LongRunReason;
            Report(message);
        }
    }

    private void Retry(IncomingMessage message, string reason, TimeSpan? asked)
    {
        message.Reason = reason;
        if (asked is { } delay)
        {
            message.NotBefore = RetryTime.After(context.Now, delay);
            context.Journal.Save(message);
        }

        if (IsPassable(message))
            _retriesYieldUntil = context.Clock.Now + (context.Clock.Now - _startedAt);
        Pause(message, asked ?? RetryPolicy.Backoff(message.Attempts, receivers.Find(message.Topic, isWork: false)?.Options.MaxRetryDelay));
        if (message.Attempts <= AttemptsAlwaysReported || message.Attempts >= message.ReportedAttempts * 1.25)
            Report(message);
        if (message.Attempts == RetryPolicy.PersistentFailures)
            receivers.OnBlocksChanged();
    }

    // The application has not seen the message, so the attempt does not count.
    private void Uncount(IncomingMessage message, AttemptResult result)
    {
        message.Attempts--;
        context.Journal.Save(message);
        if (result.Status == ReplyStatus.Forbidden)
            Retry(message, result.Reason, result.RetryAfter);
        else
            Pause(message, result.Status == ReplyStatus.Busy ? RetryPolicy.Backoff(1) : TimeSpan.Zero);
    }

    private void Pause(IncomingMessage message, TimeSpan delay)
    {
        message.IsPaused = true;
        context.Clock.Once(message, delay, () => Resume(message));
    }

    private void Resume(IncomingMessage message)
    {
        message.IsPaused = false;
        _order.Restore(message.Topic);
        Wake();
    }
}
