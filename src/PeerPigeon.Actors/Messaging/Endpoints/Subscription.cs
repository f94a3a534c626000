using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The bounded queue of one subscription, with a single reader. When it is full, the oldest message is dropped and counted.</summary>
internal sealed class Subscription(string pattern, ReceiveOptions options) : Endpoint(pattern, options)
{
    // Leaves a third of the host's default shutdown timeout to the later steps.
    private static readonly TimeSpan MaxDrainTime = TimeSpan.FromSeconds(20), DrainInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Queue<(Delivery Delivery, long MissedBefore)> _queue = [];
    private readonly List<Delivery> _durable = [];      // never skipped
    private TaskCompletionSource<bool>? _readable;
    private long _bytes;
    private long _missedAtHead;
    private long _missedAtTail;
    private bool _isClosed;

    /// <summary>How far it has got in each publisher's sequence. Subscriptions that receive the same messages share it.</summary>
    public PublisherPositions Positions { get; set; } = new();

    public override bool SharesWork => Options.Group is not null;

    public override TopicInterest Interest => new(Pattern, Version)
    {
        Group = Options.Group,
        IsMonitor = Options.Group is null && (Options.IsMonitor ?? TopicInterest.IsMonitorByDefault(Pattern)),
    };

    /// <summary>The number of queued messages, plus one if the reader is not waiting for the next.</summary>
    public int Load
    {
        get
        {
            lock (_gate)
                return _queue.Count + (_readable is null ? 1 : 0);
        }
    }

    /// <param name="missedBefore">How many messages of its group were lost before it. The publisher counts them again if it is handed back.</param>
    public void Add(Delivery delivery, long missedBefore = 0)
    {
        var dropped = 0;
        lock (_gate)
        {
            if (_isClosed)
            {
                delivery.Settle?.Invoke(false);
                return;
            }

            _queue.Enqueue((delivery, _missedAtTail + missedBefore));
            _bytes += delivery.Payload.Cost;
            _missedAtTail = 0;

            // The publisher of a group's message observes the capacity itself, unless it is leaving.
            MessagingContext context = delivery.Context;
            for (; (_queue.Count > Options.Capacity && delivery.Settle is null) || context.Exceeds(_bytes, context.Settings.ReceiveBytes); dropped++)
                Dequeue();
            _missedAtHead += dropped;
            WakeReader();
        }

        if (dropped > 0)
            delivery.Context.ReportMissed(Pattern, dropped, "its reader is too slow; read faster, or raise ReceiveOptions.Capacity");
    }

    public override async Task<SessionMessage.Reply> DeliverAsync(Delivery delivery, CancellationToken cancel)
    {
        delivery.Completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_isClosed)
                return new(0, ReplyStatus.NoHandler);
            _durable.Add(delivery);
            WakeReader();
        }

        using CancellationTokenRegistration withdrawal = cancel.UnsafeRegister(
            _ =>
            {
                lock (_gate)
                {
                    if (_durable.Remove(delivery))
                        delivery.Completion.TrySetResult(new SessionMessage.Reply(0, ReplyStatus.Cancelled));
                }
            },
            null);
        return await delivery.Completion.Task;
    }

    /// <summary>Counts messages that never reached this peer. They are reported with the next message that does.</summary>
    public void AddMissed(long count)
    {
        lock (_gate)
            _missedAtTail += count;
        Options.OnMissed?.Invoke();
    }

    /// <summary>Takes the oldest message, and adds the number of messages that were skipped before it to <paramref name="missed"/>.</summary>
    public Delivery? TryTake(ref long missed)
    {
        lock (_gate)
        {
            if (_durable is [var durable, ..])
            {
                _durable.RemoveAt(0);
                return durable;
            }

            if (_queue.Count == 0)
                return null;
            Delivery delivery = Dequeue();
            missed += _missedAtHead;
            _missedAtHead = 0;
            return delivery;
        }
    }

    /// <summary>Completes when there may be a message. The result is false if the subscription is closed and empty.</summary>
    public Task<bool> WaitToReadAsync()
    {
        lock (_gate)
            return _queue.Count + _durable.Count > 0 || _isClosed
                ? Task.FromResult(_queue.Count + _durable.Count > 0)
                : (_readable = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    public override void RefuseWaiting() => HandBack(keepsOrphan: static _ => true);

    /// <summary>Passes on the messages whose publisher has left, if another member can take them now.</summary>
    public void PassOn(Func<UnreadMessage, bool> hasTaker) => HandBack(keepsOrphan: unread => unread.Proof is null || !hasTaker(unread));

    /// <summary>Waits until the messages of its group whose publisher has left have been read or passed on.</summary>
    public override async Task DrainAsync()
    {
        if (!SharesWork || FindOrphan()?.Context is not { } context)
            return;
        for (MonotonicTime deadline = context.Now + MaxDrainTime; context.Now < deadline && FindOrphan() is not null;)
            await context.DelayAsync(DrainInterval, CancellationToken.None);
        HandBack(keepsOrphan: null);
    }

    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            HandBack(keepsOrphan: null);
            _durable.ForEach(delivery => delivery.Completion!.TrySetResult(new SessionMessage.Reply(0, ReplyStatus.NoHandler)));
            _durable.Clear();
            WakeReader();
        }
    }

    private Delivery? FindOrphan()
    {
        lock (_gate)
            return _queue.Select(entry => entry.Delivery).FirstOrDefault(delivery => delivery.Unread is { IsOrphaned: true });
    }

    private void HandBack(Func<UnreadMessage, bool>? keepsOrphan)
    {
        lock (_gate)
        {
            MessagingContext? context = null;
            int lost = 0;
            for (int count = SharesWork ? _queue.Count : 0; count > 0; count--)
            {
                (Delivery Delivery, long) entry = _queue.Dequeue();
                UnreadMessage? orphan = entry.Delivery.Unread is { IsOrphaned: true } unread ? unread : null;
                if (entry.Delivery.Settle is not { } settle || (orphan is not null && keepsOrphan?.Invoke(orphan) == true))
                {
                    _queue.Enqueue(entry);
                    continue;
                }

                _bytes -= entry.Delivery.Payload.Cost;

                // It is reported as taken, because a publisher that only seemed to have left would otherwise send it a second time.
                bool isPassedOn = orphan?.TryPassOn(Pattern) == true;
                settle(isPassedOn);
                if (!isPassedOn && entry.Delivery.Unread is { IsOrphaned: true })
                {
                    context = entry.Delivery.Context;
                    lost++;
                }
            }

            // Reported here, because the messaging actor may have stopped already.
            context?.ReportLost($"group '{Options.Group}'", lost, $"the reader of '{Pattern}' left {lost} unread, and their publisher has left");
        }
    }

    private Delivery Dequeue()
    {
        (Delivery delivery, long missedBefore) = _queue.Dequeue();
        _bytes -= delivery.Payload.Cost;
        _missedAtHead += missedBefore;
        delivery.Settle?.Invoke(true);
        return delivery;
    }

    private void WakeReader()
    {
        _readable?.SetResult(true);
        _readable = null;
    }
}
