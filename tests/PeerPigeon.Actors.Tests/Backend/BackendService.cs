using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Backend;

/// <summary>Replicas and two callers with default settings and disks that take time, on a network that loses no packets.</summary>
internal sealed class BackendService : IDisposable
{
    private static readonly TimeSpan MinIntervalOfCostlyWays = TimeSpan.FromSeconds(3);

    private readonly TestWorld _world;
    private readonly Random _random;
    private readonly TestPeer[] _callers;
    private readonly List<Replica> _processes = [];
    private readonly List<(BackendCall Call, Task Outcome)> _calls = [];
    private bool _isOver;

    public BackendService(ulong seed)
    {
        _world = new(seed, "akka.loglevel = OFF");
        _random = new((int)seed);
        Plan = BackendPlan.Draw(_random);
        _callers = [AddPeer("web-1", "web", hasState: true), AddPeer("web-2", "web", hasState: true)];
        for (var slot = 0; slot < Plan.Replicas; slot++)
            AddReplica(slot);
        _world.Advance(TimeSpan.FromSeconds(30));
    }

    public BackendPlan Plan { get; }

    public IReadOnlyList<Replica> Processes => _processes;

    public int Calls => _calls.Count;

    private Replica[] Running => [.. _processes.Where(process => process.StoppedAt is null)];

    private IEnumerable<Way> Ways => Enum.GetValues<Way>().Where(way => Plan.HasState || way is not (Way.DurableByName or Way.DurableToAll));

    /// <summary>Deploys, scales and kills under load, and returns the broken guarantees.</summary>
    public string[] Run()
    {
        foreach (TestPeer caller in _callers)
        {
            foreach (Way way in Ways)
                _ = caller.Begin(() => KeepCallingAsync(caller, way));
        }

        // Calls shortly after a kill may fail, which must not hide a failure of the first deployment.
        Action[] later = Plan.Replicas <= 5 ? [Scale, KillAndRestart, Deploy] : [Scale, KillAndRestart];
        _random.Shuffle(later);
        foreach (Action change in later.Prepend(Deploy))
        {
            _world.Advance(Plan.Interval * _random.Next(5, 15));
            change();
        }

        _isOver = true;
        AddReplica(Plan.Replicas);
        _world.Advance(TimeSpan.FromMinutes(5));
        return [.. _calls.Select(one => Describe(one.Call, one.Outcome)).OfType<string>()];
    }

    public void Dispose() => _world.Dispose();

    private string? Describe(BackendCall call, Task outcome) =>
        call.Check(outcome, _processes, Plan, _world) is { } error ? $"{call.At:HH:mm:ss.fff} {call.Way} {call.Number}: {error}" : null;

    private void Deploy()
    {
        foreach (Replica old in Running)
        {
            if (Plan.HasState)
            {
                Stop(old);
                Restart(old);
                AwaitReadiness();
            }
            else
            {
                AddReplica(old.Slot);
                AwaitReadiness();
                Stop(old);
            }
        }
    }

    private void Scale()
    {
        Replica[] added = [.. Enumerable.Range(Plan.Replicas, _random.Next(1, 4)).Select(AddReplica)];
        Array.ForEach(added, replica => replica.Siblings = added);
        AwaitReadiness();
        Array.ForEach(added, Stop);
    }

    private void KillAndRestart()
    {
        Replica victim = Running[_random.Next(Running.Length)];
        CallSoon();
        victim.Kill(isNoticed: _random.Next(2) == 0);
        Restart(victim);
        AwaitReadiness();
    }

    private void Stop(Replica replica)
    {
        CallSoon();
        replica.Stop();
    }

    private void Restart(Replica stopped)
    {
        _world.Advance(TimeSpan.FromSeconds(2 * _random.NextDouble()));
        if (Plan.HasState)
            stopped.Peer.Start();
        TestPeer peer = Plan.HasState ? stopped.Peer : AddPeer(stopped.Name, "api", hasState: false);
        _processes.Add(new Replica(peer, stopped.Slot, Plan));
    }

    private void AwaitReadiness()
    {
        _world.Advance(TimeSpan.FromSeconds(4 + (2 * _random.NextDouble())));
        Assert.DoesNotContain(_processes, process => process.Slot < Plan.Replicas && process.LinkedAt is null);
    }

    private Replica AddReplica(int slot)
    {
        Replica replica = new(AddPeer($"api-{_processes.Count}", "api", Plan.HasState), slot, Plan);
        _processes.Add(replica);
        return replica;
    }

    private TestPeer AddPeer(string name, string role, bool hasState)
    {
        TestPeer peer = _world.AddPeer(mesh =>
        {
            mesh.NetworkName = "backend";
            mesh.Name = name;
            mesh.Tags["role"] = role;
            mesh.StatePath = hasState ? "state" : null;
        });
        peer.State?.Disk.Latency = Plan.DiskLatency;
        return peer;
    }

    // At a low rate, few calls would meet an event by chance.
    private void CallSoon()
    {
        TestPeer caller = _callers[_random.Next(_callers.Length)];
        foreach (Way way in Ways)
            _ = caller.Begin(() => CallAfterAsync(caller, way, TimeSpan.FromMilliseconds(30)));
    }

    private async Task KeepCallingAsync(TestPeer caller, Way way)
    {
        TimeSpan interval = way > Way.PublishToGroup && Plan.Interval < MinIntervalOfCostlyWays ? MinIntervalOfCostlyWays : Plan.Interval;
        while (!_isOver)
            await CallAfterAsync(caller, way, interval);
    }

    private async Task CallAfterAsync(TestPeer caller, Way way, TimeSpan meanDelay)
    {
        await Task.Delay(2 * _random.NextDouble() * meanDelay, caller.Time);      // virtual time
        int slot = _random.Next(Plan.Replicas);
        Replica addressee = _processes.Last(process => process.Slot == slot);
        BackendCall call = new(_calls.Count, way, _random.Next(Plan.Topics), addressee, caller.Time.GetUtcNow());
        _calls.Add((call, call.SendAsync(caller.Mesh)));
    }
}
