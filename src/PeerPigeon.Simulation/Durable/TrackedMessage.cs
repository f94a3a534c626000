using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>How the receiver handles a durable message.</summary>
internal enum Reaction
{
    Succeed,
    ThrowAtFirst,
    RetryLater,
    Reject,

    /// <summary>The receiver throws until the dead letter is retried.</summary>
    Poison,
}

/// <summary>A durable message, and all that the applications and the injected faults have done to it.</summary>
/// <param name="number">Its position in the order of the calls, and its value.</param>
/// <param name="sender">The member that enqueues it.</param>
/// <param name="addressee">Null for work.</param>
internal sealed class TrackedMessage(int number, QueueMember sender, QueueMember? addressee, string topic)
{
    public int Number => number;

    public QueueMember Sender => sender;

    public QueueMember? Addressee => addressee;

    public string Topic => topic;

    public Reaction Reaction { get; init; }

    public CallOptions Options { get; init; } = CallOptions.Default;

    public int Padding { get; init; }

    public TimeSpan Lifetime { get; init; } = DurableScenario.LongLifetime;

    /// <summary>When its lifetime ends, counted from the first call to enqueue it.</summary>
    public DateTimeOffset ExpiresAt { get; set; }

    public string? Id { get; set; }

    /// <summary>The logical time at which the first call began.</summary>
    public int Began { get; set; }

    /// <summary>The logical time at which it took its place in the queue; null if no call has confirmed that.</summary>
    public int? Accepted { get; set; }

    public bool IsRefused { get; set; }

    /// <summary>The number of copies that <see cref="IMeshStorage.WaitForCopiesAsync"/> has confirmed.</summary>
    public int Copies { get; set; }

    /// <summary>The members that lost their disk, or went back to a backup that may lack this message.</summary>
    public HashSet<QueueMember> LostBy { get; } = [];

    public bool MayBeCancelled { get; set; }

    public bool IsRetried { get; set; }

    /// <summary>Whether its sender went back to a backup from before the retry, which may contain the original.</summary>
    public bool IsOriginalRestored { get; set; }

    /// <summary>The state that its sender has last reported, unless that was <see cref="QueueState.Waiting"/>.</summary>
    public QueueState? Outcome { get; set; }

    public List<HandlerRun> Runs { get; } = [];

    public bool MayExpire => Lifetime < DurableScenario.LongLifetime;

    public bool IsAtSender => Accepted is not null && !LostBy.Contains(sender);

    public bool HasCopy => IsAtSender || Copies > LostBy.Count(member => member != sender);

    public override string ToString() =>
        $"#{number} ({sender} to {addressee?.ToString() ?? "any"}, {topic}, {Reaction}, {Outcome ?? QueueState.Waiting}, {Runs.Count} runs)";
}

/// <summary>One delivery of a <see cref="TrackedMessage"/> to an application.</summary>
/// <param name="Disk">How often the receiver had lost its disk before.</param>
/// <param name="Attempt">The attempt number that the receiver saw.</param>
internal sealed record HandlerRun(ServiceProcess Process, int Disk, int Attempt)
{
    /// <summary>Handled or rejected; null if the run failed or has not ended.</summary>
    public QueueState? Outcome { get; set; }

    public DateTimeOffset EndedAt { get; set; }

    /// <summary>Whether a fault may have kept the outcome off the receiver's disk, or removed it from there.</summary>
    public bool MayBeForgotten { get; set; }
}
