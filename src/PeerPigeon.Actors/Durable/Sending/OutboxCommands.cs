using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Cancels, retries and purges this peer's messages. The id of a fan-out or an event stands for all of its parts.</summary>
internal sealed class OutboxCommands(QueueContext context, DurableOutbox outbox, OutboxReports reports, LogCommands jobs)
{
    // A retry reads and rewrites each body, and each change stays in memory until its commit, so a backlog takes several commits.
    private const int MessagesPerCommit = 256, BytesPerCommit = 4 << 20;

    // A large backlog takes a while to expire. With the grace period, the limit stays below the minute for which an admin waits.
    private static readonly TimeSpan ExpiryPoll = TimeSpan.FromSeconds(1), MaxExpiryTime = TimeSpan.FromSeconds(10);

    private OutgoingReader Reader => outbox.Table.Reader;

    /// <exception cref="MeshException">The id is unknown.</exception>
    public QueueState Cancel(string messageId)
    {
        if (jobs.Cancel(messageId) is { } ofJob)
            return ofJob;
        if (reports.FindFanOut(messageId) is { } fanOut)
        {
            // One cancellation can move another part into the window, so each is looked up again.
            foreach (OutgoingMessage part in Reader.PartsOf(fanOut).Where(part => part.State == QueueState.Waiting))
                outbox.Cancel(outbox.FindListed(part.MessageId)!);
            return fanOut.State;
        }

        (OutgoingMessage? message, QueueState state) = reports.Find(messageId);
        if (message is not null)
            outbox.Cancel(message);
        return message?.State ?? state;
    }

    /// <exception cref="MeshException">The id is not that of a failed message.</exception>
    public void Purge(PurgeMessages command, Action<object> reply)
    {
        var purged = 0;
        ForEach(Select(command.MessageId, command.Query), PurgeOne, () => reply(new Total(purged)));

        void PurgeOne(FailedMessage message)
        {
            message.Purge();
            purged++;
        }
    }

    /// <summary>Retries messages in their original order. One that cannot be retried does not stop the others, but fails the call.</summary>
    /// <remarks>
    /// After a start, overdue messages still wait for late receipts. The call waits with them, so that it neither misses them nor repeats one
    /// that has been handled.
    /// </remarks>
    public void Retry(RetryMessages command, Action<object> reply)
    {
        try
        {
            if ((outbox.Window.GraceLeft ?? jobs.GraceLeft) is { } left && left > -MaxExpiryTime && SelectsOverdue(command))
                context.Clock.Once(reply, left > ExpiryPoll ? left : ExpiryPoll, () => Retry(command, reply));
            else
                RetryFailed(command, reply);
        }
        catch (Exception error) when (error is MeshException or IOException)
        {
            reply(RefusalOf(error));
        }
    }

    private static MeshProtocol.Refused RefusalOf(Exception error) => new((error as MeshException)?.Code ?? MeshErrors.Busy, error.Message);

    private bool SelectsOverdue(RetryMessages command) => jobs.SelectsOverdue(command) ?? SelectWaiting(command).Any(IsOverdue);

    private bool IsOverdue(OutgoingMessage message) => message.State == QueueState.Waiting && context.ExpiryOf(message.Expires) <= context.Now;

    // The messages that the command would select once they have expired.
    private IEnumerable<OutgoingMessage> SelectWaiting(RetryMessages command)
    {
        if (command.MessageId is { } id)
        {
            if (reports.FindFanOut(id) is { } fanOut)
                return Reader.PartsOf(fanOut);
            return reports.Find(id).Message is { } found ? [found] : [];
        }

        FailedQuery query = command.Query;
        if (query.State is not (null or QueueState.Expired))
            return [];
        IEnumerable<OutgoingMessage> spilled =
            outbox.Window.Lanes.After(id: null, first => reports.Matches(first, query.To)).SelectMany(queue => queue);
        IEnumerable<OutgoingMessage> indexed = Reader.After(id: null, summary => reports.Matches(summary, QueueState.Waiting, query.To));
        return outbox.Table.After(id: null).Concat(indexed).Concat(spilled).Where(message => Matches(message, query));
    }

    private bool Matches(OutgoingMessage message, FailedQuery query) =>
        reports.Matches(message, query.To) && (query.Topic is null || Topics.Matches(query.Topic, message.Topic));

    private void RetryFailed(RetryMessages command, Action<object> reply)
    {
        IEnumerator<FailedMessage?> selected = Select(command.MessageId, command.Query);
        int moved = command.Query is { To.MemberName: { } name, State: null, Topic: null } ? outbox.Successions.Follow(name) : 0;
        int retried = moved;
        int skipped = 0;
        MeshProtocol.Refused? first = null;
        ForEach(selected, RetryOne, () => reply(Result()));

        void RetryOne(FailedMessage message)
        {
            try
            {
                message.Retry(command.Lifetime);
                retried++;
            }
            catch (Exception error) when (error is MeshException or IOException)
            {
                skipped++;
                first ??= RefusalOf(error);
            }
        }

        object Result()
        {
            if (first is null)
                return new Total(retried);
            if (retried + skipped == 1)
                return first;
            return new MeshProtocol.Refused(first.Code, $"{retried} messages were retried, and {skipped} could not be; the first: {first.Message}");
        }
    }

    private void ForEach(IEnumerator<FailedMessage?> selected, Action<FailedMessage> change, Action then)
    {
        var hasMore = true;
        for (int count = 0, bytes = 0; count < MessagesPerCommit && bytes < BytesPerCommit && (hasMore = selected.MoveNext()); count++)
        {
            if (selected.Current is not { } message)
                continue;
            bytes += message.Bytes;
            change(message);
        }

        context.Journal.AfterCommit(hasMore ? () => context.Clock.Next(() => ForEach(selected, change, then)) : then);
    }

    /// <summary>The messages that have failed now. Each is read in its turn, and is null if it no longer fits then.</summary>
    private IEnumerator<FailedMessage?> Select(string? messageId, FailedQuery query)
    {
        if (messageId is not null)
            return (jobs.SelectFailed(messageId) ?? Read([.. FindFailed(messageId).Select(OutgoingIndex.PositionOf)], _ => true)).GetEnumerator();
        RowPosition[] positions = [.. Reader.SelectFailed(summary => reports.Matches(summary, query.State, query.To))];
        IEnumerable<FailedMessage?> named = Read(positions, message => (query.State ?? message.State) == message.State && Matches(message, query));
        return named.Concat(jobs.SelectFailed(query)).GetEnumerator();
    }

    private IEnumerable<FailedMessage?> Read(RowPosition[] positions, Func<OutgoingMessage, bool> includes) => positions
        .Select(Reader.FindFailed)
        .Select(message => message is not null && includes(message)
            ? new FailedMessage(message.BodySize, lifetime => outbox.Retry(message, lifetime), () => outbox.Table.Purge(message))
            : null);

    private OutgoingMessage[] FindFailed(string messageId)
    {
        if (reports.FindFanOut(messageId) is { } fanOut)
        {
            OutgoingMessage[] failed = Array.FindAll(Reader.PartsOf(fanOut), part => part.IsFailed);
            return failed.Length > 0 ? failed : throw OutcomeErrors.NotFailed(messageId, fanOut.State);
        }

        return reports.Find(messageId) switch
        {
            ({ IsFailed: true } message, _) => [message],
            (null, QueueState.Dead) => throw new MeshException(MeshErrors.NotFound, $"the dead letter {messageId} has been purged"),
            (_, var state) => throw OutcomeErrors.NotFailed(messageId, state),
        };
    }
}

/// <summary>A failed message or job that a command has selected.</summary>
/// <param name="Bytes">What a retry reads.</param>
/// <param name="Retry">Takes its new lifetime, or null for its former one.</param>
/// <param name="Purge">Deletes it.</param>
internal sealed record FailedMessage(int Bytes, Action<long?> Retry, Action Purge);
