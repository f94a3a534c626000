using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.PubSub;

/// <summary>Waits for an actor's replies to durable messages. It is thread-safe.</summary>
/// <remarks>
/// An actor that throws never replies, so an attempt fails after a timeout. A slow actor looks the same, so a late reply completes the next attempt.
/// </remarks>
/// <param name="timeout">How long a reply may take after the actor has processed the message.</param>
internal sealed class DurableReplies(SubscriberMailbox mailbox, TimeSpan timeout)
{
    private const int MaxOverdue = 1000;

    // Most replies come sooner, and then need no look at the mailbox.
    private static readonly TimeSpan UsualReplyTime = TimeSpan.FromSeconds(1);

    private readonly OrderedDictionary<(PeerIdentity From, string MessageId), Attempt> _overdue = [];

    public async Task<object> AskAsync<T>(TopicMessage<T> message, CancellationToken cancel)
    {
        (PeerIdentity, string) key = (message.From, message.MessageId!);
        Attempt? earlier = TakeOverdue(key);
        if (earlier is { Reply.IsCompleted: true })
            return await earlier.CompleteAsync(message.Handle);

        Attempt attempt = new(mailbox, message, message.Handle);
        Attempt kept = earlier ?? attempt;
        var isOverdue = false;
        try
        {
            Task<Task<object>> replied = Task.WhenAny(attempt.Reply, kept.Reply);
            isOverdue = !await CompletesInTimeAsync(replied, cancel);
            if (isOverdue)
                throw new TimeoutException($"the actor did not reply to Sender within {timeout}; reply sooner, or raise Serve.RedeliverAfter");
            return await (attempt.Reply.IsCompleted ? attempt : kept).CompleteAsync(message.Handle);
        }
        finally
        {
            if (attempt != kept)
                attempt.Dispose();
            if (isOverdue)
                AddOverdue(key, kept);
            else
                kept.Dispose();
        }
    }

    private async Task<bool> CompletesInTimeAsync(Task replied, CancellationToken cancel)
    {
        TimeSpan first = timeout < UsualReplyTime ? timeout : UsualReplyTime;
        return await IsFirstAsync(() => mailbox.Scheduler.DelayAsync(first, cancel))
            || await IsFirstAsync(() => mailbox.WhenProcessedAsync().WaitAsync(cancel))
            || await IsFirstAsync(() => mailbox.Scheduler.DelayAsync(timeout - first, cancel));

        async Task<bool> IsFirstAsync(Func<Task> limit)
        {
            await Task.WhenAny(replied, limit());
            if (!replied.IsCompleted)
                cancel.ThrowIfCancellationRequested();
            return replied.IsCompleted;
        }
    }

    private Attempt? TakeOverdue((PeerIdentity, string) key)
    {
        lock (_overdue)
            return _overdue.Remove(key, out Attempt? attempt) ? attempt : null;
    }

    private void AddOverdue((PeerIdentity, string) key, Attempt attempt)
    {
        Attempt? dropped = null;
        lock (_overdue)
        {
            if (!_overdue.TryAdd(key, attempt))
                dropped = attempt;
            else if (_overdue.Count > MaxOverdue)
                _overdue.Remove(_overdue.GetAt(0).Key, out dropped);
        }

        dropped?.Dispose();
    }

    /// <summary>One delivery to the actor. Disposing it abandons the reply.</summary>
    private sealed class Attempt : IDisposable
    {
        private readonly CancellationTokenSource _abandoned = new();
        private readonly DeliveryHandle _handle;

        public Attempt(SubscriberMailbox mailbox, object message, DeliveryHandle handle)
        {
            _handle = handle;
            Reply = mailbox.AskAsync(message, _abandoned.Token);
        }

        public Task<object> Reply { get; }

        /// <summary>Returns the reply, and passes a rejection or postponement on to the current delivery.</summary>
        public async Task<object> CompleteAsync(DeliveryHandle current)
        {
            object reply = await Reply;
            current.Delivery?.Decline = _handle.Delivery?.Decline;
            return reply;
        }

        public void Dispose()
        {
            _abandoned.Cancel();
            _abandoned.Dispose();
        }
    }
}
