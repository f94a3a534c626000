using PeerPigeon.Actors.Common;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Stores the messages of one call in one commit, or none of them. A single message is a batch of one.</summary>
internal sealed class Enqueuer
{
    private readonly QueueContext _context;
    private readonly DurableOutbox _outbox;
    private readonly EnqueuePlanner _planner;
    private readonly LogWriter _writer;
    private readonly Queue<Call> _uncommitted = [];
    private readonly Action<string> _refuseAll;
    private List<Call> _stored = [];

    public Enqueuer(QueueContext context, DurableOutbox outbox, LogWriter writer)
    {
        _context = context;
        _outbox = outbox;
        _writer = writer;
        _refuseAll = RefuseAll;
        _planner = new(context, outbox, writer);
        context.Journal.Committed += ReplyToStored;
    }

    /// <exception cref="MeshException">A message is not allowed, its addressee cannot be resolved, or there is no room.</exception>
    public void Enqueue(EnqueueBatch batch, Action<object> reply)
    {
        Call call = new(_planner.Plan(batch.Messages), reply);
        if (Array.TrueForAll(call.Messages, planned => planned.IsDuplicate))
        {
            ReviveParts(call);
            ReplyWithDuplicates(call);
            return;
        }

        MakeRoom(call.Messages);
        bool hasRevived = ReviveParts(call);
        Store(call);
        if (hasRevived)
            _writer.EndEventSegment();
    }

    private static EnqueuedMessage[] Describe(Call call) => Array.ConvertAll(call.Messages, planned => planned.Describe());

    /// <returns>Whether there were any.</returns>
    private bool ReviveParts(Call call)
    {
        var hasRevived = false;
        foreach (PlannedMessage planned in call.Messages)
        {
            if (planned is PlannedJob job)
                hasRevived |= _writer.ReviveParts(job);
        }

        return hasRevived;
    }

    // Evictions cannot be undone, so none happens before the whole batch is known to fit.
    private void MakeRoom(PlannedMessage[] messages)
    {
        _context.RequireDisk();
        _outbox.Table.Quota.Memory.Require(messages.Sum(planned => planned.Count), messages.Sum(planned => (long)planned.Growth));
        if (CheckInTurn(messages, static (quota, planned) => planned.Growth <= 0 || quota.HasFreeRoom(planned.To, planned.Growth)))
            return;

        // In single calls, the messages before a revival could have evicted its content. Here they cannot, so they must fit beside it.
        if (messages.Length > 1)
            CheckInTurn(messages, static (quota, planned) => planned.PinnedGrowth <= 0 || quota.HasFreeRoom(planned.To, planned.PinnedGrowth));
        HashSet<DurableId> revived = [.. messages.Where(planned => planned.IsRevival).Select(planned => planned.Id)];
        CheckInTurn(messages, (quota, planned) =>
        {
            if (planned.Growth > 0)
                quota.MakeRoom(planned.To, planned.Growth, revived);
            return true;
        });
    }

    /// <summary>Checks each message while the quota counts the messages before it.</summary>
    /// <returns>Whether all checks have returned true.</returns>
    private bool CheckInTurn(PlannedMessage[] messages, Func<OutgoingQuota, PlannedMessage, bool> check)
    {
        var hasPassed = true;
        var index = 0;
        try
        {
            while (true)
            {
                hasPassed &= check(_outbox.Table.Quota, messages[index]);
                if (index == messages.Length - 1)
                    return hasPassed;
                Reserve(messages[index], sign: 1);
                index++;
            }
        }
        catch (MeshException error)
        {
            throw error.At(index);
        }
        finally
        {
            foreach (PlannedMessage reserved in messages.AsSpan(0, index))
                Reserve(reserved, sign: -1);
        }
    }

    private void Reserve(PlannedMessage planned, int sign) =>
        _outbox.Table.Quota.Count(planned.To, sign * planned.Growth, sign * planned.PinnedGrowth);

    private void Store(Call call)
    {
        _context.Journal.BeginMessages();
        foreach (PlannedMessage planned in call.Messages)
        {
            if (planned is PlannedJob { IsDuplicate: false } job)
                _writer.Store(job, _refuseAll);
            else if (planned is PlannedNamedMessage { IsDuplicate: false } named)
                Store(named);
        }

        _uncommitted.Enqueue(call);
        _context.Journal.AfterCommit(() => OnCommitted(call));
    }

    private void Store(PlannedNamedMessage planned)
    {
        OutgoingMessage message = planned.Message;
        _context.Journal.Add(message, planned.Body, _refuseAll, joinsPrevious: true);
        if (planned.IsRevival)
        {
            planned.UndoRevival = _outbox.UndoOf(message);
            _outbox.Requeue(message, (planned.To, planned.PublicKey), planned.TravelId, planned.Content, planned.Body.Length, planned.DueAt);
            return;
        }

        _outbox.Table.Add(message);
        _outbox.SendWhenStored(message, isOld: false);
    }

    private void OnCommitted(Call call)
    {
        if (call.IsRefused)
            return;
        _uncommitted.Dequeue();
        foreach (PlannedMessage planned in call.Messages)
        {
            if (planned is PlannedJob { IsDuplicate: false } job)
                _writer.OnStored(job);
        }

        _stored.Add(call);
    }

    // A failed commit refuses every new message that is not on the disk, and the journal calls this for each of their rows.
    private void RefuseAll(string error)
    {
        while (_uncommitted.TryDequeue(out Call? call))
        {
            call.IsRefused = true;
            foreach (PlannedMessage planned in call.Messages.Where(planned => !planned.IsDuplicate))
                Undo(planned);
            call.Reply(DurableOutbox.NotStored(error));
        }
    }

    private void Undo(PlannedMessage planned)
    {
        if (planned is PlannedJob job)
            _writer.OnRefused(job);
        else if (planned.UndoRevival is { } undo)
            undo();
        else
            _outbox.Table.Delete(((PlannedNamedMessage)planned).Message);
    }

    // The callers continue after the first packets have been queued, so that a shutdown that follows flushes those.
    private void ReplyToStored()
    {
        if (_stored.Count == 0)
            return;
        List<Call> calls = _stored;
        _stored = [];
        _context.Clock.Next(() => calls.ForEach(call => call.Reply(Describe(call))));
    }

    // The earlier messages may not be on the disk yet. A batch with new messages needs no such check, because it is refused with them.
    private void ReplyWithDuplicates(Call call)
    {
        long failures = _context.Journal.Failures;
        _context.Journal.AfterCommit(() =>
        {
            bool areStored = _context.Journal.Failures == failures || Array.TrueForAll(call.Messages, IsStillEnqueued);
            call.Reply(areStored ? Describe(call) : DurableOutbox.EarlierNotStored);
        });
    }

    private bool IsStillEnqueued(PlannedMessage duplicate) =>
        duplicate is PlannedJob job ? _writer.IsStillEnqueued(job) : IsStillEnqueued(((PlannedNamedMessage)duplicate).Message);

    private bool IsStillEnqueued(OutgoingMessage earlier) =>
        earlier.Block is not null || (_outbox.FindListed(earlier.MessageId) is { CanBeRevived: false } found && found.Row == earlier.Row);

    private sealed record Call(PlannedMessage[] Messages, Action<object> Reply)
    {
        public bool IsRefused { get; set; }
    }
}
