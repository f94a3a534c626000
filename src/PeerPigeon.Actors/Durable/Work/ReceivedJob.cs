using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.Actors.Durable;

/// <summary>A job at its worker. A lease that arrives during the run takes over its outcome, so the attempt is that of the latest.</summary>
internal sealed class ReceivedJob(ItemKey key, MessageContent content, long deadline, WorkReporter reporter)
    : DeliveryItem(key, content, senderKey: "", deadline)
{
    public WorkReporter Reporter => reporter;

    /// <summary>Null if no receiver has taken it.</summary>
    public ReceiverLine? Line { get; set; }

    /// <summary>Its place in that line; null once it has started.</summary>
    public LinkedListNode<ReceivedJob>? Waiting { get; set; }

    /// <summary>When it arrived, and then when it started, in <see cref="QueueContext.Steady"/> time.</summary>
    public long Since { get; set; }

    /// <summary>The end of its wait, and then its expiry, in the same time.</summary>
    public long DueAt { get; set; }

    /// <inheritdoc cref="Lease.IsPrefetched" />
    public bool IsPrefetched { get; init; }

    public bool IsCancelled { get; set; }

    /// <summary>Whether it has left the line as a retry.</summary>
    public bool IsRetry { get; set; }

    /// <summary>The status that its sender has not been told yet.</summary>
    public JobReport? Report { get; set; }
}

/// <summary>The jobs that wait for one receiver, or run in it.</summary>
internal sealed class ReceiverLine
{
    public ReceiverLine(Endpoint endpoint, Action<ReceiverLine> advance)
    {
        Endpoint = endpoint;
        Advance = () => advance(this);
    }

    public Endpoint Endpoint { get; }

    public Action Advance { get; }

    public LinkedList<ReceivedJob> Waiting { get; } = [];

    /// <summary>The number of jobs that wait or run.</summary>
    public int Jobs { get; set; }

    /// <summary>The number of running jobs that have had an attempt before.</summary>
    public int Retries { get; set; }

    public ReceiverPace Pace { get; } = new();

    public ReceiverTerms TermsAt(long now) =>
        new(Math.Max(ReceiverSlots.CapacityOf(Endpoint), Endpoint.BatchSize), Pace.PrefetchAt(now), Endpoint.Options.MaxAttempts ?? 0);

    /// <summary>Whether further jobs will end within a moment.</summary>
    public bool IsFlowingAt(long now) => Jobs > 0 && Pace.PrefetchAt(now) > 0;
}
