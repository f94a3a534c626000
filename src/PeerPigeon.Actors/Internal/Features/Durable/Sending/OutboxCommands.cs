using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Internal.Features.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Cancels, retries and purges this peer's messages. The id of a fan-out stands for all of its parts.</summary>
internal sealed class OutboxCommands(QueueContext context, DurableOutbox outbox, OutboxReports reports)
{
    // A retry reads and rewrites each body, so a backlog is retried in several commits.
    private const int MessagesPerCommit = 256, BytesPerCommit = 4 << 20;

    // A large backlog takes a while to expire. With the grace period, the limit stays below the minute for which an admin waits.
    private static readonly TimeSpan ExpiryPoll = TimeSpan.FromSeconds(1), MaxExpiryTime = TimeSpan.FromSeconds(10);

    /// <exception cref="MeshException">The id is unknown.</exception>
    public QueueState Cancel(string messageId)
    {
        if (reports.FindFanOut(messageId) is { } fanOut)
        {
            Array.ForEach([.. fanOut.Parts], outbox.Cancel);
            return fanOut.State;
        }

        (OutgoingMessage? message, QueueState state) = reports.Find(messageId);
        if (message is not null)
            outbox.Cancel(message);
        return message?.State ?? state;
    }

    /// <exception cref="MeshException">The id is not that of a failed message.</exception>
    public Total Purge(PurgeMessages command)
    {
        OutgoingMessage[] purged = Select(command.MessageId, command.Query);
        Array.ForEach(purged, outbox.Table.Purge);
        return new(purged.Length);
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
            if (outbox.Window.GraceLeft is { } left && left > -MaxExpiryTime && SelectWaiting(command).Any(IsOverdue))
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

    private bool IsOverdue(OutgoingMessage message) => message.State == QueueState.Waiting && context.ExpiryOf(message.Expires) <= context.Now;

    // The messages that the command would select once they have expired.
    private IEnumerable<OutgoingMessage> SelectWaiting(RetryMessages command)
    {
        if (command.MessageId is { } id)
        {
            if (reports.FindFanOut(id) is { } fanOut)
                return fanOut.Parts;
            return reports.Find(id).Message is { } found ? [found] : [];
        }

        FailedQuery query = command.Query;
        if (query.State is not (null or QueueState.Expired))
            return [];
        IEnumerable<OutgoingMessage> spilled = outbox.Window.After(id: null, first => reports.Matches(first, query.To)).SelectMany(queue => queue);
        return outbox.Table.After(id: null).Concat(spilled).Where(message => Matches(message, query));
    }

    private bool Matches(OutgoingMessage message, FailedQuery query) =>
        reports.Matches(message, query.To) && (query.Topic is null || Topics.Matches(query.Topic, message.Topic));

    private void RetryFailed(RetryMessages command, Action<object> reply)
    {
        Queue<OutgoingMessage> left = new(Select(command.MessageId, command.Query));
        int moved = command.Query is { To.MemberName: { } name, State: null, Topic: null } ? outbox.Successions.Follow(name) : 0;
        (int retried, int skipped, MeshProtocol.Refused? first) = (moved, 0, null);
        RetrySome();

        void RetrySome()
        {
            for (int count = 0, bytes = 0; count < MessagesPerCommit && bytes < BytesPerCommit && left.TryDequeue(out OutgoingMessage? next); count++)
            {
                bytes += next.Parent?.Size ?? next.Size;
                if (next.IsFailed && outbox.Table.Find(next.MessageId) == next)
                    RetryOne(next);
            }

            context.Journal.AfterCommit(left.Count > 0 ? () => context.Clock.Next(RetrySome) : () => reply(Result()));
        }

        void RetryOne(OutgoingMessage message)
        {
            try
            {
                outbox.Retry(message, command.Lifetime);
                retried++;
            }
            catch (Exception error) when (error is MeshException or IOException)
            {
                skipped++;
                first ??= RefusalOf(error);
            }
        }

        object Result() => first is null ? new Total(retried)
            : retried + skipped == 1 ? first
            : new MeshProtocol.Refused(first.Code, $"{retried} messages were retried, and {skipped} could not be; the first: {first.Message}");
    }

    private OutgoingMessage[] Select(string? messageId, FailedQuery query)
    {
        if (messageId is null)
            return [.. outbox.Table.Failed.Where(message => (query.State ?? message.State) == message.State && Matches(message, query))];
        if (reports.FindFanOut(messageId) is { } fanOut)
            return fanOut.Parts.Where(part => part.IsFailed).ToArray() is { Length: > 0 } failed ? failed : throw NotFailed(fanOut.State);
        return reports.Find(messageId) switch
        {
            ({ IsFailed: true } message, _) => [message],
            (null, QueueState.Dead) => throw new MeshException(MeshErrors.NotFound, $"the dead letter {messageId} has been purged"),
            (_, var state) => throw NotFailed(state),
        };

        MeshException NotFailed(QueueState state) => new(
            MeshErrors.Conflict,
            state is QueueState.Rejected or QueueState.Expired or QueueState.Dead
                ? $"the content of message {messageId} has been purged or evicted; enqueue it again"
                : $"message {messageId} is not a dead letter, and neither rejected nor expired: its state is {state}");
    }
}
