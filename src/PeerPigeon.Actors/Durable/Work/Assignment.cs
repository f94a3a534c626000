using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A job that a worker has been given. It pins the job's segment.</summary>
internal sealed class Assignment(Job job, WorkQueue queue, WorkerSlots slots, MonotonicTime sentAt)
{
    public Job Job => job;

    public WorkQueue Queue => queue;

    public WorkerSlots Slots => slots;

    public Worker Worker => slots.Worker;

    public MonotonicTime SentAt => sentAt;

    public int Attempt { get; } = job.Attempts + 1;

    public bool IsRetry { get; } = WorkerLosses.IsRetry(job);

    public bool IsSuspect { get; } = WorkerLosses.IsSuspect(job);

    /// <inheritdoc cref="Lease.IsPrefetched" />
    public bool IsPrefetched { get; } = slots.IsFull;

    public int Size { get; } = job.Entry.Size;

    /// <summary>The attempt limit, which includes the receiver's once that is known.</summary>
    public int MaxAttempts { get; set; } = job.MaxAttempts;

    public bool HasArrived { get; set; }

    public bool HasStarted { get; set; }

    /// <summary>The end of its wait at the worker, and then of its run, in <see cref="QueueContext.Steady"/> time.</summary>
    public long DueAt { get; set; } = long.MaxValue;

    /// <summary>Its place among the assignments of its worker.</summary>
    public LinkedListNode<Assignment>? Node { get; set; }
}
