using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The capacity of one handler or subscription of a worker. It is one message until the worker has reported its concurrency.</summary>
internal sealed class WorkerSlots(Worker worker)
{
    private readonly Queue<WorkQueue> _waiting = [];
    private readonly HashSet<WorkQueue> _isWaiting = [];
    private readonly List<WorkQueue> _deferred = [];

    public Worker Worker => worker;

    /// <summary>The subscriber or the subscription group of the receiver, if it has one.</summary>
    public string? Group { get; set; }

    public int Window { get; private set; } = 1;

    /// <inheritdoc cref="ReceiverTerms.Prefetch" />
    public int Prefetch { get; private set; }

    /// <inheritdoc cref="ReceiverTerms.MaxAttempts" />
    public int MaxAttempts { get; private set; }

    public int Load { get; set; }

    /// <summary>The part of the load that has had an attempt before.</summary>
    public int Retries { get; set; }

    /// <summary>With too few slots to divide, retries get their share of the time instead.</summary>
    public MonotonicTime RetriesYieldUntil { get; private set; }

    /// <summary>Whether a further job would have to wait at the worker.</summary>
    public bool IsFull => Load >= Window;

    public bool HasRoom => Load < Window + Prefetch && !worker.IsLineFull;

    /// <summary>Whether a job waits for a slot of its own, which it would never get while others are prefetched.</summary>
    public bool IsPrefetchPaused { get; private set; }

    public void Apply(ReceiverTerms receiver)
    {
        if (receiver.Concurrency == 0)
            return;
        Window = Math.Min(receiver.Concurrency, ReceiverTerms.MaxConcurrency);
        Prefetch = Math.Min(receiver.Prefetch, ReceiverTerms.MaxPrefetch);
        MaxAttempts = receiver.MaxAttempts;
    }

    /// <summary>With equal loads, the worker that has waited longer for an assignment comes first.</summary>
    public bool IsLessLoadedThan(WorkerSlots? other) =>
        other is null || (Load, worker.AssignedAt).CompareTo((other.Load, other.Worker.AssignedAt)) < 0;

    /// <summary>Whether retries have less than their share, so that they go before first attempts.</summary>
    public bool OwesRetries(MonotonicTime now) => Retries < RetryPolicy.RetryShareOf(Window) || (Retries == 0 && now >= RetriesYieldUntil);

    public void OnRetryEnded(MonotonicTime sentAt, MonotonicTime now) =>
        RetriesYieldUntil = now + ((now - sentAt) * (RetryPolicy.RetryShareDivisor - 1));

    /// <summary>Whether a queue may start a retry beyond their share. Some slots stay free, or new work would wait for a slow retry to end.</summary>
    public bool HasSpareForRetries(WorkQueue queue)
    {
        int reserve = Math.Min(Math.Max(RetryPolicy.RetryShareOf(Window), 1), Window - 1);
        return Retries < Window - reserve && !_waiting.Any(other => other != queue && other.HasFirstAttempts);
    }

    /// <summary>Wakes a queue when the next assignment ends. Waking it for the free slot would only make it decline that again.</summary>
    public void Defer(WorkQueue queue)
    {
        if (!_deferred.Contains(queue))
            _deferred.Add(queue);
    }

    /// <summary>Prefetches nothing until a slot is free, and then wakes a queue.</summary>
    public void AwaitFreeSlot(WorkQueue queue)
    {
        IsPrefetchPaused = true;
        Defer(queue);
    }

    /// <summary>Call it when an assignment has ended.</summary>
    public WorkQueue[] TakeDeferred()
    {
        IsPrefetchPaused &= IsFull;
        if (_deferred.Count == 0)
            return [];
        WorkQueue[] deferred = [.. _deferred];
        _deferred.Clear();
        return deferred;
    }

    public void Await(WorkQueue queue)
    {
        if (HasRoom || !_isWaiting.Add(queue))
            return;
        _waiting.Enqueue(queue);
        worker.WaitingQueues++;
    }

    /// <summary>Takes one waiting queue for each free slot, so that topics take turns.</summary>
    public IEnumerable<WorkQueue> TakeWaiting()
    {
        for (int free = HasRoom ? Window + Prefetch - Load : 0; free > 0 && _waiting.TryDequeue(out WorkQueue? queue);)
        {
            _isWaiting.Remove(queue);
            worker.WaitingQueues--;
            free -= queue.HasReady ? 1 : 0;
            yield return queue;
        }
    }
}
