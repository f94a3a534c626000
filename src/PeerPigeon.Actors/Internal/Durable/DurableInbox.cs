using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Delivers the durable messages of one sender to the application, in order and one at a time, and writes their receipts.</summary>
/// <param name="store">The documents.</param>
/// <param name="sender">The sender.</param>
/// <param name="findEndpoint">Finds the handler or subscription for a topic.</param>
/// <param name="compareWith">Fetches missing messages from the sender.</param>
internal sealed class DurableInbox(QueueStore store, PeerId sender, Func<string, Endpoint?> findEndpoint, Action<PeerId> compareWith)
{
    // A message that this many comparisons with its sender did not bring is lost, for example because the sender was restored from a backup.
    private const int ComparisonsUntilLost = 6;

    private readonly SortedDictionary<DurableId, Waiting> _waiting = new(DurableId.BySequence);
    private readonly SenderClock _clock = new(store, sender);
    private (Waiting Message, CancellationTokenSource Cancel)? _running;
    private long _comparisons;
    private bool _isScheduled, _isWriting;

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Adds a message that needs delivery, or removes one that no longer does.</summary>
    public void Set(QueueKey key, bool isWaiting)
    {
        if (isWaiting)
            _waiting.TryAdd(key.Id, new(key));
        else if (_waiting.Remove(key.Id, out Waiting? message) && _running?.Message == message)
            CancelDelivery();
        Wake();
    }

    public void OnClock(long time)
    {
        _clock.OnReport(time);
        Wake();
    }

    public void OnCompared() => _comparisons++;

    public void Wake()
    {
        if (_isScheduled)
            return;
        _isScheduled = true;
        store.Next(() =>
        {
            _isScheduled = false;
            TimeSpan? delay;
            try
            {
                delay = IsEmpty || _isWriting ? null : Advance();
            }
            catch (MeshException)
            {
                delay = QueueStore.RetryDelay;      // the disk cannot be read at the moment
            }

            if (delay is null)
                store.Context.Clock.Cancel(this);
            else
                store.After(this, delay.Value, Wake);
        });
    }

    public void CancelDelivery()
    {
        if (_running is var (_, cancel))
            _ = CancelAsync(cancel);
        _running = null;

        // The application's cancellation callbacks must not run on the actor.
        static async Task CancelAsync(CancellationTokenSource source)
        {
            await Task.Yield();
            source.Cancel();
        }
    }

    /// <returns>When to look again if no event comes first.</returns>
    private TimeSpan? Advance()
    {
        if (store.IsCatchingUp || store.Context.View.Endpoints.Context is not { } context)
            return QueueStore.CatchUpPoll;
        if (_running is var (running, _) && _clock.HasExpired(running.Key.Id) is not true and var verdict)
            return verdict is null ? AskSender() : store.Until(_clock.ExpiryOf(running.Key.Id));
        CancelDelivery();

        // An endpoint may be registered during the loop, and must then begin with the first message of its topic.
        HashSet<string> unserved = new(StringComparer.Ordinal);
        foreach (Waiting message in _waiting.Values)
        {
            if ((message.Outcome is null ? _clock.HasExpired(message.Key.Id) : false) is not { } hasExpired)
                return AskSender();
            message.Outcome ??= hasExpired ? MeshErrors.Expired : store.Context.Mesh.HasState ? null : MeshErrors.NoState;
            DurableEnvelope? envelope = message is { Outcome: null, Topic: null } ? Open(message) : null;
            if (message.Outcome is not null)
                return WriteReceipt(message);
            if (HasGap(message))
                return store.IsFull ? QueueStore.RetryDelay : AskSender();
            if (unserved.Contains(message.Topic!) || findEndpoint(message.Topic!) is not { } endpoint)
            {
                unserved.Add(message.Topic!);
                continue;
            }

            if (!store.Context.Clock.IsRunning(message) && (envelope ?? Open(message)) is { } content)
                _ = DeliverAsync(message, endpoint, new(content.Payload, sender, content.FromName, store.Network, context));
            return store.Until(_clock.ExpiryOf(message.Key.Id));
        }

        return null;
    }

    // Payloads stay on the disk while they wait.
    private DurableEnvelope? Open(Waiting message)
    {
        DurableEnvelope? envelope = DurableEnvelope.Read(store.Read(store.Find(message.Key)!));
        if (envelope is null)
            Reject(message, "it cannot be decrypted, or is malformed");
        else if (message.Topic is null)
            (message.Topic, message.Missing) = (envelope.Payload.Topic, [.. envelope.After.Select(id => message.Key with { Id = id })]);
        return envelope;
    }

    private bool HasGap(Waiting message)
    {
        int found = message.Missing.RemoveAll(
            key => store.Find(key) is not null || store.Find(key.Receipt) is not null || store.IsDeleted(key) || _clock.HasExpired(key.Id) == true);
        if (found > 0 || store.IsFull || message.Missing.Exists(store.IsArriving))
            message.GapSince = null;
        if (message.Missing.Count == 0)
            return false;
        if (_comparisons - (message.GapSince ??= _comparisons) < ComparisonsUntilLost)
            return true;
        foreach (QueueKey lost in message.Missing)
            MeshLog.DurableMessageFailed.To(store.Context.Log, lost.Id, $"its sender {sender} no longer has it, so later messages go ahead");
        message.Missing.Clear();
        return false;
    }

    private TimeSpan AskSender()
    {
        if (_clock.IsSenderPresent)
            compareWith(sender);
        return QueueStore.RetryDelay;
    }

    private async Task DeliverAsync(Waiting message, Endpoint endpoint, Delivery delivery)
    {
        var cancel = new CancellationTokenSource();
        _running = (message, cancel);
        SessionMessage.Reply reply = await endpoint.DeliverAsync(delivery with { MessageId = message.Key.Id.ToString() }, cancel.Token);
        store.Next(() =>
        {
            if (_running?.Cancel != cancel)
                return;
            _running = null;
            cancel.Dispose();
            if (reply.Status == ReplyStatus.Ok)
                message.Outcome = QueueStore.Handled;
            else if (reply.Status == ReplyStatus.BadContent)
                Reject(message, $"on '{message.Topic}', {System.Text.Encoding.UTF8.GetString(reply.Body.Span)}");
            else
                store.After(message, TimeSpan.FromSeconds(Math.Min(Math.Pow(2, message.Failures++), 60)), Wake);
            Wake();
        });
    }

    private void Reject(Waiting message, string reason)
    {
        message.Outcome = MeshErrors.BadContent;
        MeshLog.DurableMessageFailed.To(store.Context.Log, message.Key.Id, $"rejected from {store.Context.View.LabelOf(sender)}: {reason}");
    }

    // The next message waits for this write, so a crash repeats at most one message.
    private TimeSpan? WriteReceipt(Waiting message)
    {
        _isWriting = true;
        store.Write(message.Key.Receipt, RawJson.FromString(message.Outcome!), readers: null, refused =>
        {
            _isWriting = false;
            if (refused is null)
                Set(message.Key, isWaiting: false);
            else
                store.After(message, QueueStore.RetryDelay, Wake);
        });
        return null;
    }

    private sealed class Waiting(QueueKey key)
    {
        public QueueKey Key => key;

        /// <summary>Null until the message has been decrypted.</summary>
        public string? Topic { get; set; }

        /// <summary>The predecessors that have not been seen yet.</summary>
        public List<QueueKey> Missing { get; set; } = [];

        /// <summary>The count of comparisons when the wait for them last made progress.</summary>
        public long? GapSince { get; set; }

        /// <summary>What the receipt will say.</summary>
        public string? Outcome { get; set; }

        public int Failures { get; set; }
    }
}
