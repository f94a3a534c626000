using PeerPigeon.Actors.Internal.Base.Queues;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Keeps the unfinished work in memory by queue and in order, and schedules the queues that may be able to continue.</summary>
/// <param name="context">The shared components.</param>
/// <param name="outbox">Has the work that is only on the disk.</param>
/// <param name="dispatch">Assigns the ready work of a queue.</param>
internal sealed class WorkBacklog(QueueContext context, DurableOutbox outbox, Action<WorkQueue> dispatch)
{
    private static readonly TimeSpan ReadRetry = TimeSpan.FromSeconds(10);

    private readonly Dictionary<To, MessageOrder<OutgoingMessage>> _orders = [];
    private readonly Dictionary<(To To, string Topic), WorkQueue> _queues = [];
    private readonly Dictionary<To, int> _uncommitted = [];      // outcomes that later work must wait for
    private readonly HashSet<OutgoingMessage> _delayed = [];
    private readonly Queue<WorkQueue> _due = [];

    public IReadOnlyCollection<WorkQueue> Queues => _queues.Values;

    /// <summary>The newest waiting message of each selection.</summary>
    public IEnumerable<(To Queue, DurableId Last)> Newest => _orders.Keys
        .Union(Lanes.Spilled.Where(lane => lane.Key is { To.MemberId: null, Kind: not LaneKind.Scheduled }).Select(lane => lane.Key.To))
        .Select(selection => (selection, Lanes.Latest(selection, _orders.GetValueOrDefault(selection)?.Last?.Id)!));

    /// <summary>The number of scheduled messages, also those to an addressee.</summary>
    public int Scheduled => outbox.Table.Addressees.Values.Sum(queue => queue.Scheduled);

    /// <inheritdoc cref="OutgoingTable.OpenEvents" />
    public long OpenEvents => outbox.Table.OpenEvents;

    private OutboxLanes Lanes => outbox.Window.Lanes;

    public bool WaitsUpTo(To queue, DurableId last) => Lanes.HasSpilledUpTo(queue, last)
        || (_orders.GetValueOrDefault(queue)?.First is { } first && DurableId.BySequence.Compare(first.Id, last) <= 0);

    public WorkQueue? QueueOf(OutgoingMessage message) => _queues.GetValueOrDefault((message.To, message.Topic));

    public bool IsPaused(WorkQueue queue) => _uncommitted.ContainsKey(queue.To);

    /// <returns>False if the message is known.</returns>
    public bool Add(OutgoingMessage message)
    {
        if (!_orders.TryGetValue(message.To, out MessageOrder<OutgoingMessage>? order))
        {
            order = new(OutgoingMessage.InOrder);
            _orders[message.To] = order;
        }

        if (!order.Add(message, message.Terms.HasFlag(DeliveryTerms.Strict)))
            return false;

        if (!_queues.TryGetValue((message.To, message.Topic), out WorkQueue? queue))
        {
            queue = new(message.To, message.Topic, order);
            _queues[(message.To, message.Topic)] = queue;
        }

        queue.Waiting++;
        return true;
    }

    /// <summary>Forgets a message that has finished, or that leaves the memory.</summary>
    public void Remove(OutgoingMessage message)
    {
        WorkQueue? queue = QueueOf(message);
        bool hasStrict = queue?.Order.HasStrict == true;
        if (queue?.Order.Remove(message) != true)
        {
            // It was spilled, and may have held others back.
            if (message.Terms.HasFlag(DeliveryTerms.Strict))
                PauseUntilCommitted(message.To);
            else
                WakeSelection(message.To);
            return;
        }

        if (_delayed.Remove(message))
            context.Clock.Cancel(message);
        queue.RemoveReady(message);
        queue.Unreadable.Remove(message);
        queue.Waiting--;
        if (queue.Waiting == 0)
        {
            _queues.Remove((queue.To, queue.Topic));
            context.Clock.Cancel(queue);
        }

        if (queue.Order.First is null)
            _orders.Remove(queue.To);

        // After a crash, a strict message whose outcome was not stored would run again behind its successor.
        if (hasStrict)
            PauseUntilCommitted(queue.To);
        else
            Wake(queue);
    }

    /// <summary>Lets a message be assigned. It must not be assigned at present.</summary>
    public void MakeReady(OutgoingMessage message, TimeSpan delay = default)
    {
        if (message.State != QueueState.Waiting || QueueOf(message) is not { } queue)
            return;

        if (delay > TimeSpan.Zero)
        {
            _delayed.Add(message);
            context.Clock.Once(message, delay < DurableId.MaxLifetime ? delay : DurableId.MaxLifetime, () => MakeReady(message));
            return;
        }

        if (_delayed.Remove(message))
            context.Clock.Cancel(message);
        queue.AddReady(message);
        Wake(queue);
    }

    /// <summary>Lets a message whose attempt has failed be assigned again after its delay.</summary>
    public void Retry(OutgoingMessage message, TimeSpan delay)
    {
        if (outbox.Window.TryKeep(message))
        {
            MakeReady(message, delay);
            return;
        }

        Remove(message);
        outbox.Window.Park(message);
    }

    public void Wake(IEnumerable<WorkQueue> queues)
    {
        foreach (WorkQueue queue in queues)
            Wake(queue);
    }

    public void Wake(WorkQueue queue)
    {
        if (queue.IsDue)
            return;

        queue.IsDue = true;
        _due.Enqueue(queue);
        if (_due.Count == 1)
            context.Clock.Next(DispatchDue);
    }

    public void WakeAfter(WorkQueue queue, TimeSpan delay) => context.Clock.Once(queue, delay, () => Wake(queue));

    private void WakeSelection(To selection) => Wake(_queues.Values.Where(queue => queue.To == selection));

    private void PauseUntilCommitted(To selection)
    {
        _uncommitted[selection] = _uncommitted.GetValueOrDefault(selection) + 1;
        context.Journal.AfterCommit(() =>
        {
            _uncommitted[selection]--;
            if (_uncommitted[selection] == 0)
                _uncommitted.Remove(selection);
            WakeSelection(selection);
        });
    }

    private void DispatchDue()
    {
        while (_due.TryDequeue(out WorkQueue? queue))
        {
            queue.IsDue = false;
            try
            {
                dispatch(queue);
            }
            catch (IOException)
            {
                WakeAfter(queue, ReadRetry);
            }
        }
    }
}
