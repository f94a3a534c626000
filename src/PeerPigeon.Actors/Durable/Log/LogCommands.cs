using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The part of the <see cref="OutboxCommands"/> that selects and changes work and events.</summary>
internal sealed class LogCommands(QueueContext context, WorkLog log, LogReports reports)
{
    /// <inheritdoc cref="LogExpiry.GraceLeft" />
    public TimeSpan? GraceLeft => log.Expiry.GraceLeft;

    /// <returns>The state afterwards; null if the log has nothing with this id.</returns>
    public QueueState? Cancel(string messageId)
    {
        if (reports.Find(messageId) is not { } subject)
            return null;
        Array.ForEach(subject.Jobs, log.Cancel);
        return subject.State;
    }

    /// <summary>Whether a retry would select a waiting job once that has expired.</summary>
    /// <returns>Null if the answer depends on the messages to members.</returns>
    public bool? SelectsOverdue(RetryMessages command)
    {
        if (command.MessageId is { } id)
            return reports.Find(id)?.Jobs.Any(IsOverdue);
        FailedQuery query = command.Query;
        bool mayBeSelected = query.State is null or QueueState.Expired;
        return mayBeSelected && reports.Scan(query.To, [QueueState.Waiting]).Any(job => IsOverdue(job) && HasTopic(job, query)) ? true : null;
    }

    /// <returns>Null if the log has nothing with this id.</returns>
    /// <exception cref="MeshException">It has not failed.</exception>
    public IEnumerable<FailedMessage?>? SelectFailed(string messageId)
    {
        if (reports.Find(messageId) is not { } subject)
            return null;
        Job[] failed = Array.FindAll(subject.Jobs, job => job.IsFailed);
        return failed.Length > 0 ? Read(failed, state: null) : throw OutcomeErrors.NotFailed(messageId, subject.State);
    }

    /// <summary>The jobs of a query that have failed now. Each is read in its turn, and is null if it no longer fits then.</summary>
    public IEnumerable<FailedMessage?> SelectFailed(FailedQuery query)
    {
        if (log.Consumers.All.All(consumer => consumer.Counts.Failed == 0))
            return [];
        QueueState[] states = query.State is { } only ? [only] : [QueueState.Dead, QueueState.Rejected, QueueState.Expired];
        return Read(reports.Scan(query.To, states).Where(job => job.IsFailed && HasTopic(job, query)), query.State);
    }

    private static bool HasTopic(Job job, FailedQuery query) => query.Topic is null || Topics.Matches(query.Topic, job.Topic);

    private bool IsOverdue(Job job) => job.IsWaiting && context.ExpiryOf(job.Expires) <= context.Now;

    private IEnumerable<FailedMessage?> Read(IEnumerable<Job> jobs, QueueState? state)
    {
        (Consumer Consumer, JobPosition Position)[] selected = [.. jobs.Select(job => (log.Consumers.Of(job.Progress), job.Position))];
        return selected.Select(one => log.Consumers.FindJob(one.Consumer, one.Position) is { IsFailed: true } job && (state ?? job.State) == job.State
            ? new FailedMessage(job.Entry.Size, lifetime => log.Retry(job, lifetime), () => log.Purge(job))
            : null);
    }
}
