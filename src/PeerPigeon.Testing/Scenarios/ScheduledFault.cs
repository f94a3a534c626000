using System.Globalization;

namespace PeerPigeon.TestKit;

/// <summary>One entry of a fault schedule, in a scenario or in a lab.</summary>
/// <param name="Subjects">The names of the processes or hubs that it hits.</param>
internal abstract record ScheduledFault(string[] Subjects, string Description)
{
    /// <summary>Its position in the seed's whole schedule, from 1.</summary>
    public int Number { get; init; }

    public FaultKinds Kind { get; init; }

    /// <summary>The time since the end of the set-up. In the result of a run, it counts from the start of the world.</summary>
    public TimeSpan Start { get; init; }

    public TimeSpan Length { get; init; }

    public TimeSpan End => Start + Length;

    public bool Overlaps(ScheduledFault other)
    {
        bool isAtOnce = Start <= other.End && other.Start <= End;
        return ConflictsWith(other.Kind) && isAtOnce && Subjects.Intersect(other.Subjects, StringComparer.Ordinal).Any();
    }

    public sealed override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"#{Number} at {VirtualTimeLogger.FormatTime(Start)}: {Description} for {Length.TotalSeconds:0.0} s");

    /// <summary>Whether a fault of that kind, on the same subject and at the same time, would undo this one.</summary>
    protected virtual bool ConflictsWith(FaultKinds other) => Kind == other;
}
