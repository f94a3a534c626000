using System.Collections.Immutable;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>Takes one world through a scenario: the set-up, the faults, and the recovery. It checks the conditions after every step.</summary>
internal sealed class SingleRun : IDisposable
{
    // Messages that the faults have delayed may still break a final condition that holds by chance when they heal.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(30);

    // Also the time that code has to await a failed task, before that counts as unobserved.
    private static readonly TimeSpan BackgroundCheck = TimeSpan.FromSeconds(1);

    // A final condition that queries a database would take most of a run's time if it ran after every step.
    private static readonly TimeSpan QueryInterval = TimeSpan.FromSeconds(1);

    private readonly TestScenario _scenario;
    private readonly TestWorld _world;
    private readonly DeterministicRuntime _runtime;
    private readonly ScenarioRun _run;
    private readonly RunJournal _journal;
    private readonly TimedFaults _active;
    private readonly List<Fault> _injected = [];
    private Failure? _failure;
    private TimeSpan _nextFinalCheck;

    private SingleRun(TestScenario scenario, ulong seed, bool keepsAll)
    {
        _scenario = scenario;
        _world = new TestWorld(seed, $"akka.loglevel = INFO\nakka.stdout-loglevel = OFF\n{scenario.Settings}");
        _runtime = _world.Runtime;
        _journal = new RunJournal(_world, keepsAll);
        _world.Journal = _journal;
        _run = new ScenarioRun(_world);
        _active = new TimedFaults(Later);
        (_world.System.Settings.StdoutLogger as VirtualTimeLogger)?.IsMuted = true;
        LogSubscriber.Subscribe(_world.System, "scenario-log", _journal.AddLog);
    }

    /// <param name="only">The numbers of the faults to inject; null for all.</param>
    /// <param name="keepsAll">Whether the journal keeps the whole run, for a comparison.</param>
    /// <exception cref="InvalidOperationException">The scenario is invalid, whatever the seed.</exception>
    public static RunResult Execute(TestScenario scenario, Action<ScenarioRun> setUp, ulong seed, IReadOnlyCollection<int>? only, bool keepsAll)
    {
        SingleRun run = new(scenario, seed, keepsAll);
        int scheduled = 0;
        using (run)
        {
            run.Try("the set-up", () => setUp(run._run));
            if (run._failure is null)
                scheduled = run.Simulate(only);
        }

        ImmutableArray<(string, bool)> occurrences = [.. run._run.Occurrences.Select(condition => (condition.Name, condition.HasHeld))];
        return new RunResult(seed, run._failure, [.. run._injected], occurrences, run._journal) { Scheduled = scheduled };
    }

    private int Simulate(IReadOnlyCollection<int>? only)
    {
        if (_run.Invariants.Count + _run.FinalConditions.Count == 0)
            throw new InvalidOperationException($"the scenario '{_scenario.Name}' checks nothing; call Always or Eventually in its set-up");
        ImmutableArray<Fault> schedule = new FaultSchedule(_scenario, _run).Draw();
        if (only?.FirstOrDefault(number => number > schedule.Length) is > 0 and int unknown)
            throw new InvalidOperationException(Replay.UnknownFault(unknown, _world.Seed, schedule.Length));
        foreach (Fault fault in schedule.Where(fault => only?.Contains(fault.Number) ?? true))
            Later(fault.Start, () => Inject(fault));

        Try("the run", () =>
        {
            RunUntil(static () => false, _scenario.Duration);
            if (_failure is null)
                Recover();
        });
        return schedule.Length;
    }

    private void Inject(Fault fault)
    {
        _injected.Add(fault with { Start = _runtime.Elapsed });
        _journal.Add(JournalKind.Fault, "test", $"fault #{fault.Number} begins: {fault.Description}");
        IDisposable effect = fault.Inject();
        _active.EndAfter(fault.Length, () =>
        {
            _journal.Add(JournalKind.Fault, "test", $"fault #{fault.Number} ends");
            effect.Dispose();
        });
    }

    private void Recover()
    {
        _run.IsRecovering = true;
        _runtime.Within(_runtime.Tasks, _active.EndAll);
        _journal.Add(JournalKind.Fault, "test", "all faults have healed");
        TimeSpan settleTime = SettleTime < _scenario.RecoveryTime ? SettleTime : _scenario.RecoveryTime;
        RunUntil(static () => false, settleTime);
        RunUntil(HasRecovered, _scenario.RecoveryTime - settleTime);
        if (_runtime.Awaiting.FindStuck(_runtime.Elapsed) is { } stuck)
            Fail("an actor is stuck in an asynchronous handler", $"{stuck}; {AwaitingActors.Remedy}", cause: null);
        if (_failure is null && _run.FinalConditions.Find(condition => !condition.Check()) is { } unmet)
            Fail($"the final condition '{unmet.Name}' does not hold after the recovery time", unmet.Explain(), unmet.Error);
    }

    private bool HasRecovered()
    {
        if (_runtime.Elapsed < _nextFinalCheck)
            return false;
        if (_world.HasDatabase)
            _nextFinalCheck = _runtime.Elapsed + QueryInterval;
        return _runtime.Awaiting.FindStuck(_runtime.Elapsed) is null && _run.FinalConditions.TrueForAll(condition => condition.Check());
    }

    // It returns early at the first failure.
    private void RunUntil(Func<bool> isDone, TimeSpan within)
    {
        TimeSpan end = _runtime.Elapsed + within;
        bool hasEnded = false;
        while (!hasEnded && _failure is null && _runtime.Elapsed < end)
        {
            TimeSpan left = end - _runtime.Elapsed;
            TimeSpan slice = left < BackgroundCheck ? left : BackgroundCheck;
            hasEnded = _runtime.RunUntil(() => !CheckStep() || _runtime.Failures.HasThrown || isDone(), slice);
            if (_runtime.Failures.Take(_world.Seed) is { InnerException: { } cause } unobserved)
                Fail($"{cause.GetType().Name} was not observed", unobserved.Message, cause);
        }
    }

    // By index, because a start callback may add conditions.
    private bool CheckStep()
    {
        for (int index = 0; index < _run.Invariants.Count && _failure is null; index++)
        {
            Condition invariant = _run.Invariants[index];
            if (!invariant.Check())
                Fail($"the invariant '{invariant.Name}' is broken", invariant.Explain(), invariant.Error);
        }

        for (int index = 0; index < _run.Occurrences.Count; index++)
        {
            if (!_run.Occurrences[index].HasHeld)
                _run.Occurrences[index].Check();
        }

        return _failure is null;
    }

    private void Try(string phase, Action action)
    {
        try
        {
            action();
        }
        catch (Exception error)
        {
            Fail($"{phase} threw {error.GetType().Name}", error.Message, error);
        }
    }

    // The journal closes with the first failure, so that it ends with the events that led to it.
    private void Fail(string summary, string details, Exception? cause)
    {
        if (_journal.IsClosed)
            return;
        _failure = new Failure(summary, _world.Names.Replace(details), _runtime.Elapsed, cause);
        _journal.Close();
    }

    // The verdict is final by now. Actors that fail because their mesh ends do not change it, but one that never stops does.
    public void Dispose()
    {
        _journal.Close();
        _runtime.Failures.Clear();
        try
        {
            _world.Dispose();
        }
        catch (Exception error) when (error is TimeoutException or InvalidOperationException)
        {
            _failure ??= new Failure($"the end of the world threw {error.GetType().Name}", error.Message, _journal.End, error);
        }
    }

    private void Later(TimeSpan delay, Action action) => _world.System.Scheduler.Advanced.ScheduleOnce(delay, action);
}
