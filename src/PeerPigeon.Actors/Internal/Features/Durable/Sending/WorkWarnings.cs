using PeerPigeon.Actors.Internal.Base.Queues;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Reports work that no worker can finish. Only the sender can tell, because each worker sees just some of the attempts.</summary>
internal sealed class WorkWarnings(QueueContext context, Receivers receivers, IReadOnlyCollection<WorkQueue> queues)
{
    // More would not change the warning.
    private const int MaxTracked = 1024;

    // By row, because a message that waits on the disk gets a new object.
    private readonly Dictionary<long, (OutgoingMessage Message, int Count)> _timeouts = [];
    private readonly Dictionary<long, OutgoingMessage> _culprits = [];

    /// <summary>Describes the first problem; null if there is none.</summary>
    public string? Warning =>
        DescribeCulprit() ?? DescribeTimeouts() ?? queues.Select(Describe).FirstOrDefault(warning => warning is not null);

    /// <summary>Whether a warning can appear merely because time passes.</summary>
    public bool MayAge => queues.Any(queue => UnhandledFor(queue) < BlockedTopics.StartupTime);

    /// <summary>Call it after the message has got the reason.</summary>
    public void OnFailed(OutgoingMessage message)
    {
        bool hasTimedOut = message.Terms.HasFlag(DeliveryTerms.TimeLimit) && RetryPolicy.IsTimeLimitReason(message.Outcome.Reason);
        if (hasTimedOut && (_timeouts.Count < MaxTracked || _timeouts.ContainsKey(message.Row)))
            _timeouts[message.Row] = (message, _timeouts.GetValueOrDefault(message.Row).Count + 1);

        _culprits.Remove(message.Row);
        if (WorkerLosses.IsCulprit(message) && _culprits.Count < MaxTracked)
            _culprits[message.Row] = message;
    }

    public void OnFinished(OutgoingMessage message)
    {
        _timeouts.Remove(message.Row);
        _culprits.Remove(message.Row);
    }

    private string? DescribeCulprit() => _culprits.Values.FirstOrDefault() is { } message
        ? $"the work {message.MessageId} on '{message.Topic}' keeps losing its worker, and may be what ends the process; fix its handler, or "
            + "cancel it (pigeon queue cancel)"
        : null;

    private string? DescribeTimeouts()
    {
        OutgoingMessage? message = _timeouts.Values.FirstOrDefault(entry => entry.Count >= RetryPolicy.PersistentFailures).Message;
        return message is { WorkTimeout: { } limit }
            ? $"work on '{message.Topic}' keeps timing out: {RetryPolicy.TimeLimitReason(limit)}; {RetryPolicy.TimeLimitRemedy}"
            : null;
    }

    private string? Describe(WorkQueue queue) => DescribeRefusal(queue) ?? DescribeUnhandled(queue) ?? DescribeUnreadable(queue);

    private static string? DescribeUnreadable(WorkQueue queue) => queue.Unreadable.Keys.FirstOrDefault(message => message.IsOrdered) is { } blocker
        ? $"the work {blocker.MessageId} on '{queue.Topic}' holds back its successors, because {queue.Unreadable[blocker].Outcome.Reason}; "
            + "upgrade its workers, or cancel it (pigeon queue cancel)"
        : null;

    private string? DescribeUnhandled(WorkQueue queue) => queue.HasReady && UnhandledFor(queue) >= BlockedTopics.StartupTime
        ? $"{BlockedTopics.DescribeBlocked(queue.Waiting, queue.Topic)}: no online {queue.To} handles the topic; "
            + RemedyOfUnhandled(queue)
        : null;

    private static string RemedyOfUnhandled(WorkQueue queue) => queue.To.IsForSubscribers
        ? "restore its handler, or delete that topic of the subscriber (pigeon queue unsubscribe)"
        : "check its spelling, and register a handler or cancel the messages";

    private TimeSpan? UnhandledFor(WorkQueue queue) => context.Clock.Now - queue.UnhandledSince;

    private string? DescribeRefusal(WorkQueue queue)
    {
        if (queue.Candidates is not { } candidates || !candidates.TrueForAll(slots => queue.IsRefusedBy(slots.Worker)))
            return null;

        string blocked = BlockedTopics.DescribeBlocked(queue.Waiting, queue.Topic);
        if (queue.Refusal is (var worker, var reason) && candidates.Exists(slots => slots.Worker == worker))
            return $"{blocked} at {context.View.LabelOf(worker.Id)}: {reason}";
        return queue.SelectsSelf && receivers.ExplainRefusal(queue.Topic, isWork: true) is { } own ? $"{blocked}: {own}" : null;
    }
}
