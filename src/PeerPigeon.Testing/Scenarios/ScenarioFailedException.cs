namespace PeerPigeon.TestKit;

/// <summary>The failure of a <see cref="TestScenario"/>. Its message is the whole report.</summary>
public sealed class ScenarioFailedException : Exception
{
    internal ScenarioFailedException(string message, Exception? cause = null) : base(message, cause)
    {
    }

    /// <summary>The seed that failed; null if a condition of <see cref="ScenarioRun.Sometimes"/> held in none.</summary>
    public ulong? Seed { get; internal init; }

    /// <summary>The faults that remained after those without an effect on the failure had been removed.</summary>
    public IReadOnlyList<string> Faults { get; internal init; } = [];

    /// <summary>The HTML file with the timeline; null if none was written.</summary>
    public string? TimelinePath { get; internal init; }
}
