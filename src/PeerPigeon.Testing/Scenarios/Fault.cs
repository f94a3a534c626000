using System.Globalization;

namespace PeerPigeon.TestKit;

/// <summary>One entry of a run's fault schedule.</summary>
/// <param name="Subjects">The names of the processes or hubs that it hits.</param>
/// <param name="Inject">Begins the fault, and returns the handle that ends it.</param>
internal sealed record Fault(string[] Subjects, string Description, Func<IDisposable> Inject)
{
    /// <summary>The subject of a fault that hits every link.</summary>
    public const string AllLinks = "all links";

    /// <summary>Its position in the seed's whole schedule, from 1.</summary>
    public int Number { get; init; }

    public FaultKinds Kind { get; init; }

    /// <summary>The time since the end of the set-up. In the result of a run, it counts from the start of the world.</summary>
    public TimeSpan Start { get; init; }

    public TimeSpan Length { get; init; }

    public TimeSpan End => Start + Length;

    public bool Overlaps(Fault other)
    {
        bool isAtOnce = Start <= other.End && other.Start <= End;
        return Kind == other.Kind && isAtOnce && Subjects.Intersect(other.Subjects, StringComparer.Ordinal).Any();
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"#{Number} at {VirtualTimeLogger.FormatTime(Start)}: {Description} for {Length.TotalSeconds:0.0} s");
}
