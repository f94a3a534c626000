using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A piece of work, or the part of an event for one subscriber. It is a view of the head of its segment, and stores nothing.</summary>
/// <remarks>It is valid during one callback of the actor, or while the segment is pinned. To find it later, keep a <see cref="JobPosition"/>.</remarks>
internal readonly record struct Job(Progress Progress, int Index)
{
    private static readonly Outcome Untried = new(QueueState.Waiting), FirstAttempt = new(QueueState.Waiting, Attempts: 1);

    /// <summary>The only outcome that needs no <see cref="Durable.Mark"/>.</summary>
    public static Outcome HandledAtOnce { get; } = new(QueueState.Handled, Attempts: 1);

    public LogSegment Segment => Progress.Segment;

    public LogEntry Entry => Segment[Index];

    public Mark? Mark => Progress.FindMark(Index);

    public To To => Progress.To;

    public string Topic => Entry.Topic;

    /// <summary>The id under which it is listed. Handlers see that of its entry.</summary>
    public DurableId MessageId => Mark?.PartId ?? (Segment.IsEvent ? Entry.Id with { Origin = PartOriginOf(Entry.Id) } : Entry.Id);

    /// <summary>The id under which it travels.</summary>
    public DurableId Id => Mark?.RetryId ?? MessageId;

    /// <summary>The <see cref="DurableId.Origin"/> of its <see cref="Id"/>.</summary>
    public Dot Origin => (Mark?.RetryId ?? Mark?.PartId)?.Origin ?? (Segment.IsEvent ? PartOriginOf(Entry.Id) : Entry.Id.Origin);

    /// <summary>Its place among the waiting jobs of its consumer.</summary>
    public JobPosition Position => At(Mark is { Rank: > 0 and var rank } ? rank : Segment.Id.Sequence);

    /// <summary>Whether it is the part of an event that stands for the subscribers that are not selected yet. No worker gets it.</summary>
    public bool IsOpenPart => Progress.IsOpen;

    public bool Exists => Bits.Has(Progress.Members, Index);

    public bool IsListed => Bits.Has(Progress.Members & ~Progress.Unlisted, Index);

    public bool IsWaiting => Bits.Has(Progress.Waiting, Index);

    public bool IsScheduled => Bits.Has(Progress.Scheduled, Index);

    /// <summary>Whether it has failed, and is kept to be retried or purged.</summary>
    public bool IsFailed => Bits.Has(Progress.Failed, Index);

    public bool HasContent => Bits.Has(Progress.Waiting | Progress.Failed, Index);

    /// <summary>Whether the quota may take its room.</summary>
    public bool IsEvictable => IsFailed && Outcome.IsEvictable;

    /// <inheritdoc cref="Durable.Mark.Outcome" />
    public Outcome Outcome => this switch
    {
        { Mark: { } mark } => mark.Outcome,
        { IsWaiting: false } => HandledAtOnce,
        { Worker: null } => Untried,
        _ => FirstAttempt,
    };

    public QueueState State => IsWaiting ? QueueState.Waiting : Outcome.State;

    public int Attempts => Outcome.Attempts;

    /// <summary>0 for no limit.</summary>
    public int MaxAttempts => Mark is { MaxAttempts: > 0 and var limit } ? limit : Entry.MaxAttempts;

    /// <summary>The member that was last given it.</summary>
    public PeerId? Worker => Progress.FindWorker(Index);

    public WorkerLoss Loss => Mark?.Loss ?? WorkerLoss.None;

    /// <inheritdoc cref="Durable.Mark.NotBefore" />
    public RetryTime NotBefore => Mark?.NotBefore ?? default;

    public bool IsStrict => Entry.Terms.HasFlag(DeliveryTerms.Strict);

    /// <inheritdoc cref="Scheduling.HashOf" />
    public long OrderingKey => this switch
    {
        { Mark: { OrderingKey: not 0 } mark } => mark.OrderingKey,
        { Segment.IsEvent: true } => Scheduling.HashOfPart(To, Entry.OrderingKey),
        _ => Entry.OrderingKey,
    };

    /// <summary>Whether a later job waits for its outcome, so that it must not run at two workers at once.</summary>
    public bool IsOrdered => IsStrict || OrderingKey != 0;

    /// <summary>What quotas count for it. The content of an event counts once, for all of its parts.</summary>
    public int Size => Segment.IsEvent ? QueueQuota.Overhead : Entry.Size;

    public long EnqueuedAt => Mark is { EnqueuedAt: > 0 and var time } ? time : Entry.EnqueuedAt;

    public long FinishedAt => Mark is { FinishedAt: > 0 and var time } ? time : Entry.FinishedAt;

    /// <summary>When it expires. See also <see cref="QueueContext.ExpiryOf"/>.</summary>
    public long Expires => Mark is { } mark ? (mark.RetryId ?? mark.PartId ?? Entry.Id).Expires + mark.Extension : Entry.Id.Expires;

    public DateTimeOffset ExpiresAt => DurableId.TimeOf(Expires);

    /// <summary>The milliseconds for which it was allowed to wait.</summary>
    public long Lifetime => MessageTimes.LifetimeOf(Id, EnqueuedAt);

    /// <summary>Its position in a set with another order.</summary>
    public JobPosition At(long rank) => new(rank, Segment.Row, Index);

    /// <summary>Returns its mark, and first makes one if it has none. The caller saves the segment.</summary>
    public Mark Edit()
    {
        if (Mark is null)
            Progress.SetMark(Index, new Mark { Outcome = Outcome });
        return Mark!;
    }

    // Streams are random, so those that follow the event's are unused. A consumer's consecutive numbers keep the ledgers small.
    private Dot PartOriginOf(DurableId whole) => whole.Origin with { Replica = whole.Origin.Replica + 1 + (ulong)Progress.Ordinal };
}
