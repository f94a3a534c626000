using PeerPigeon.Actors.Internal.Base.Queues;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Reports work that no worker can finish. Only the sender can tell, because each worker sees just some of the attempts.</summary>
internal sealed class WorkWarnings(QueueContext context, Receivers receivers, IReadOnlyCollection<WorkQueue> queues)
{
    private readonly Dictionary<OutgoingMessage, int> _timeouts = [];

    /// <summary>Describes the first problem; null if there is none.</summary>
    public string? Warning => DescribeTimeouts() ?? queues.Select(Describe).FirstOrDefault(warning => warning is not null);

    /// <summary>Whether a warning can appear merely because time passes.</summary>
    public bool MayAge => queues.Any(queue => UnhandledFor(queue) < BlockedTopics.StartupTime);

    public void OnFailed(OutgoingMessage message, string reason)
    {
        if (message.Terms.HasFlag(DeliveryTerms.TimeLimit) && RetryPolicy.IsTimeLimitReason(reason))
            _timeouts[message] = _timeouts.GetValueOrDefault(message) + 1;
    }

    public void OnFinished(OutgoingMessage message) => _timeouts.Remove(message);

    private string? DescribeTimeouts()
    {
        OutgoingMessage? message = _timeouts.FirstOrDefault(entry => entry.Value >= RetryPolicy.PersistentFailures).Key;
        return message is null
            ? null
            : $"work on '{message.Topic}' keeps timing out: {RetryPolicy.TimeLimitReason(message.WorkTimeout)}; {RetryPolicy.TimeLimitRemedy}";
    }

    private string? Describe(WorkQueue queue) => DescribeRefusal(queue) ?? DescribeUnhandled(queue);

    private string? DescribeUnhandled(WorkQueue queue) => queue.HasReady && UnhandledFor(queue) >= BlockedTopics.StartupTime
        ? $"{queue.Waiting} durable messages on '{queue.Topic}' are blocked: no online {queue.To} handles the topic; "
            + "check its spelling, and register a handler or cancel the messages"
        : null;

    private TimeSpan? UnhandledFor(WorkQueue queue) => context.Clock.Now - queue.UnhandledSince;

    private string? DescribeRefusal(WorkQueue queue)
    {
        if (queue.Candidates is not { } candidates || !candidates.TrueForAll(slots => queue.IsRefusedBy(slots.Worker)))
            return null;

        string blocked = $"{queue.Waiting} durable messages on '{queue.Topic}' are blocked";
        if (queue.Refusal is (var worker, var reason) && candidates.Exists(slots => slots.Worker == worker))
            return $"{blocked} at {context.View.LabelOf(worker.Id)}: {reason}";
        return queue.SelectsSelf && receivers.ExplainRefusal(queue.Topic, isWork: true) is { } own ? $"{blocked}: {own}" : null;
    }
}
