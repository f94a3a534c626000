using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>One instance of a service in the deployment scenario. It has a handler, a subscription, and a subscription in a group.</summary>
internal sealed class DeployedInstance
{
    public const string Work = "work", Events = "events.*", Jobs = "jobs";

    private const int Slots = 4;
    private const double SlowShare = 0.02, SlowSeconds = 4, FailingShare = 0.01;

    private readonly ScenarioContext _scenario;
    private readonly OutcomesTrue _outcomes;
    private readonly TopicsAccounted _topics;
    private readonly Action<int> _onJob;

    public DeployedInstance(ScenarioContext scenario, SimulatedPeer peer, OutcomesTrue outcomes, TopicsAccounted topics, Action<int> onJob)
    {
        _scenario = scenario;
        Peer = peer;
        _outcomes = outcomes;
        _topics = topics;
        _onJob = onJob;
        Start();
        peer.Restarted += Start;
    }

    /// <summary>The requests per second that an instance can serve.</summary>
    public static double Capacity => Slots / ((SlowShare * SlowSeconds) + ((1 - SlowShare) * 0.4));

    public SimulatedPeer Peer { get; }

    /// <summary>The time that its handlers have spent on the requests that they finished.</summary>
    public TimeSpan UsefulTime { get; private set; }

    /// <summary>The share of its slots that <see cref="UsefulTime"/> would fill in a period.</summary>
    public static double Utilization(TimeSpan usefulTime, TimeSpan period) => usefulTime / (Slots * period);

    /// <summary>Reads a subscription for as long as the process lives.</summary>
    public static async Task ReadAsync(ServiceProcess process, string pattern, ReceiveOptions options, Action<TopicMessage<ServicePayload>> receive)
    {
        await foreach (TopicMessage<ServicePayload> message in process.Mesh.SubscribeAsync<ServicePayload>(pattern, options))
        {
            if (process.IsAlive)
                receive(message);
        }
    }

    private void Start()
    {
        ServiceProcess process = new(Peer);
        _scenario.World.After(TimeSpan.Zero, () =>
        {
            process.Mesh.Handle<int, int>(Work, WorkAsync, new() { MaxConcurrency = Slots });
            _ = ReadAsync(process, Events, ReceiveOptions.Default, _topics.Open($"run {Peer.Incarnation} of {Peer.IdText}"));
            _ = ReadAsync(process, Jobs, new() { Group = "workers" }, job => _onJob(job.Value.Number));
        });
    }

    private async Task<int> WorkAsync(int number, CancellationToken cancel)
    {
        _outcomes.Ran(number);
        TimeSpan duration = _scenario.Random.NextDouble() < SlowShare ? TimeSpan.FromSeconds(SlowSeconds) : _scenario.RandomSeconds(0.2, 0.6);
        await Task.Delay(duration, _scenario.World.Runtime.TimeProvider, cancel);
        UsefulTime += duration;
        return _scenario.Random.NextDouble() < FailingShare ? throw new InvalidDataException($"request #{number} fails") : number;
    }
}
