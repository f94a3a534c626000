using PeerPigeon.Actors.Internal.Base.Queues;
using static PeerPigeon.Actors.Internal.Features.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>The part of the <see cref="EnqueuePlanner"/> that deduplicates and seals events, and makes their parts.</summary>
/// <param name="onPublishing">Called before each event, so that the registry is brought up to date.</param>
internal sealed class EventPlanner(QueueContext context, DurableOutbox outbox, EventSelection selection, Action onPublishing)
{
    private readonly Dictionary<UInt128, FanOut> _byKey = [];      // in the batch that is being planned

    public void Prepare(PlannedMessage planned)
    {
        onPublishing();
        Enqueue request = planned.Request;
        UInt128 keyHash = DurableOutbox.HashOf($"\n{To.Subscribers.Label}", request);
        if (FindEarlier(keyHash) is { } earlier)
        {
            planned.Event = earlier;
            planned.IsDuplicate = true;
            return;
        }

        outbox.Table.Archive.RequireRoom(keyHash);
        FanOut whole = new(context.Journal.NewRow(), outbox.NextId(To.Subscribers, request.Lifetime), To.Subscribers, request.Payload.Topic)
        {
            From = context.Self, KeyHash = keyHash, EnqueuedAt = CreationTimeOf(request), IsGuarded = true,
        };
        planned.Event = whole;
        planned.Content = outbox.ContentOf(whole.Id, request, planned.DueAt);
        planned.Body = outbox.Seal(whole, planned.Content);
        whole.Size = planned.Body.Length + QueueQuota.Overhead;

        long orderingKey = planned.OrderingKey;
        planned.Parts = selection.Begin(
            whole, request.Options.HandledBy, subscriber => CreatePart(planned, subscriber, Scheduling.HashOfPart(subscriber, orderingKey)));
        planned.Growth = whole.Size + (planned.Parts.Length * QueueQuota.Overhead);
        planned.PinnedGrowth = planned.Growth;
        if (keyHash != 0)
            _byKey[keyHash] = whole;
    }

    public void EndBatch() => _byKey.Clear();

    /// <summary>Sends the rejected and expired parts of repeated events again. They keep their content, which the other parts share.</summary>
    /// <exception cref="MeshException">The content is damaged, or the disk fails.</exception>
    public void Revive(PlannedMessage[] messages)
    {
        foreach (PlannedMessage repeated in messages.Where(planned => planned is { IsDuplicate: true, Event.Users.All: > 0 }))
        {
            OutgoingMessage[] parts = outbox.Table.Reader.PartsOf(repeated.Event!);
            foreach (OutgoingMessage part in parts.Where(part => part is { CanBeRevived: true, HasBody: true }))
                outbox.Retry(part, repeated.Request.Lifetime);
        }
    }

    // Each deployment enqueues the rows of an outbox again, which must not hide how long a subscriber has been gone.
    private long CreationTimeOf(Enqueue request) =>
        request.Options.CreatedAt is { } saved ? Math.Clamp(saved.ToUnixTimeMilliseconds(), 0, context.Now) : context.Now;

    // An event that has failed, and whose content was evicted, can only be published again.
    private FanOut? FindEarlier(UInt128 keyHash)
    {
        if (_byKey.TryGetValue(keyHash, out FanOut? planned))
            return planned;
        FanOut? stored = outbox.Table.FindFanOutByKey(keyHash);
        return stored is { Users.All: 0, State: QueueState.Rejected or QueueState.Expired } ? null : stored;
    }

    private OutgoingMessage CreatePart(PlannedMessage planned, To subscriber, long orderingKey) =>
        new(context.Journal.NewRow(), outbox.NextId(subscriber, planned.Request.Lifetime), subscriber, planned.Request.Payload.Topic)
        {
            From = context.Self, PublicKey = planned.PublicKey, EnqueuedAt = planned.Event!.EnqueuedAt, Size = QueueQuota.Overhead,
            Parent = planned.Event, Terms = planned.Content.Terms, MaxAttempts = planned.Content.MaxAttempts,
            WorkTimeout = planned.Request.Options.TimeLimit, DueAt = planned.DueAt, OrderingKey = orderingKey,
        };
}
