namespace PeerPigeon.Actors.Durable;

/// <summary>Gives scheduled jobs their places in their queues when they become due, in the order of their due times.</summary>
internal sealed class ScheduledJobs(QueueContext context, WorkLog log)
{
    // Each may be in a segment of its own, which stays in memory until its commit.
    private const int JobsPerCommit = 256;

    // Null while the consumer's jobs are being released.
    private readonly Dictionary<Consumer, Deadline?> _next = [];

    /// <summary>Call it when a consumer has a further scheduled job.</summary>
    public void Watch(Consumer consumer)
    {
        if (consumer.Scheduled.First is not { Rank: var dueAt })
            return;
        if (_next.TryGetValue(consumer, out Deadline? next) && (next is null || next.At <= dueAt))
            return;
        next?.Cancel();
        _next[consumer] = context.Deadlines.Add(dueAt, () => Release(consumer));
    }

    private void Release(Consumer consumer)
    {
        _next[consumer] = null;
        long now = context.Now;
        for (var count = 0; count < JobsPerCommit && consumer.Scheduled.First is { } first && first.Rank <= now; count++)
        {
            Job job = log.Consumers.JobAt(consumer, first);
            if (context.ExpiryOf(job.Expires) <= now)
                log.Expire(job);
            else
                log.MakeDue(job);
        }

        context.Journal.AfterCommit(() =>
        {
            _next.Remove(consumer);
            Watch(consumer);
        });
    }
}
