using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds the one handler or subscription that gets a durable message.</summary>
internal sealed class Receivers
{
    private const int MinGathered = 4;

    private static readonly TimeSpan DeniedRetry = TimeSpan.FromMinutes(1);

    private readonly QueueContext _context;
    private readonly OrderedDictionary<DeliveryAttempt, (string Topic, MonotonicTime Since)> _abandoned = [];
    private readonly Lock _gate = new();
    private List<(Action<AttemptResult[]> Then, AttemptResult[] Results)> _returned = [];
    private volatile bool _isUsed;

    public Receivers(QueueContext context)
    {
        _context = context;
        Slots = new(context);
        Changed += OnBlocksChanged;
        Slots.LongRunsChanged += OnBlocksChanged;
        Registry.Changed += OnChanged;
    }

    /// <summary>Raised when a topic may have gained a receiver.</summary>
    public event Action? Changed;

    /// <summary>Raised when a topic may have become blocked or unblocked.</summary>
    public event Action? BlocksChanged;

    /// <summary>Why a topic has no receiver, although it has a subscription.</summary>
    public static Diagnosis SubscriptionRefusal { get; } =
        new("a subscription gets no durable messages by default", "use a handler, or set ReceiveOptions.AcceptDurable = true");

    public ReceiverSlots Slots { get; }

    /// <summary>The calls that delivery has continued without. Each keeps a slot, so enough of them stop their receiver for good.</summary>
    public IEnumerable<BlockedTopic> Abandoned => _abandoned.Values.Select(call => new BlockedTopic(call.Topic, BlockedReason.LongRunning)
    {
        Waiting = 1, OldestAge = _context.Clock.Now - call.Since, LastError = "its receiver ignores its cancelled token, and keeps a slot",
    });

    /// <summary>The patterns of the receivers that take work.</summary>
    public IEnumerable<string> WorkPatterns => Registry.Current.Endpoints.Where(TakesWork).Select(endpoint => endpoint.Pattern);

    private EndpointRegistry Registry => _context.ReceivingEndpoints;

    private NetworkName HomeOfHandlers => (_context.Queue.Host.Replica?.Overlay ?? _context.View).Status.OriginalNetworkName;

    /// <param name="isWork">Whether it is from a work queue, which a subscription serves only in a group.</param>
    /// <param name="subscriber">For an event, the subscriber whose handler must get it.</param>
    public Endpoint? Find(string topic, bool isWork, string? subscriber = null)
    {
        _isUsed = true;

        // After a switch, whatever a handler stored or sent would go to the new network.
        if (Registry.IsStopping || _context.Endpoints.IsStopping || _context.Network != HomeOfHandlers)
            return null;
        if (isWork && Registry.Current.IsDraining)
            return null;
        if (Registry.Context is null)
            return RetryAfter(TimeSpan.FromMilliseconds(100));
        Endpoint[] accepting = Array.FindAll(Registry.Match(topic), isWork ? TakesWork : TakesNamedMessages);
        if (subscriber is not null)
            return Array.Find(accepting, endpoint => endpoint.Options.Subscriber == subscriber);
        if (Array.Find(accepting, endpoint => endpoint is RequestHandler) is not { } handler)
            return accepting.FirstOrDefault();
        return handler.Options.Subscriber is null ? handler : FindPlainTwin(handler, accepting) ?? handler;
    }

    /// <summary>The remedy if a topic without a receiver has a subscription, whose author may expect the messages; otherwise null.</summary>
    public string? ExplainRefusal(string topic, bool isWork) =>
        Array.Exists(Registry.Match(topic), endpoint => endpoint is Subscription { Options.AcceptDurable: null } && (endpoint.SharesWork || !isWork))
            ? SubscriptionRefusal.ToString()
            : null;

    /// <summary>Passes one message, or a batch from one sender on one topic, to the application, and calls back on the actor.</summary>
    public async Task DeliverAsync(Endpoint endpoint, DeliveryItem[] items, Turn? turn, Action<AttemptResult[]> then, CancellationToken cancel)
    {
        PeerId sender = items[0].Key.From;
        Delivery[] batch = Array.ConvertAll(items, item =>
            new Delivery(item.Content.Payload, sender, item.Content.FromName, _context.Network, Registry.Context!)
            {
                MessageId = item.Content.MessageId.ToString(), Subscriber = item.Subscriber, Attempt = item.Attempt, Turn = turn,
                CreatedAt = item.CreatedAt > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(item.CreatedAt) : null,
            });
        batch[0].Batch = batch.Length > 1 ? batch : null;
        MeshException? denied = _context.Managed?.Access.DenyStored(sender, items[0].Topic);

        // A denial is neither final nor an attempt, because a mistake in the policy would otherwise destroy every waiting message.
        if (denied?.Code == MeshErrors.Forbidden)
            Array.ForEach(batch, delivery => delivery.Decline = new(DeclineKind.Denied, denied.Message, DeniedRetry));

        // While this peer has no roster, it cannot decide, and the message waits.
        SessionMessage.Reply reply = denied is null
            ? await endpoint.DeliverAsync(batch[0], cancel)
            : new(0, batch[0].Decline is null ? ReplyStatus.Busy : ReplyStatus.Forbidden);
        AttemptResult[] results = Array.ConvertAll(batch, delivery => AttemptResult.Of(delivery, delivery.OwnReply ?? reply));
        if (turn is not null || Slots.Running < MinGathered)
        {
            _context.Clock.Next(() => then(results));
            return;
        }

        if (!AddReturned(then, results))
            return;

        // The handlers that are queued on the thread pool go first, so that one message wakes the actor for all of them.
        await Task.Yield();
        _context.Clock.Next(TakeReturned);
    }

    public void OnAbandoned(DeliveryAttempt attempt, string topic)
    {
        _abandoned[attempt] = (topic, _context.Clock.Now);
        OnBlocksChanged();
    }

    public void OnReturned(DeliveryAttempt attempt)
    {
        if (_abandoned.Remove(attempt))
            OnBlocksChanged();
    }

    public void OnBlocksChanged() => BlocksChanged?.Invoke();

    public void End()
    {
        Registry.Changed -= OnChanged;
        Slots.Turns.End();
    }

    private static bool TakesWork(Endpoint endpoint) => endpoint.AcceptsDurable && endpoint.SharesWork;

    private static bool TakesNamedMessages(Endpoint endpoint) => endpoint.AcceptsDurable;

    private static Endpoint? FindPlainTwin(Endpoint handler, Endpoint[] others) =>
        Array.Find(others, other => other is RequestHandler { Options.Subscriber: null } && Topics.Comparer.Equals(other.Pattern, handler.Pattern));

    /// <returns>Whether it is the first since <see cref="TakeReturned"/>.</returns>
    private bool AddReturned(Action<AttemptResult[]> then, AttemptResult[] results)
    {
        lock (_gate)
        {
            _returned.Add((then, results));
            return _returned.Count == 1;
        }
    }

    private void TakeReturned()
    {
        List<(Action<AttemptResult[]> Then, AttemptResult[] Results)> returned;
        lock (_gate)
        {
            returned = _returned;
            _returned = [];
        }

        returned.ForEach(static one => one.Then(one.Results));
    }

    private Endpoint? RetryAfter(TimeSpan delay)
    {
        if (!_context.Clock.IsRunning(this))
            _context.Clock.Once(this, delay, () => Changed?.Invoke());
        return null;
    }

    // Called on the application's thread.
    private void OnChanged()
    {
        if (_isUsed)
            _context.Clock.Next(Raise);

        void Raise()
        {
            _context.Clock.Cancel(this);
            Changed?.Invoke();
        }
    }
}
