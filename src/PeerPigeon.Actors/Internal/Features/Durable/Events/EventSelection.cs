using System.Collections.Immutable;
using PeerPigeon.Actors.Internal.Base.Queues;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Decides which subscribers get an event.</summary>
/// <remarks>
/// The known subscribers get their parts at once. If there may be others, the event also gets an <i>open part</i>, which keeps its content. Once this
/// peer has caught up, that part is replaced by one for each further subscriber.
/// </remarks>
internal sealed class EventSelection(
    QueueContext context, DurableOutbox outbox, SubscriberRegistry registry, RegistrySync sync, OwnSubscribers own, ArrivingSubscribers arriving)
{
    // Each change stays in memory until its commit.
    private const int EventsPerCommit = 1024;

    private static readonly Outcome NoSubscriber = new(QueueState.Rejected, Reason: DurableOutbox.NoSubscriber);

    private bool _isSelecting;

    /// <summary>Whether this peer knows all subscribers, as far as it can tell.</summary>
    /// <remarks>Without another member's registry, its own may be old or incomplete. A peer that is the only service has no other.</remarks>
    public bool IsCaughtUp => sync.HasMerged && !AwaitsRegistrations && (sync.HasSources ? sync.HasReached : own.RunsAll);

    private bool AwaitsRegistrations => context.Queue.AwaitsStoredRegistry || arriving.IsAnyAwaited;

    /// <summary>Makes the parts of a new event, and records them in it.</summary>
    /// <param name="handledBy">See <see cref="CallOptions.HandledBy"/>.</param>
    /// <param name="createPart">Makes the part for one subscriber, or the open one.</param>
    public OutgoingMessage[] Begin(FanOut whole, IReadOnlyList<string> handledBy, Func<To, OutgoingMessage> createPart)
    {
        ImmutableArray<string> selected = registry.Match(whole.Topic, includesLate: false).RemoveRange(handledBy);
        whole.Subscribers = selected;
        whole.AddHandled(handledBy);
        whole.IsOpen = !IsCaughtUp || registry.HasLate || selected.IsEmpty;
        IEnumerable<To> selections = selected.Select(To.ParseSubscriber);
        return [.. (whole.IsOpen ? selections.Append(To.Subscribers) : selections).Select(createPart)];
    }

    /// <summary>Selects the further subscribers of the oldest open events, if that is possible now.</summary>
    public void Review()
    {
        if (registry.HasLate && outbox.Table.OpenEvents == 0)
            registry.SettleLate();
        if (_isSelecting || !IsCaughtUp || FindOldest() is null)
            return;

        _isSelecting = true;
        for (var count = 0; count < EventsPerCommit && FindOldest() is { } position; count++)
            Complete(outbox.Window.Lanes.Read(position));
        context.Journal.AfterCommit(() => context.Clock.Next(() =>
        {
            _isSelecting = false;
            Review();
        }));
        if (outbox.Table.OpenEvents == 0)
            registry.SettleLate();
    }

    private RowPosition? FindOldest() => outbox.Window.Lanes.Find(LaneKey.Unselected)?.Tail.First;

    private void Complete(OutgoingMessage open)
    {
        outbox.Window.Release(open);
        if (open.Parent is not { } whole)
        {
            outbox.Finish(open, DurableOutbox.DamagedOwnCopy);
            return;
        }

        ImmutableArray<string> further = [.. registry.Match(open.Topic, includesLate: true).Except(whole.Subscribers)];
        whole.Subscribers = whole.Subscribers.AddRange(further);
        if (whole.Subscribers.IsEmpty)
        {
            outbox.Finish(open, NoSubscriber);
            return;
        }

        foreach (string subscriber in further)
            outbox.AddParts(PartLike(open, To.ParseSubscriber(subscriber)));
        outbox.Finish(open, new Outcome(QueueState.Handled));
        outbox.Table.Delete(open);
    }

    private OutgoingMessage PartLike(OutgoingMessage open, To subscriber)
    {
        long lifetime = Math.Max(context.ExpiryOf(open.Expires) - context.Now, 1);
        return new(context.Journal.NewRow(), outbox.NextId(subscriber, lifetime), subscriber, open.Topic)
        {
            From = open.From, PublicKey = open.PublicKey, EnqueuedAt = open.EnqueuedAt, Size = open.Size, Parent = open.Parent, Terms = open.Terms,
            MaxAttempts = open.MaxAttempts, WorkTimeout = open.WorkTimeout, DueAt = open.DueAt > context.Now ? open.DueAt : 0,
            OrderingKey = Scheduling.HashOfPart(subscriber, open.OrderingKey),
        };
    }
}
