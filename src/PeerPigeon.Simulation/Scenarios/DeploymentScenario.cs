using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario that restarts every instance of a service in turn: under load, at twice its capacity, and by crashing it. Meanwhile a gateway publishes
/// to the instances, to a monitor on a slow line, and to a member that is cut off for longer than its backlog is kept.
/// </summary>
internal sealed class DeploymentScenario
{
    private const double MinGoodput = 0.9;
    private const long MonitorRate = 4_000;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Quiet = TimeSpan.FromSeconds(15), Outage = TimeSpan.FromMinutes(7);

    private readonly ScenarioContext _scenario;
    private readonly OutcomesTrue _outcomes;
    private readonly TopicsAccounted _topics;
    private readonly DeployedInstance[] _instances;
    private readonly SimulatedPeer[] _callers;
    private readonly SimulatedPeer _archive;
    private readonly List<int> _jobRuns = [];
    private bool _isLoaded;

    private DeploymentScenario(ScenarioContext scenario)
    {
        _scenario = scenario;
        _outcomes = new(scenario.World, scenario.Findings);
        _topics = new(scenario.World, scenario.Findings);
        _instances = [.. Enumerable.Range(1, Math.Max(3, scenario.Nodes))
            .Select(number => new DeployedInstance(scenario, Add($"api-{number}"), _outcomes, _topics, job => _jobRuns[job]++))];
        _callers = [Add("gateway"), Add(name: null)];
        _archive = Add("archive");
        SimulatedPeer monitor = Add("monitor", NodeType.Leaf);
        scenario.Advance(Quiet);
        Observe(_archive, DeployedInstance.Events, ReceiveOptions.Default);
        Observe(monitor, "events.>", new() { IsMonitor = true });
        scenario.Advance(Quiet);
        World.Links.LimitBandwidth(monitor.Id, MonitorRate, MonitorRate);
    }

    private SimulatedWorld World => _scenario.World;

    private SimulatedPeer Gateway => _callers[0];

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        return new DeploymentScenario(scenario).Run();
    }

    private ScenarioResult Run()
    {
        string?[] deployed = UnderLoad(0.4, () => RestartInTurn(isGraceful: true));
        ExpectOnly(deployed, "a rolling restart", MeshErrors.HandlerFailed);
        int wrongJobs = _jobRuns.Count(runs => runs != 1);
        _scenario.Expect("GroupTakesEachOnce", wrongJobs == 0, $"{wrongJobs} of {_jobRuns.Count} jobs did not reach exactly one instance");

        double goodput = 0;
        string?[] overloaded = UnderLoad(2, () =>
        {
            goodput = MeasureGoodput();
            RestartInTurn(isGraceful: true);
        });
        _scenario.Expect("OverloadSheds", goodput >= MinGoodput, $"at twice the capacity, goodput was {goodput:0.00} of it");

        string?[] crashed = UnderLoad(0.4, () => RestartInTurn(isGraceful: false));
        CutOffArchive();
        _outcomes.Check();
        _scenario.Expect("GroupTakesEachOnce", _jobRuns.TrueForAll(runs => runs <= 1), "a job reached more than one instance");
        ReadOnlySpan<(string Name, double Value)> totals =
        [
            ("requests", _outcomes.Count), ("busy", overloaded.Count(outcome => outcome == MeshErrors.Busy)),
            ("unknownAfterCrashes", crashed.Count(outcome => outcome == MeshErrors.OutcomeUnknown)), ("topicMessages", _topics.Received),
            ("missed", _topics.MissedTotal),
        ];
        _scenario.ExpectNonZero(totals);
        return _scenario.Result(
            [.. totals, ("goodput", goodput), ("unknownInOverload", overloaded.Count(outcome => outcome == MeshErrors.OutcomeUnknown))]);
    }

    private SimulatedPeer Add(string? name, NodeType type = NodeType.Member) => _scenario.AddPeer("shop", Second, strict: true, configure: options =>
    {
        options.Name = name;
        options.NodeType = type;
    });

    private void Observe(SimulatedPeer peer, string pattern, ReceiveOptions options) =>
        World.After(TimeSpan.Zero, () => _ = DeployedInstance.ReadAsync(new(peer), pattern, options, _topics.Open($"{peer.IdText} on {pattern}")));

    private void ExpectOnly(string?[] outcomes, string during, string allowed)
    {
        string?[] others = [.. outcomes.Where(outcome => outcome != OutcomesTrue.Ok && outcome != allowed)];
        _scenario.Expect("NoRequestFails", others.Length == 0, $"{during} failed {others.Length} requests: {string.Join(", ", others.Distinct())}");
    }

    /// <returns>The outcomes of the requests that were made meanwhile.</returns>
    private string?[] UnderLoad(double shareOfCapacity, Action script)
    {
        int first = _outcomes.Count;
        _isLoaded = true;
        Repeat(shareOfCapacity * DeployedInstance.Capacity * _instances.Length, () => _ = AskAsync(_scenario.Pick(_callers)));
        Repeat(perSecond: 5, PublishEvent);
        Repeat(perSecond: 5, PublishJob);
        script();
        _isLoaded = false;
        _scenario.Advance(Quiet);
        return [.. _outcomes.Since(first)];
    }

    private void Repeat(double perSecond, Action action) => World.After(Second * (-Math.Log(1 - _scenario.Random.NextDouble()) / perSecond), () =>
    {
        if (!_isLoaded)
            return;
        action();
        Repeat(perSecond, action);
    });

    private void RestartInTurn(bool isGraceful)
    {
        foreach (SimulatedPeer peer in _instances.Select(instance => instance.Peer))
        {
            _scenario.Advance(_scenario.RandomSeconds(4, 6));
            if (isGraceful)
            {
                Task stopped = peer.StopAsync();
                _scenario.Expect("StopsInTime", _scenario.AdvanceUntil(() => stopped.IsCompleted, Quiet), $"{peer.IdText} did not stop");
            }

            peer.Crash();
            _scenario.Advance(Second);
            peer.Join();
        }

        _scenario.Advance(5 * Second);
    }

    // The queues take some seconds to fill. A request that is cancelled at its deadline does not count as useful.
    private double MeasureGoodput()
    {
        TimeSpan Useful() => _instances.Aggregate(TimeSpan.Zero, (sum, instance) => sum + instance.UsefulTime);

        TimeSpan period = 30 * Second;
        _scenario.Advance(Quiet);
        TimeSpan before = Useful();
        _scenario.Advance(period);
        return DeployedInstance.Utilization(Useful() - before, period * _instances.Length);
    }

    private void CutOffArchive()
    {
        _isLoaded = true;
        Repeat(perSecond: 0.2, PublishEvent);
        _archive.Leave();
        _scenario.Advance(Outage);
        _archive.Join();
        _scenario.Advance(2 * Quiet);
        _isLoaded = false;
        World.After(TimeSpan.Zero, PublishEvent);
        _scenario.Advance(Quiet);
    }

    private async Task AskAsync(SimulatedPeer caller)
    {
        int number = _outcomes.Add();
        try
        {
            await ((IPeerPigeonMesh)caller.Mesh).AskAsync<int>(To.Any, DeployedInstance.Work, number);
            _outcomes.Ended(number, OutcomesTrue.Ok);
        }
        catch (MeshException error)
        {
            World.Trace.Add(World.Now, "ask-failed", caller.IdText, ("number", number), ("code", error.Code), ("message", error.Message));
            _outcomes.Ended(number, error.Code);
        }
    }

    private void PublishEvent() => Publish($"events.{_scenario.Random.Next(8)}", new(_topics.Publish(), new('x', 1000)));

    private void PublishJob()
    {
        _jobRuns.Add(0);
        Publish(DeployedInstance.Jobs, new(_jobRuns.Count - 1));
    }

    private void Publish(string topic, ServicePayload payload) => _ = ((IPeerPigeonMesh)Gateway.Mesh).PublishAsync(topic, payload);
}
