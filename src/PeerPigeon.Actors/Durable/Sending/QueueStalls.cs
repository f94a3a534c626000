using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Reports a queue of this peer whose oldest due message has waited too long, although somebody is there to take it.</summary>
/// <remarks>The time before a member has returned does not count, so an absence is no stall, and neither is the backlog that it leaves.</remarks>
internal sealed class QueueStalls(QueueContext context, OutgoingTable table, WorkBacklog backlog, Func<To, string> describe)
{
    private const string Limit = "raise peerpigeon.storage.queue-stall-after if such waits are normal";

    // Work that has had a worker in this run. Without one, it waits as for an absent addressee.
    private readonly TwoGenerationDictionary<(To, string), bool> _matched = new(4096);

    // Since when each queue that has a due message has been able to move.
    private Dictionary<(To To, string Topic, bool HasTaker), MonotonicTime> _watched = [];

    /// <summary>The time until <see cref="Review"/> may find a stall without any other change; null for never.</summary>
    public TimeSpan? NextReview { get; private set; }

    /// <summary>Whether a change of the members can matter.</summary>
    public bool HasWaiting => table.Addressees.Values.Any(queue => queue.Waiting.Count > 0) || backlog.Queues.Any();

    public void OnMatched(WorkQueue queue) => _matched.Set((queue.To, queue.SharedKey ?? queue.Topic), true);

    /// <summary>Describes the oldest stall; null if there is none.</summary>
    public Diagnosis? Review()
    {
        TimeSpan limit = context.Settings.StallAfter;
        Front[] fronts = limit == TimeSpan.Zero ? [] : [.. FindNamed(), .. FindWork().DistinctBy(front => front.Key)];
        MonotonicTime now = context.Clock.Now;
        _watched = fronts.ToDictionary(front => front.Key, front => _watched.TryGetValue(front.Key, out MonotonicTime since) ? since : now);

        Front? oldest = fronts.MaxBy(AgeOf);
        TimeSpan age = oldest is null ? TimeSpan.Zero : AgeOf(oldest);
        NextReview = oldest is null || age >= limit ? null : limit - age;
        return oldest is not null && age >= limit ? Describe(oldest, limit) : null;
    }

    private TimeSpan AgeOf(Front front)
    {
        var due = TimeSpan.FromMilliseconds(Math.Max(context.Now - front.DueSince, 0));
        TimeSpan watched = context.Clock.Now - _watched[front.Key];
        return due < watched ? due : watched;
    }

    private IEnumerable<Front> FindNamed()
    {
        foreach ((To to, AddresseeQueue queue) in table.Addressees)
        {
            if (to.MemberId is not { } member || queue.Waiting.Min is not { Outcome.Failure: not FailureKind.Postponed } first)
                continue;
            if (member == context.Self || (context.Members.HasLinks && context.Members.IsPresent(member)))
                yield return new Front((to, "", HasTaker: true), first.Topic, first.EnqueuedAt);
        }
    }

    private IEnumerable<Front> FindWork()
    {
        foreach (WorkQueue queue in backlog.Queues)
        {
            if (queue is not { DueSince: { } dueSince, HasWorker: { } hasWorker })
                continue;

            // A subscriber has had a replica, or it would not be registered.
            bool hasHadWorker = queue.To.IsForSubscribers || _matched.TryPromote((queue.To, queue.SharedKey ?? queue.Topic), out _);
            if (hasWorker || !hasHadWorker)
                yield return new Front((queue.To, queue.Topic, hasWorker), queue.Topic, dueSince);
        }
    }

    private Diagnosis Describe(Front front, TimeSpan limit)
    {
        string stall = FormattableString.Invariant(
            $"durable messages on '{front.Topic}' for {describe(front.Key.To)} have been due for more than {limit.TotalMinutes:0.##} minutes");
        if (!front.Key.HasTaker)
            return new($"{stall}, and no worker has matched them since this peer started", "check the topic and the selection, and start a worker");
        return front.Key.To.MemberId is null
            ? new($"{stall}, although a worker is present", $"check its health and pigeon queue list, add workers, or {Limit}")
            : new($"{stall}, although it is present", $"check its health and pigeon queue list, or {Limit}");
    }

    /// <summary>The oldest due message of a queue.</summary>
    private sealed record Front((To To, string Topic, bool HasTaker) Key, string Topic, long DueSince);
}
