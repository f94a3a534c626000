using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Reports work that no worker can finish. Only the sender can tell, because each worker sees just some of the attempts.</summary>
internal sealed class WorkWarnings(QueueContext context, Receivers receivers, WorkBacklog backlog)
{
    // More would not change the warning.
    private const int MaxTracked = 1024;

    private readonly Dictionary<DurableId, (string Topic, TimeSpan Limit, int Count)> _timeouts = [];
    private readonly Dictionary<DurableId, string> _culprits = [];      // with their topics

    /// <summary>Describes the first problem; null if there is none.</summary>
    public Diagnosis? Warning =>
        DescribeCulprit() ?? DescribeTimeouts() ?? backlog.Queues.Select(Describe).FirstOrDefault(warning => warning is not null);

    /// <summary>Whether a warning can appear merely because time passes.</summary>
    public bool MayAge => backlog.Queues.Any(queue => UnhandledFor(queue) < BlockedTopics.StartupTime);

    /// <summary>Call it after the job has got the reason.</summary>
    public void OnFailed(Job job)
    {
        DurableId id = job.MessageId;
        bool hasTimedOut = job.Entry.Terms.HasFlag(DeliveryTerms.TimeLimit) && job.Outcome.Failure == FailureKind.TimeLimit;
        if (hasTimedOut && job.Entry.WorkTimeout is { } limit && (_timeouts.Count < MaxTracked || _timeouts.ContainsKey(id)))
            _timeouts[id] = (job.Topic, limit, _timeouts.GetValueOrDefault(id).Count + 1);
        _culprits.Remove(id);
        if (job.Loss == WorkerLoss.Culprit && _culprits.Count < MaxTracked)
            _culprits[id] = job.Topic;
    }

    public void OnFinished(Job job)
    {
        if (job.Mark is null)
            return;
        _timeouts.Remove(job.MessageId);
        _culprits.Remove(job.MessageId);
    }

    private static Diagnosis? DescribeUnreadable(WorkQueue queue) => queue.UnreadableJobs.Where(one => one.Job.IsOrdered)
        .Select(one => new Diagnosis(
            $"the work {one.Job.MessageId} on '{one.Job.Topic}' holds back its successors, because {one.Outcome.Reason}",
            "upgrade its workers, or cancel it (pigeon queue cancel)"))
        .FirstOrDefault();

    private static string RemedyOfUnhandled(WorkQueue queue) => queue.To.IsForSubscribers
        ? "restore its handler, or delete that topic of the subscriber (pigeon queue unsubscribe)"
        : "check its spelling, and register a handler or cancel the messages";

    private Diagnosis? DescribeCulprit() => _culprits.FirstOrDefault() is ({ } id, var topic)
        ? new(
            $"the work {id} on '{topic}' keeps losing its worker, and may be what ends the process",
            "fix its handler, or cancel it (pigeon queue cancel)")
        : null;

    private Diagnosis? DescribeTimeouts() =>
        _timeouts.Values.FirstOrDefault(one => one.Count >= RetryPolicy.PersistentFailures) is ({ } topic, var limit, _)
        ? new($"work on '{topic}' keeps timing out: {FailureReasons.OfTimeLimit(limit)}", RetryPolicy.TimeLimitRemedy)
        : null;

    private Diagnosis? Describe(WorkQueue queue) =>
        DescribeOutdated(queue) ?? DescribeRefusal(queue) ?? DescribeUnhandled(queue) ?? DescribeUnreadable(queue);

    private Diagnosis? DescribeOutdated(WorkQueue queue) => queue is { HasReady: true, OutdatedWorker: { } member }
        ? new(
            $"{BlockedTopics.DescribeBlocked(queue.Waiting, queue.Topic)}: its worker runs version 0.7.0, which takes no work or events from "
            + "this version",
            $"upgrade member {context.View.LabelOf(member)}")
        : null;

    private Diagnosis? DescribeUnhandled(WorkQueue queue) => queue.HasReady && UnhandledFor(queue) >= BlockedTopics.StartupTime
        ? new($"{BlockedTopics.DescribeBlocked(queue.Waiting, queue.Topic)}: no online {queue.To} handles the topic", RemedyOfUnhandled(queue))
        : null;

    private TimeSpan? UnhandledFor(WorkQueue queue) => context.Clock.Now - queue.UnhandledSince;

    private Diagnosis? DescribeRefusal(WorkQueue queue)
    {
        if (queue.Candidates is not { } candidates || !candidates.TrueForAll(slots => queue.IsRefusedBy(slots.Worker)))
            return null;
        string blocked = BlockedTopics.DescribeBlocked(queue.Waiting, queue.Topic);
        if (queue.Refusal is (var worker, var reason) && candidates.Exists(slots => slots.Worker == worker))
            return new($"{blocked} at {context.View.LabelOf(worker.Id)}: {reason}");
        bool isRefusedHere = queue.SelectsSelf && receivers.ExplainRefusal(queue.Topic, isWork: true) is not null;
        return isRefusedHere ? Receivers.SubscriptionRefusal.WithPrefix($"{blocked}: ") : null;
    }
}
