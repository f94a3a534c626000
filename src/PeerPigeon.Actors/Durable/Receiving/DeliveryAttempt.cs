using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>One call of a receiver, with a named message, work, or a batch of either. It owns the slot, the token and the time limit.</summary>
/// <remarks>A receiver that ignores its token keeps its slot until it returns. If it then succeeds, the message still counts as handled.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and the application may keep its token.")]
internal sealed class DeliveryAttempt
{
    private const int MaxBatchBytes = 1 << 20;

    private readonly QueueContext _context;
    private readonly Receivers _receivers;
    private readonly List<DeliveryItem> _items = [];
    private readonly CancellationTokenSource _cancel = new();
    private readonly Turn? _turn;
    private Deadline? _longTimer, _limitTimer;
    private string? _interruption;
    private long? _graceEndsAt;
    private int _pending, _bytes;

    /// <summary>Takes a slot of the receiver, and its turn.</summary>
    public DeliveryAttempt(QueueContext context, Receivers receivers, Endpoint endpoint)
    {
        _context = context;
        _receivers = receivers;
        Endpoint = endpoint;
        receivers.Slots.Take(endpoint);
        _turn = receivers.Slots.Turns.Take(endpoint);
    }

    public Endpoint Endpoint { get; }

    /// <summary>Called once, when no item awaits a result any more.</summary>
    public Action<DeliveryAttempt>? Ended { get; init; }

    /// <summary>Called when the receiver has run for <see cref="RetryPolicy.LongRun"/>.</summary>
    public Action<DeliveryAttempt>? BecameLong { get; init; }

    public IEnumerable<DeliveryItem> Pending => _items.Where(item => item.Run == this);

    public bool HasStarted { get; private set; }

    public bool HasReturned { get; private set; }

    public bool IsLong { get; private set; }

    public bool IsInterrupted => _interruption is not null;

    /// <summary>Whether a batch has room for a further message.</summary>
    public bool HasRoom => _items.Count < Endpoint.BatchSize && _bytes < MaxBatchBytes && MayShare(_items[0]);

    /// <summary>Adds the first message, or a further one if it may share the call.</summary>
    public bool TryAdd(DeliveryItem item)
    {
        if (_items is [var first, ..] && !MayJoin(first, item))
            return false;
        _items.Add(item);
        item.Run = this;
        _pending++;
        _bytes += item.Content.Payload.Cost;
        return true;
    }

    private bool MayJoin(DeliveryItem first, DeliveryItem item)
    {
        if (!HasRoom || !MayShare(item))
            return false;
        bool hasSameSenderAndTopic = item.Key.From == first.Key.From && Topics.Comparer.Equals(item.Topic, first.Topic);
        return hasSameSenderAndTopic && item.Content.TimeLimit == first.Content.TimeLimit;
    }

    public void Start()
    {
        if (_pending == 0)
            return;
        HasStarted = true;
        _items.RemoveAll(item => item.Run != this);
        _longTimer = After(RetryPolicy.LongRun, OnLongRun);
        if (_items[0].Content.TimeLimit is { } limit)
            _limitTimer = After(limit, () => Interrupt(FailureReasons.OfTimeLimit(limit)));
        _ = _receivers.DeliverAsync(Endpoint, [.. _items], _turn, OnReturned, _cancel.Token);
    }

    /// <summary>Ends an attempt that has not started.</summary>
    public void GiveUp() => Deliver(_ => AttemptResult.NotRun(ReplyStatus.NoHandler));

    /// <summary>Cancels the token. The attempt fails with the reason, unless the receiver completes it within the grace period.</summary>
    public void Interrupt(string reason)
    {
        if (IsInterrupted || HasReturned)
            return;
        _interruption = reason;
        Cancel();
        _limitTimer = After(RetryPolicy.CancellationGrace, () => Deliver(_ => new(Outcome: null, ReplyStatus.Cancelled, reason)));
    }

    /// <summary>A message no longer needs a result. The token is cancelled when none does.</summary>
    public void Withdraw(DeliveryItem item)
    {
        item.Run = null;
        _pending--;
        if (_pending > 0)
            return;
        if (HasStarted && !HasReturned)
            Cancel();
        End();
    }

    /// <summary>Cancels the token. The application's callbacks must not run on the actor.</summary>
    public void Cancel()
    {
        _context.SteadyDeadlines.Cancel(_limitTimer);
        _graceEndsAt ??= _context.Steady + (long)RetryPolicy.CancellationGrace.TotalMilliseconds;
        _ = Task.Factory.StartNew(_cancel.Cancel, CancellationToken.None, TaskCreationOptions.None, TaskScheduler.Current);
    }

    // A message runs alone after a failure and in its last attempt, so one bad message cannot make dead letters of the others.
    private bool MayShare(DeliveryItem item) => item.Attempt == 1 && !RetryPolicy.IsExhausted(1, item.LimitAt(Endpoint));

    private Deadline After(TimeSpan delay, Action then) => _context.SteadyDeadlines.Add(_context.Steady + (long)delay.TotalMilliseconds, then);

    private void OnLongRun()
    {
        IsLong = true;
        DeliveryItem first = _items[0];
        MeshLog.DurableHandlerSlow.To(_context.Log, first.Topic, first.Content.MessageId, _context.View.LabelOf(first.Key.From));
        BecameLong?.Invoke(this);
        _receivers.Slots.OnLongRun(Endpoint);
    }

    private void OnReturned(AttemptResult[] results)
    {
        HasReturned = true;
        _receivers.Slots.Turns.Release(_turn);
        _receivers.OnReturned(this);
        _context.SteadyDeadlines.Cancel(_longTimer);
        _context.SteadyDeadlines.Cancel(_limitTimer);
        bool hasEnded = _pending == 0;

        // A batch handler that returns after a cancellation may have skipped the rest.
        if (_graceEndsAt is not null && Endpoint.IsBatchHandler)
            results = Array.ConvertAll(results, one => one.Outcome?.State == QueueState.Handled ? new(Outcome: null, ReplyStatus.Cancelled) : one);
        foreach (DeliveryItem late in _items.Where((item, i) => item.Run != this && results[i].Outcome?.State == QueueState.Handled).ToArray())
            late.HandledLate(late);
        Deliver(i => results[i] is { Outcome: null, HasRun: true } && _interruption is { } reason ? results[i] with { Reason = reason } : results[i]);
        if (hasEnded)
            _receivers.Slots.Release(Endpoint, IsLong);
    }

    private void Deliver(Func<int, AttemptResult> resultOf)
    {
        for (var i = 0; i < _items.Count; i++)
        {
            if (_items[i] is not { Run: not null } item)
                continue;
            item.Run = null;
            item.Ended(item, resultOf(i));
            _pending--;
            if (_pending == 0)
                End();
        }
    }

    // The slot is released first, so that other senders get their turn before this one continues.
    private void End()
    {
        if (!HasStarted)
            _receivers.Slots.Turns.Release(_turn);

        if (!HasStarted)
            _context.Clock.Next(() => _receivers.Slots.Release(Endpoint, wasLong: false));      // its owner may be in the middle of a change
        else if (HasReturned)
            _receivers.Slots.Release(Endpoint, IsLong);
        else
            _limitTimer = _context.SteadyDeadlines.Add(_graceEndsAt ?? _context.Steady, () => _receivers.OnAbandoned(this, _items[0].Topic));
        Ended?.Invoke(this);
    }
}

/// <summary>A decrypted message in a <see cref="DeliveryAttempt"/>.</summary>
/// <param name="senderKey">The public key for which its receipt is sealed.</param>
/// <param name="deadline">When it expires, in <see cref="QueueContext.Steady"/> time.</param>
internal class DeliveryItem(ItemKey key, MessageContent content, string senderKey, long deadline)
{
    public ItemKey Key => key;

    public MessageContent Content => content;

    public string Topic => content.Payload.Topic;

    public string SenderKey => senderKey;

    public long Deadline => deadline;

    /// <inheritdoc cref="TopicMessage{T}.Subscriber" />
    public string? Subscriber { get; init; }

    public required int Attempt { get; set; }

    /// <summary>For work and events, the time of the call that enqueued it; otherwise 0.</summary>
    public long CreatedAt { get; init; }

    /// <summary>Receives its result, unless it has been withdrawn.</summary>
    public required Action<DeliveryItem, AttemptResult> Ended { get; init; }

    /// <summary>Called if the receiver completes it after it was withdrawn, or after the attempt had already failed.</summary>
    public required Action<DeliveryItem> HandledLate { get; init; }

    /// <summary>The attempt from which it awaits a result.</summary>
    public DeliveryAttempt? Run { get; set; }

    public int LimitAt(Endpoint endpoint) => RetryPolicy.LimitOf(content.MaxAttempts, endpoint.Options.MaxAttempts);
}

/// <summary>What an attempt did with one message.</summary>
/// <param name="Outcome">Null if the message must be delivered again.</param>
/// <param name="Status">How the receiver ended.</param>
/// <param name="Reason">Why it must be delivered again.</param>
/// <param name="RetryAfter">The delay that the receiver has asked for, if any.</param>
internal sealed record AttemptResult(Outcome? Outcome, ReplyStatus Status, string Reason = "", TimeSpan? RetryAfter = null)
{
    /// <summary>Whether the application has seen the message, so that the attempt counts.</summary>
    public bool HasRun => Status is not (ReplyStatus.Busy or ReplyStatus.NoHandler or ReplyStatus.Forbidden);

    /// <summary>Null unless the receiver has declined it.</summary>
    public DeclineKind? Declined { get; init; }

    public static AttemptResult NotRun(ReplyStatus status) => new(Outcome: null, status);

    public static AttemptResult Of(Delivery delivery, SessionMessage.Reply reply) => Outcome.Of(delivery, reply) is { } outcome
        ? new(outcome, reply.Status)
        : new(Outcome: null, reply.Status, Outcome.ReasonOf(delivery, reply), delivery.Decline?.RetryAfter)
        {
            Declined = delivery.Decline?.Kind,
        };
}
