namespace PeerPigeon.Actors.Durable;

/// <summary>A piece of work with its one job, or an event with its parts. It is valid for as long as a <see cref="Job"/> is.</summary>
internal readonly record struct LogMessage(LogSegment Segment, int Index)
{
    public LogEntry Entry => Segment[Index];

    public bool Exists => Bits.Has(Segment.Present, Index);

    public bool HasContent => Bits.Has(Segment.Needed, Index);

    /// <inheritdoc cref="LogSegment.StateOf" />
    public QueueState State => Segment.StateOf(Index);

    /// <inheritdoc cref="LogSegment.JobsOf" />
    public IEnumerable<Job> Jobs => Segment.JobsOf(Index);

    public IEnumerable<Job> Listed => Jobs.Where(job => job.IsListed);

    /// <summary>The job of a piece of work.</summary>
    public Job Work => new(Segment.Consumers[0], Index);

    public static LogMessage Of(Job job) => new(job.Segment, job.Index);
}
