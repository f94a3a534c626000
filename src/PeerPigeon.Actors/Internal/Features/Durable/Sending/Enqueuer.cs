using static PeerPigeon.Actors.Internal.Features.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Stores the messages of one call in one commit, or none of them. A single message is a batch of one.</summary>
internal sealed class Enqueuer
{
    private readonly QueueContext _context;
    private readonly DurableOutbox _outbox;
    private readonly EnqueuePlanner _planner;
    private readonly EventPlanner _events;
    private List<Call> _stored = [];

    public Enqueuer(QueueContext context, DurableOutbox outbox, EventPlanner events)
    {
        _context = context;
        _outbox = outbox;
        _events = events;
        _planner = new(context, outbox, events);
        context.Journal.Committed += ReplyToStored;
    }

    /// <exception cref="MeshException">A message is not allowed, its addressee cannot be resolved, or there is no room.</exception>
    public void Enqueue(EnqueueBatch batch, Action<object> reply)
    {
        Call call = new(_planner.Plan(batch.Messages), reply);
        if (Array.TrueForAll(call.Messages, planned => planned.IsDuplicate))
        {
            _events.Revive(call.Messages);
            ReplyWithDuplicates(call);
            return;
        }

        MakeRoom(call.Messages);
        _events.Revive(call.Messages);
        Store(call);
    }

    private static EnqueuedMessage[] Describe(Call call) => Array.ConvertAll(call.Messages, planned => planned.Describe());

    // Evictions cannot be undone, so none happens before the whole batch is known to fit.
    private void MakeRoom(PlannedMessage[] messages)
    {
        _outbox.RequireRoom(messages[0].To, size: 0);      // only checks the disk
        _outbox.Table.Memory.Require(messages.Sum(planned => planned.Count));
        if (CheckInTurn(messages, static (table, planned) => planned.Growth <= 0 || table.HasFreeRoom(planned.To, planned.Growth)))
            return;

        // In single calls, the messages before a revival could have evicted its content. Here they cannot, so they must fit beside it.
        if (messages.Length > 1)
            CheckInTurn(messages, static (table, planned) => planned.PinnedGrowth <= 0 || table.HasFreeRoom(planned.To, planned.PinnedGrowth));
        HashSet<long> revivedRows = [.. messages.Where(planned => planned.IsRevival).Select(planned => planned.Message.Row)];
        CheckInTurn(messages, (table, planned) =>
        {
            if (planned.Growth > 0)
                table.MakeRoom(planned.To, planned.Growth, revivedRows);
            return true;
        });
    }

    /// <summary>Checks each message while the quota counts the messages before it.</summary>
    /// <returns>Whether all checks have returned true.</returns>
    private bool CheckInTurn(PlannedMessage[] messages, Func<OutgoingTable, PlannedMessage, bool> check)
    {
        var hasPassed = true;
        var index = 0;
        try
        {
            while (true)
            {
                hasPassed &= check(_outbox.Table, messages[index]);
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

    private void Reserve(PlannedMessage planned, int sign) => _outbox.Table.Reserve(planned.To, sign * planned.Growth, sign * planned.PinnedGrowth);

    private void Store(Call call)
    {
        Action<string> onRefused = error => Refuse(call, error);
        var joinsPrevious = false;
        foreach (PlannedMessage planned in call.Messages)
        {
            if (planned.IsDuplicate)
                continue;
            _context.Journal.Add(planned.Event ?? (IJournaled)planned.Message, planned.Body, onRefused, joinsPrevious);
            joinsPrevious = true;
            if (planned.Event is { } whole)
            {
                _outbox.AddParts(planned.Parts);
                _outbox.Table.FanOuts.Add(whole);
            }
            else if (planned.IsRevival)
            {
                Revive(planned);
            }
            else
            {
                _outbox.Table.Add(planned.Message);
                _outbox.SendWhenStored(planned.Message, isOld: false);
            }
        }

        _context.Journal.AfterCommit(() =>
        {
            if (!call.IsRefused)
                _stored.Add(call);
        });
    }

    private void Revive(PlannedMessage planned)
    {
        planned.UndoRevival = _outbox.UndoOf(planned.Message);
        planned.Message.WorkTimeout = planned.Request.Options.TimeLimit;
        planned.Message.OrderingKey = planned.OrderingKey;
        _outbox.Requeue(planned.Message, (planned.To, planned.PublicKey), planned.Id, planned.Content, planned.Body.Length, planned.DueAt);
    }

    // The journal calls it for each row.
    private void Refuse(Call call, string error)
    {
        if (call.IsRefused)
            return;
        call.IsRefused = true;
        foreach (PlannedMessage planned in call.Messages.Where(planned => !planned.IsDuplicate))
        {
            if (planned.UndoRevival is { } undo)
                undo();
            else if (planned.Event is { } whole)
                _outbox.Table.Refuse(whole);
            else
                _outbox.Table.Delete(planned.Message);
        }

        call.Reply(DurableOutbox.NotStored(error));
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

    private bool IsStillEnqueued(PlannedMessage duplicate) => duplicate.Event is { } whole ? !whole.IsRefused : IsStillEnqueued(duplicate.Message);

    private bool IsStillEnqueued(OutgoingMessage earlier) =>
        earlier.Block is not null || (_outbox.FindListed(earlier.MessageId) is { CanBeRevived: false } found && found.Row == earlier.Row);

    private sealed record Call(PlannedMessage[] Messages, Action<object> Reply)
    {
        public bool IsRefused { get; set; }
    }
}
