using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>A member of the durable scenario. Its application uses the public API, reports to the oracle, and restarts with its peer.</summary>
internal sealed class QueueMember
{
    /// <summary>The topics of a handler, a subscription, a handler that may fail, and the work queue.</summary>
    public const string Orders = "orders", Audit = "audit", Flaky = "flaky", Jobs = "jobs";

    private readonly QueueOracle _oracle;
    private readonly bool _receives, _isLeaf;

    public QueueMember(SimulatedWorld world, QueueOracle oracle, string name, NodeType type, bool receives)
    {
        _isLeaf = type == NodeType.Leaf;
        _receives = receives;
        Name = name;
        _oracle = oracle;
        Peer = world.AddStopped(new()
        {
            NetworkName = ScenarioContext.Name("shops"), AllowGlobalFallback = false, Name = name, NodeType = type, StatePath = "state",
            Tags = { ["role"] = receives ? "worker" : "other" },
        });
        Peer.Disk.Latency = TimeSpan.FromMilliseconds(world.Random.Next(2, 40));
        Peer.Restarted += Start;
        Peer.Join();
    }

    public string Name { get; }

    public SimulatedPeer Peer { get; }

    /// <summary>Its current or latest run.</summary>
    public ServiceProcess Process { get; private set; } = null!;

    /// <summary>How often it has lost its disk, or gone back to a backup.</summary>
    public int DisksLost { get; set; }

    /// <summary>Whether its disk has been full in this run.</summary>
    public bool WasFull { get; set; }

    public bool HasSetClock { get; set; }

    /// <summary>The number of deliveries to its application.</summary>
    public int Deliveries { get; private set; }

    private SimulatedWorld World => Peer.World;

    public T Call<T>(Func<IPeerPigeonMesh, Task<T>> call) => World.Runtime.Run(() => call(Process.Mesh), TimeSpan.FromMinutes(3));

    /// <summary>Starts to enqueue a message, or repeats the call.</summary>
    public void Enqueue(TrackedMessage message) => Begin($"enqueues {message}", async process =>
    {
        bool isEven = message.Number % 2 == 0;
        To to = message.Addressee is { } addressee ? isEven ? addressee.Peer.Id : To.Name(addressee.Name)
            : isEven ? To.Any : To.Tag("role", "worker");
        ServicePayload payload = new(message.Number, new('x', message.Padding));
        try
        {
            EnqueuedMessage sent = await process.Mesh.EnqueueAsync(to, message.Topic, payload, message.Lifetime, message.Options);
            if (process.IsAlive)
                _oracle.Accepted(message, sent.MessageId);
        }
        catch (MeshException error) when (process.IsAlive && (error.Code == MeshErrors.StoreFull || MayNotKnowAddressee(error)))
        {
            Log($"is refused #{message.Number}: {error.Code}");
            QueueOracle.Refused(message);
        }
    });

    /// <summary>Starts a call, which a crash may interrupt. It may fail only with the given codes.</summary>
    public void Begin(string step, Func<ServiceProcess, Task> call, params string[] expectedErrors)
    {
        ServiceProcess process = Process;
        Log(step);
        World.After(TimeSpan.Zero, () => _ = RunAsync());
        World.Settle();

        async Task RunAsync()
        {
            try
            {
                await call(process);
            }
            catch (Exception error) when (process.IsAlive)
            {
                if (error is not MeshException refused || !expectedErrors.Contains(refused.Code, StringComparer.Ordinal))
                    _oracle.Expect(nameof(NoFaults), holds: false, $"{this} {step}, and gets {error.GetType().Name}: {error.Message}");
            }
        }
    }

    public void Log(string step) => World.Trace.Add(World.Now, "step", Peer.IdText, ("member", Name), ("step", step));

    public override string ToString() => Name;

    private bool MayNotKnowAddressee(MeshException error) => (DisksLost > 0 || _isLeaf) && error.Code == MeshErrors.UnknownPeer;

    private void Start()
    {
        Process = new(Peer);
        WasFull = Peer.Disk.IsFull;
        if (!_receives)
            return;
        Begin("registers its receivers", process =>
        {
            foreach (string topic in (string[])[Orders, Flaky, Jobs])
                process.Mesh.Handle<ServicePayload, bool>(topic, (_, message, cancel) => ReceiveAsync(process, message, cancel));
            return SubscribeAsync(process);
        });
    }

    private async Task SubscribeAsync(ServiceProcess process)
    {
        ReceiveOptions options = new() { AcceptDurable = true };
        await foreach (TopicMessage<ServicePayload> message in process.Mesh.SubscribeAsync<ServicePayload>(Audit, options))
            await ReceiveAsync(process, message, CancellationToken.None);
    }

    private async Task<bool> ReceiveAsync(ServiceProcess process, TopicMessage<ServicePayload> delivery, CancellationToken cancel)
    {
        if (!process.IsAlive)
            return false;
        Deliveries++;
        TrackedMessage message = _oracle.Messages[delivery.Value.Number];
        HandlerRun run = new(process, DisksLost, delivery.Attempt);
        Log($"receives {message}, attempt {delivery.Attempt}");
        _oracle.Delivered(message, this, run, delivery.MessageId);
        try
        {
            int milliseconds = World.Random.Next(message.Addressee is null ? 3000 : 300);
            await Task.Delay(TimeSpan.FromMilliseconds(milliseconds), World.Runtime.TimeProvider, cancel);
        }
        finally
        {
            run.EndedAt = World.Now;
        }
        if (process.IsAlive)
            run.Outcome = React(message, delivery);
        return true;
    }

    private static QueueState? React(TrackedMessage message, TopicMessage<ServicePayload> delivery)
    {
        switch (message.Reaction)
        {
            case Reaction.ThrowAtFirst when delivery.Attempt <= 1 + (message.Number % 5):
            case Reaction.Poison when !message.IsRetried:
                throw new InvalidOperationException("the handler fails");
            case Reaction.RetryLater when delivery.Attempt == 1:
                delivery.RetryAfter(TimeSpan.FromSeconds(20));
                return null;
            case Reaction.Reject:
                delivery.Reject("the handler rejects it");
                return QueueState.Rejected;
            default:
                return QueueState.Handled;
        }
    }
}
