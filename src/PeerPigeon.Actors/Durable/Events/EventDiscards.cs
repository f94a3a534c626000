using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Cancels the waiting and the failed parts on the topics that a subscriber no longer has.</summary>
internal sealed class EventDiscards(QueueContext context, WorkLog log, Audience audience)
{
    private const int PartsPerCommit = 256;

    private static readonly Outcome Discarded = new(QueueState.Cancelled, Reason: "its subscriber has been deleted");
    private static readonly QueueState[] WithContent = [QueueState.Waiting, QueueState.Dead, QueueState.Rejected, QueueState.Expired];

    public void Begin(string subscriber)
    {
        if (log.Consumers.Find(To.ParseSubscriber(subscriber)) is { Counts.IsIdle: false } consumer)
            DiscardSoon(consumer, sequence: 0, discarded: 0);
    }

    // The deletion is stored first, so that a crash cannot lose events for a subscriber that still exists.
    private void DiscardSoon(Consumer consumer, long sequence, int discarded) =>
        context.Journal.AfterCommit(() => context.Clock.Next(() => Discard(consumer, sequence, discarded)));

    private void Discard(Consumer consumer, long sequence, int discarded)
    {
        (JobPosition Position, long Sequence)[] found =
        [
            .. log.Index.Scan(sequence, LogIndex.FilterOf(consumer, WithContent)).Where(part => part.To == consumer.To && part.HasContent)
                .Take(PartsPerCommit).Select(part => (part.Position, part.MessageId.Sequence)),
        ];
        foreach (Job part in found.Select(one => log.Consumers.JobAt(consumer, one.Position)).Where(IsDeleted))
        {
            log.Finish(part, Discarded);
            discarded++;
        }

        if (found.Length == PartsPerCommit)
            DiscardSoon(consumer, found[^1].Sequence + 1, discarded);
        else if (discarded > 0)
            MeshLog.EventsDiscarded.To(context.Log, discarded, consumer.To.SubscriberName);
    }

    // A missing entry proves nothing, because its row may have been damaged.
    private bool IsDeleted(Job part) => !audience.Match(part.Topic).Contains(part.To)
        && audience.Deleted.Any(one => one.Subscriber == part.To.SubscriberName && Topics.Matches(one.Pattern, part.Topic));
}
