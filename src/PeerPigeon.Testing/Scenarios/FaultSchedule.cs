using System.Collections.Immutable;
using System.Globalization;

namespace PeerPigeon.TestKit;

/// <summary>Draws the faults of one run. They depend only on the seed and the set-up, so leaving one out does not change the others.</summary>
internal sealed class FaultSchedule
{
    // A fault needs a network to disturb.
    private static readonly TimeSpan FirstFault = TimeSpan.FromSeconds(5);

    // About as many as a message needs from its handler, through an actor and a journal, to its confirmation.
    private const int MaxTurnsBeforeCrash = 12;

    private const int MaxCommitsBeforeCrash = 3;

    private readonly TestScenario _scenario;
    private readonly TestWorld _world;
    private readonly FaultEffects _effects;
    private readonly FaultDraws _draws;
    private readonly TestProcess[] _targets;
    private readonly TestProcess[] _restartable;

    public FaultSchedule(TestScenario scenario, ScenarioRun run)
    {
        _scenario = scenario;
        _world = run.World;
        _effects = new FaultEffects(run.World);
        _draws = new FaultDraws(run.World.Seed);
        _targets = [.. run.World.Processes.Except(run.Spared)];
        _restartable = [.. _targets.Where(process => process.HasStartCallback)];
    }

    /// <returns>The faults in the order of their start, numbered from 1.</returns>
    /// <exception cref="InvalidOperationException">A kind of fault has nothing to act on.</exception>
    public ImmutableArray<Fault> Draw()
    {
        if (FaultDraws.Split(_scenario.Faults).Length == 0 || _scenario.FaultsPerSeed == 0)
            return [];
        RequireTargets();
        return _draws.Schedule(_scenario.Faults, _scenario.FaultsPerSeed, Draw);
    }

    private void RequireTargets()
    {
        FaultKinds restarts = _scenario.Faults & (FaultKinds.Crash | FaultKinds.Deployment);
        FaultKinds ofProcesses = _scenario.Faults & ~(FaultKinds.HubOutage | FaultKinds.PacketLoss);
        if (ofProcesses != FaultKinds.None && _targets.Length == 0)
            throw new InvalidOperationException($"the scenario '{_scenario.Name}' has no peer or service for its faults; add one in its set-up");
        if (restarts != FaultKinds.None && _restartable.Length == 0)
        {
            throw new InvalidOperationException(
                $"the scenario '{_scenario.Name}' has the faults {restarts}, but no peer or service that they may hit has a start callback; "
                + "create your actors and handlers in OnStart, or remove those kinds from Faults");
        }
    }

    private Fault Draw(FaultKinds kind)
    {
        (TimeSpan start, TimeSpan length) = _draws.Period(FirstFault, _scenario.Duration);
        Fault fault = kind switch
        {
            FaultKinds.Crash => DrawCrash(length),
            FaultKinds.Deployment => DrawDeployment(out length),
            FaultKinds.Pause => OnOne("is paused", process => process.Pause()),
            FaultKinds.Partition => OnIsland("cut off from the other peers", _effects.Partition),
            FaultKinds.OneWayPartition => OnIsland("unable to send to the other peers", _effects.PartitionOneWay),
            FaultKinds.LineOutage => OnOne("is offline", _effects.Disconnect),
            FaultKinds.SlowLine => DrawSlowLine(),
            FaultKinds.PacketLoss => DrawPacketLoss(),
            FaultKinds.HubOutage => DrawHubOutage(),
            _ => DrawClockJump(),
        };
        TimeSpan left = _scenario.Duration - start;
        return fault with { Kind = kind, Start = start, Length = length < left ? length : left };
    }

    private Fault DrawCrash(TimeSpan length)
    {
        TestProcess process = _draws.Pick(_restartable);
        bool isNoticed = _draws.Next(3) > 0;
        string verb = isNoticed ? "crashes" : "loses power";
        if (process.UsesDatabase && _draws.Next(2) == 0)
        {
            int commits = _draws.Next(1, MaxCommitsBeforeCrash + 1);
            return new Fault(
                [process.Name], Invariant($"{process.Name} {verb} after {commits} more commit{(commits == 1 ? "" : "s")}, and is down"),
                () => _effects.CrashAfterCommits(process, isNoticed, commits, atLatest: length / 2));
        }

        if (_draws.Next(3) == 0)
            return new Fault([process.Name], $"{process.Name} {verb}, and is down", () => FaultEffects.Crash(process, isNoticed));
        int turns = _draws.Next(MaxTurnsBeforeCrash);
        return new Fault(
            [process.Name], $"{process.Name} {verb} at its next message, and is down",
            () => _effects.CrashWhileHandling(process, isNoticed, turns, atLatest: length / 2));
    }

    private Fault DrawDeployment(out TimeSpan length)
    {
        TestProcess[] replicas = NetworkOf(_draws.Pick(_restartable), _restartable);
        string[] names = [.. replicas.Select(process => process.Name)];
        length = FaultEffects.DeploymentStep * replicas.Length;
        return new Fault(names, $"a deployment restarts {string.Join(", ", names)} in turn", () => _effects.Deploy(replicas));
    }

    private Fault DrawSlowLine()
    {
        int kilobits = _draws.SlowLineKilobits();
        return OnOne(Invariant($"has a line of {kilobits} kbit/s"), process => _effects.SlowDown(process, kilobits * 1000 / 8));
    }

    private Fault DrawPacketLoss()
    {
        int percent = _draws.LossPercent();
        return new Fault([Fault.AllLinks], Invariant($"all links lose {percent} % of their packets"), () => _effects.LosePackets(percent / 100.0));
    }

    private Fault DrawHubOutage()
    {
        TestHub hub = _draws.Pick(_world.Hubs);
        return new Fault([hub.Name], $"{hub.Name} is down", () => FaultEffects.Crash(hub));
    }

    private Fault DrawClockJump()
    {
        int seconds = _draws.Next(1, 121);
        bool isAhead = _draws.Next(2) == 0;
        TimeSpan jump = TimeSpan.FromSeconds(isAhead ? seconds : -seconds);
        return OnOne(Invariant($"has a clock that is {seconds} s {(isAhead ? "ahead" : "behind")}"), process => FaultEffects.SetClock(process, jump));
    }

    private Fault OnOne(string state, Func<TestProcess, IDisposable> inject)
    {
        TestProcess process = _draws.Pick(_targets);
        return new Fault([process.Name], $"{process.Name} {state}", () => inject(process));
    }

    // Networks share no links, so a partition matters only if it splits one of them.
    private Fault OnIsland(string state, Func<TestProcess[], IDisposable> inject)
    {
        TestProcess[] members = NetworkOf(_draws.Pick(_targets), _targets);
        TestProcess[] island = _draws.Island(members);
        string[] names = [.. island.Select(process => process.Name).Order(StringComparer.Ordinal)];
        return new Fault(names, $"{string.Join(", ", names)} {(names.Length == 1 ? "is" : "are")} {state}", () => inject(island));
    }

    // The rooms of a service come and go, so all services count as one network.
    private static TestProcess[] NetworkOf(TestProcess member, TestProcess[] among)
    {
        return [.. among.Where(other => HomeOf(other) == HomeOf(member))];

        static string? HomeOf(TestProcess process) => (process.Meshes as TestPeer)?.Mesh.GetStatus().OriginalNetworkName.Value;
    }

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
