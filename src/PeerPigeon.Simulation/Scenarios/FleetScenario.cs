using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario of two servers and their leaves on slow lines: an idle period, a power failure, churn under load, and a restart of each server. With an
/// even seed the network is private.
/// </summary>
internal sealed class FleetScenario
{
    /// <summary>Time within which a leaf is served after it or a server has started.</summary>
    public static readonly TimeSpan ServedWithin = TimeSpan.FromSeconds(30);

    private const int Records = 10, MaxLeavesForLongIdle = 50;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), JoinWithin = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan UnlistedWithin = TimeSpan.FromSeconds(75), Busy = TimeSpan.FromSeconds(90);

    // Long enough for sessions and their links to close.
    private static readonly TimeSpan Settling = TimeSpan.FromMinutes(3);

    private readonly ScenarioContext _scenario;
    private readonly FleetMember[] _servers;
    private readonly FleetMember[] _leaves;
    private readonly AskAllComplete _askAll;
    private int _published;
    private int _replies;
    private int _failures;

    private FleetScenario(ScenarioContext scenario, bool isPrivate)
    {
        _scenario = scenario;
        string? key = isPrivate ? NetworkKey.Create(scenario.Random).ToText() : null;
        _servers = [.. Enumerable.Range(1, 2).Select(number => new FleetMember(scenario, $"office-{number}", NodeType.Server, key, Second))];
        scenario.Advance(5 * Second);
        _leaves = [.. Enumerable.Range(1, Math.Max(3, scenario.Nodes))
            .Select(number => new FleetMember(scenario, $"shop-{number}", NodeType.Leaf, key, JoinWithin))];
        scenario.Watch(new LeavesCarryNothing(World, scenario.Findings, _leaves));
        _askAll = new(World, scenario.Findings, _leaves);
    }

    private SimulatedWorld World => _scenario.World;

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        return new FleetScenario(scenario, isPrivate: arguments.Seed % 2 == 0).Run();
    }

    private ScenarioResult Run()
    {
        _scenario.Advance(JoinWithin + ServedWithin);
        WriteRecords();
        CheckService("after the start");
        double idle = MeasureIdle(), unlisted = MeasurePowerFailure();
        RunChurn();
        double restart = MeasureRestart(_servers[0], isGraceful: true), crash = MeasureRestart(_servers[1], isGraceful: false);
        CheckService("after the restarts");
        _scenario.CheckRecovery();
        _scenario.ExpectNonZero([("replies", _replies), ("records", _servers.Sum(server => server.Peer.Counters.Dht.Held))]);
        return _scenario.Result(
            ("idleLeafBytesPerDay", idle), ("unlistedSeconds", unlisted), ("servedAfterRestartSeconds", restart), ("servedAfterCrashSeconds", crash),
            ("replies", _replies), ("failedRequests", _failures), ("askAllAnswered", _askAll.Answered), ("askAllFailed", _askAll.Failed));
    }

    private void WriteRecords()
    {
        var found = 0;
        for (var i = 0; i < Records; i++)
        {
            string key = $"key-{i}";
            FleetMember writer = _scenario.Pick(_leaves);
            FleetMember reader = _scenario.Pick(_leaves);
            writer.RecordsWritten++;
            writer.Begin(async process =>
            {
                await process.Mesh.Dht.PutAsync(key, new JValue(key));
                if (await reader.Process.Mesh.Dht.GetAsync(key) is not null)
                    found++;
            });
        }

        _scenario.AdvanceUntil(() => found == Records, ServedWithin);
        _scenario.Expect(nameof(RecordsSurvive), found == Records, $"leaves found {found} of the {Records} records that other leaves wrote");
    }

    // Without faults, each server gets a reply from every leaf, and topics reach all their subscribers in both directions.
    private void CheckService(string when)
    {
        int answered = _askAll.Answered + _servers.Length;
        Array.ForEach(_servers, _askAll.Ask);
        int[] prices = [.. _servers.Select(Publish)], sales = [.. _leaves.Select(Publish)];
        FleetMember? Deprived() => _leaves.FirstOrDefault(leaf => !leaf.Received.IsSupersetOf(prices))
            ?? _servers.FirstOrDefault(server => !server.Received.IsSupersetOf(sales));

        _scenario.AdvanceUntil(() => _askAll.Answered == answered && Deprived() is null, ServedWithin);
        _scenario.Expect(nameof(ServicesRecover), _askAll.Answered == answered, $"a server did not get a reply from every leaf {when}");
        _scenario.Expect(nameof(ServicesRecover), Deprived() is null, $"a topic message did not reach {Deprived()?.Name} {when}");
    }

    private double MeasureIdle()
    {
        IdleLeavesQuiet meter = _scenario.Watch(new IdleLeavesQuiet(World, _scenario.Findings, _leaves));
        _scenario.Advance(Settling);
        meter.Begin();
        _scenario.Advance(TimeSpan.FromMinutes(_leaves.Length <= MaxLeavesForLongIdle ? 60 : 20));
        return meter.End();
    }

    private double MeasurePowerFailure()
    {
        FleetMember leaf = _scenario.Pick(_leaves);
        _scenario.Expect("DeadLeafUnlisted", _servers.All(server => server.Lists(leaf)), $"a server does not list the idle leaf {leaf.Name}");
        DateTimeOffset start = World.Now;
        leaf.Peer.Crash(noticed: false);
        bool isUnlisted = _scenario.AdvanceUntil(() => !_servers.Any(server => server.Lists(leaf)), UnlistedWithin);
        _scenario.Expect("DeadLeafUnlisted", isUnlisted, $"a server still lists {leaf.Name} {UnlistedWithin.TotalSeconds} s after it lost power");
        leaf.Peer.Join();
        return (World.Now - start).TotalSeconds;
    }

    private void RunChurn()
    {
        DateTimeOffset end = World.Now + Busy;
        // On average each leaf asks and publishes once in 30 s, and a tenth of them, or three in a small fleet, are disturbed.
        _scenario.Every(end, 30 * Second / _leaves.Length, () => Act(_scenario.Pick(_leaves)));
        _scenario.Every(end, Busy / Math.Max(3, _leaves.Length / 10), () => Disturb(_scenario.Pick(_leaves)));
        _scenario.Every(end, 20 * Second, () => Publish(_scenario.Pick(_servers)));
        _scenario.Every(end, 30 * Second, () => _askAll.Ask(_scenario.Pick(_servers)));
        _scenario.Advance(Busy + (2 * ServedWithin));
        _scenario.Expect(nameof(ServicesRecover), _failures == 0, $"{_failures} requests of undisturbed leaves failed during the churn");
    }

    private void Act(FleetMember leaf)
    {
        if (!leaf.Peer.IsUp)
            return;
        ServiceProcess process = leaf.Process;
        bool isSettled = World.Now - leaf.StartedAt >= ServedWithin;
        Publish(leaf);
        leaf.Ask(FleetMember.All(NodeType.Server), isAnswered =>
        {
            if (isAnswered)
                _replies++;
            else if (isSettled && process.IsAlive && leaf.Peer.IsUp)
                _failures++;
        });
    }

    private void Disturb(FleetMember leaf)
    {
        if (!leaf.Peer.IsUp)
            return;
        int kind = _scenario.Random.Next(3);
        if (kind == 0)
            Stop(leaf);
        else
            leaf.Peer.Crash(noticed: kind == 1);
        World.Later(_scenario.RandomSeconds(2, ServedWithin.TotalSeconds), leaf.Peer.Join);
    }

    // Each leaf asks the restarted server itself, because the other one would answer in its place.
    private double MeasureRestart(FleetMember server, bool isGraceful)
    {
        if (isGraceful)
            Stop(server);
        else
            server.Peer.Crash();
        _scenario.Advance(5 * Second);
        server.Peer.Join();
        _askAll.Ask(server);

        DateTimeOffset start = World.Now;
        DateTimeOffset last = World.Now;
        int served = 0;
        foreach (FleetMember leaf in _leaves)
        {
            leaf.AskUntilAnswered(To.Name(server.Name), () =>
            {
                served++;
                last = World.Now;
            });
        }

        _scenario.Advance(ServedWithin);
        _scenario.Expect(
            "LeavesServedAgain", served == _leaves.Length,
            $"{server.Name} served {served} of {_leaves.Length} leaves within {ServedWithin.TotalSeconds} s after its restart");
        _scenario.Advance(ServedWithin);
        return (last - start).TotalSeconds;
    }

    private void Stop(FleetMember member)
    {
        member.Peer.Leave();
        World.Later(Second, () => member.Peer.Crash());
    }

    private int Publish(FleetMember member)
    {
        member.Publish(++_published);
        return _published;
    }
}
