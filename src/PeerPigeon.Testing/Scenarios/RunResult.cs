using System.Collections.Immutable;

namespace PeerPigeon.TestKit;

/// <summary>Why a run has failed.</summary>
/// <param name="Summary">Says what broke, without values. Two runs have failed in the same way if their summaries are equal.</param>
/// <param name="Details">The state or the message at the time; may be empty.</param>
internal sealed record Failure(string Summary, string Details, TimeSpan At, Exception? Cause = null);

/// <summary>What remains of a run after its world is gone.</summary>
/// <param name="Failure">Null if it passed.</param>
/// <param name="Faults">The faults that it has injected.</param>
/// <param name="Occurrences">For each condition of <see cref="ScenarioRun.Sometimes"/>, whether it has held.</param>
internal sealed record RunResult(
    ulong Seed, Failure? Failure, ImmutableArray<Fault> Faults, ImmutableArray<(string Name, bool HasHeld)> Occurrences, RunJournal Journal)
{
    /// <summary>The number of faults in the seed's whole schedule.</summary>
    public int Scheduled { get; init; }
}
