using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Finds the one handler or subscription that gets a durable message.</summary>
internal sealed class Receivers
{
    // A logger that subscribes to a wildcard often starts before the handlers, and stops after them.
    private static readonly TimeSpan WildcardDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DeniedRetry = TimeSpan.FromMinutes(1);

    private readonly QueueContext _context;
    private readonly OrderedDictionary<DeliveryAttempt, (string Topic, MonotonicTime Since)> _abandoned = [];
    private readonly HashSet<string> _reportedStreams = new(Topics.Comparer);
    private volatile bool _isUsed;

    public Receivers(QueueContext context)
    {
        _context = context;
        Slots = new(context);
        Changed += OnBlocksChanged;
        Slots.LongRunsChanged += OnBlocksChanged;
        context.Endpoints.Changed += OnChanged;
    }

    /// <summary>Raised when a topic may have gained a receiver.</summary>
    public event Action? Changed;

    /// <summary>Raised when a topic may have become blocked or unblocked.</summary>
    public event Action? BlocksChanged;

    public ReceiverSlots Slots { get; }

    /// <summary>The calls that delivery has continued without. Each keeps a slot, so enough of them stop their receiver for good.</summary>
    public IEnumerable<BlockedTopic> Abandoned => _abandoned.Values.Select(call => new BlockedTopic(call.Topic, BlockedReason.LongRunning)
    {
        Waiting = 1, OldestAge = _context.Clock.Now - call.Since, LastError = "its receiver ignores its cancelled token, and keeps a slot",
    });

    private EndpointRegistry Registry => _context.Endpoints;

    /// <param name="isWork">Whether it is from a work queue, which a subscription serves only in a group.</param>
    /// <param name="subscriber">For an event, the subscriber whose handler must get it.</param>
    public Endpoint? Find(string topic, bool isWork, string? subscriber = null)
    {
        _isUsed = true;

        // After a switch, whatever a handler stored or sent would go to the new network.
        if (Registry.IsStopping || _context.Network != _context.View.Status.OriginalNetworkName)
            return null;
        if (isWork && Registry.Current.IsDraining)
            return null;
        if (Registry.Context is not { } messaging)
            return RetryAfter(TimeSpan.FromMilliseconds(100));
        Endpoint[] matching = Match(topic, isWork);
        if (subscriber is not null)
            return Array.Find(matching, endpoint => endpoint.Options.Subscriber == subscriber);
        if ((Array.Find(matching, endpoint => endpoint is RequestHandler)
            ?? Array.Find(matching, endpoint => endpoint is not Subscription { BufferingStage: not null })) is not { } found)
        {
            if (matching is [Subscription { BufferingStage: { } stage } stream, ..] && _reportedStreams.Add(stream.Pattern))
                MeshLog.SourceConfirmsOnDemand.To(_context.Log, stage, topic, "so they wait");
            return null;
        }

        MonotonicTime? removedAt = Registry.Current.HandlerRemovedAt;
        MonotonicTime since = (removedAt > found.StartedAt ? removedAt : found.StartedAt) ?? messaging.Now;
        return found is Subscription && Topics.HasWildcard(found.Pattern) && since + WildcardDelay > messaging.Now
            ? RetryAfter(since + WildcardDelay - messaging.Now)
            : found;
    }

    /// <summary>The problem and its remedy if only streams with a buffer match a topic; otherwise null.</summary>
    public string? ExplainRefusal(string topic, bool isWork)
    {
        string?[] stages = Array.ConvertAll(Match(topic, isWork), endpoint => (endpoint as Subscription)?.BufferingStage);
        return stages.Length == 0 || stages.Contains(null)
            ? null
            : $"the stream's stage {stages[0]} would confirm them unprocessed; use a handler, or set ReceiveOptions.AcceptDurable = true";
    }

    /// <summary>Passes one message, or a batch from one sender on one topic, to the application, and calls back on the actor.</summary>
    public async Task DeliverAsync(Endpoint endpoint, DeliveryItem[] items, Turn? turn, Action<AttemptResult[]> then, CancellationToken cancel)
    {
        PeerId sender = items[0].Key.From;
        Delivery[] batch = Array.ConvertAll(items, item =>
            new Delivery(item.Content.Payload, sender, item.Content.FromName, _context.Network, Registry.Context!)
            {
                MessageId = item.Content.MessageId.ToString(), Subscriber = item.Subscriber, Attempt = item.Attempt, Turn = turn,
            });
        batch[0].Batch = batch.Length > 1 ? batch : null;
        MeshException? denied = _context.Managed?.Access.DenyStored(sender, items[0].Topic);

        // A denial is neither final nor an attempt, because a mistake in the policy would otherwise destroy every waiting message.
        if (denied?.Code == MeshErrors.Forbidden)
            Array.ForEach(batch, delivery => delivery.Decline = new(denied.Message, DeniedRetry));

        // While this peer has no roster, it cannot decide, and the message waits.
        SessionMessage.Reply reply = denied is null
            ? await endpoint.DeliverAsync(batch[0], cancel)
            : new(0, batch[0].Decline is null ? ReplyStatus.Busy : ReplyStatus.Forbidden);
        AttemptResult[] results = Array.ConvertAll(batch, delivery => AttemptResult.Of(delivery, delivery.OwnReply ?? reply));
        _context.Clock.Next(() => then(results));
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

    private static bool TakesWork(Endpoint endpoint) => endpoint.Options.AcceptDurable && endpoint.SharesWork;

    private static bool TakesNamedMessages(Endpoint endpoint) =>
        endpoint.Options.AcceptDurable && (endpoint.SharesWork || endpoint.Options.IsMonitor != true);

    private Endpoint[] Match(string topic, bool isWork) => Array.FindAll(Registry.Match(topic), isWork ? TakesWork : TakesNamedMessages);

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
