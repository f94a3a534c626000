using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>A server or leaf of the fleet scenario, with an application that answers requests, reads a topic and restarts with its peer.</summary>
internal sealed class FleetMember
{
    /// <summary>The topic of all requests.</summary>
    public const string Work = "work";

    private const string RoleTag = "role";

    // 20 Mbit/s and 256 kbit/s, in bytes per second.
    private const long ServerRate = 2_500_000, LeafRate = 32_000;

    private static readonly CallOptions Attempt = new() { Timeout = TimeSpan.FromSeconds(10) };

    private readonly ScenarioContext _scenario;
    private readonly NodeType _type;

    public FleetMember(ScenarioContext scenario, string name, NodeType type, string? networkKey, TimeSpan joinWithin)
    {
        _scenario = scenario;
        _type = type;
        Name = name;
        Peer = scenario.AddPeer("fleet", joinWithin, strict: true, configure: options =>
        {
            options.Name = name;
            options.NodeType = type;
            options.Tags[RoleTag] = $"{type}";
            options.StatePath = "state";
            options.SetSecrets(networkKey);
        });
        long rate = type == NodeType.Server ? ServerRate : LeafRate;
        scenario.World.Links.LimitBandwidth(Peer.Id, rate, rate);
        Process = Start();
        Peer.Restarted += () => Process = Start();
    }

    public string Name { get; }

    public SimulatedPeer Peer { get; }

    /// <summary>Its current or latest run.</summary>
    public ServiceProcess Process { get; private set; }

    /// <summary>When that run started.</summary>
    public DateTimeOffset StartedAt { get; private set; }

    /// <summary>The numbers of the topic messages that it received.</summary>
    public HashSet<int> Received { get; } = [];

    /// <summary>The number of records that it has begun to write.</summary>
    public int RecordsWritten { get; set; }

    /// <summary>Selects all servers or all leaves.</summary>
    public static To All(NodeType type) => To.Tag(RoleTag, $"{type}");

    /// <summary>Whether the member is in this one's member list.</summary>
    public bool Lists(FleetMember other) => Peer.Mesh.GetMembers().Members.Any(member => member.PeerId == other.Peer.Id);

    /// <summary>Publishes to the leaves if it is a server, and otherwise to the servers.</summary>
    public void Publish(int number) =>
        Begin(process => process.Mesh.PublishAsync(TopicFor(_type == NodeType.Server ? NodeType.Leaf : NodeType.Server), number));

    /// <summary>Makes one request.</summary>
    public void Ask(To to, Action<bool> ended) => Begin(async process => ended(await TryAskAsync(process, to)));

    /// <summary>Repeats a request, a second after each failure, until it is answered.</summary>
    public void AskUntilAnswered(To to, Action answered) => Begin(async process =>
    {
        while (!await TryAskAsync(process, to))
        {
            if (!process.IsAlive)
                return;
            await Task.Delay(TimeSpan.FromSeconds(1), _scenario.World.Runtime.TimeProvider);
        }

        answered();
    });

    /// <summary>Runs application code. A refused call ends it, and any other exception is a violation.</summary>
    public void Begin(Func<ServiceProcess, Task> work)
    {
        SimulatedWorld world = _scenario.World;
        ServiceProcess process = Process;
        world.After(TimeSpan.Zero, () => _ = RunAsync());

        async Task RunAsync()
        {
            try
            {
                await work(process);
            }
            catch (MeshException error)
            {
                world.Trace.Add(world.Now, "call-failed", Peer.IdText, ("code", error.Code), ("message", error.Message));
            }
            catch (Exception error) when (process.IsAlive)
            {
                _scenario.Findings.Add(nameof(NoFaults), Name, $"a call of {Name} threw {error.GetType().Name}: {error.Message}");
            }
        }
    }

    private static string TopicFor(NodeType readers) => readers == NodeType.Server ? "sales" : "prices";

    private async Task<bool> TryAskAsync(ServiceProcess process, To to)
    {
        try
        {
            return await process.Mesh.AskAsync<int>(to, Work, Peer.Index, Attempt) == Peer.Index;
        }
        catch (MeshException error)
        {
            _scenario.World.Trace.Add(_scenario.World.Now, "ask-failed", Peer.IdText, ("code", error.Code), ("message", error.Message));
            return false;
        }
    }

    private ServiceProcess Start()
    {
        Process = new(Peer);
        StartedAt = _scenario.World.Now;
        _scenario.World.Trace.Add(StartedAt, "service-started", Peer.IdText, ("name", Name));
        Begin(async process =>
        {
            process.Mesh.Handle<int, int>(Work, (request, _) => Task.FromResult(request));
            await foreach (TopicMessage<int> message in process.Mesh.SubscribeAsync<int>(TopicFor(_type)))
                Received.Add(message.Value);
        });
        return Process;
    }
}
