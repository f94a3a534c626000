using System.Collections.Immutable;

namespace PeerPigeon.TestKit;

/// <summary>Runs the seeds of a <see cref="TestScenario"/>, and turns the first failure into a report.</summary>
/// <param name="command">The command that runs the calling test or program.</param>
internal sealed class ScenarioRunner(TestScenario scenario, Action<ScenarioRun> setUp, string command)
{
    public void RunAll()
    {
        Dictionary<string, bool> occurrences = new(StringComparer.Ordinal);
        RunResult? failed = null;
        foreach (RunResult result in SeedRuns.Run(SeedRuns.Range(scenario.FirstSeed, scenario.Seeds), scenario.Parallelism, RunSeed))
        {
            failed = result.Failure is null ? null : result;
            if (failed is not null)
                break;
            foreach ((string name, bool hasHeld) in result.Occurrences)
                occurrences[name] = hasHeld || occurrences.GetValueOrDefault(name);
        }

        if (failed is not null)
            throw Report(failed, shrinks: true);
        string[] missing = [.. occurrences.Where(entry => !entry.Value).Select(entry => $"'{entry.Key}'")];
        if (missing.Length > 0)
        {
            throw new ScenarioFailedException(
                $"The scenario '{scenario.Name}' has not tested what it should: {string.Join(", ", missing)} never held in {scenario.Seeds} seeds. "
                + "Raise Seeds, Duration or FaultsPerSeed, or change the faults or the workload.");
        }
    }

    /// <summary>A replay runs once if its faults are given, so that a breakpoint is hit only in the run that matters.</summary>
    public void RunOne(Replay replay)
    {
        RunResult result = RunSeed(replay.Seed, replay.Faults);
        if (result.Failure is not null)
            throw Report(result, shrinks: replay.Faults is null);
    }

    private RunResult RunSeed(ulong seed) => RunSeed(seed, only: null);

    private RunResult RunSeed(ulong seed, ImmutableArray<int>? only)
    {
        RunResult first = SingleRun.Execute(scenario, setUp, seed, only, keepsAll: scenario.CheckDeterminism || only is not null);
        if (!scenario.CheckDeterminism || first.Failure is not null)
            return first;
        RunResult second = SingleRun.Execute(scenario, setUp, seed, only, keepsAll: true);
        return first.Journal.FindDifference(second.Journal) is { } difference ? first with { Failure = difference } : second;
    }

    private ScenarioFailedException Report(RunResult failed, bool shrinks)
    {
        bool isDifference = failed.Failure!.Summary == RunJournal.NotDeterministic;
        if (!shrinks || isDifference)
            return new FailureReport(scenario, failed, command).ToException();

        ImmutableArray<int> faults = [.. failed.Faults.Select(fault => fault.Number)];
        RunResult? again = Reproduce(failed, faults);
        if (again is null)
            return new FailureReport(scenario, failed, command) { IsRepeatable = false }.ToException();

        RunResult smallest = again;
        while (FindSmaller(smallest) is { } smaller)
            smallest = smaller;
        return new FailureReport(scenario, smallest, command).ToException();
    }

    // Delta debugging: it tries no faults, then ever smaller parts of the schedule and what remains without each. The result is minimal in that no
    // single fault can be removed.
    private RunResult? FindSmaller(RunResult failed)
    {
        int[] faults = [.. failed.Faults.Select(fault => fault.Number)];
        if (faults.Length == 0)
            return null;
        List<int[]> candidates = [[]];
        for (int size = faults.Length / 2; size >= 1; size /= 2)
        {
            candidates.AddRange(faults.Chunk(size));
            candidates.AddRange(faults.Chunk(size).Select(part => faults.Except(part).ToArray()));
        }

        IEnumerable<int[]> distinct = candidates.DistinctBy(candidate => string.Join(',', candidate), StringComparer.Ordinal);
        return SeedRuns.Run(distinct, scenario.Parallelism, candidate => Reproduce(failed, candidate)).FirstOrDefault(result => result is not null);
    }

    private RunResult? Reproduce(RunResult failed, IReadOnlyCollection<int> faults)
    {
        RunResult result = SingleRun.Execute(scenario, setUp, failed.Seed, faults, keepsAll: true);
        return result.Failure?.Summary == failed.Failure!.Summary ? result : null;
    }
}
