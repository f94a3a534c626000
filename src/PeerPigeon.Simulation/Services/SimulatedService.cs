using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>The application of one member. It calls the public API, reports to the checkers, and restarts with its peer.</summary>
internal sealed class SimulatedService
{
    private static readonly TimeSpan Expiry = TimeSpan.FromDays(1);

    private readonly ScenarioContext _scenario;
    private readonly ServiceChecks _checks;
    private readonly ServiceNetwork _network;
    private ServiceProcess? _enqueueing;

    public SimulatedService(ScenarioContext scenario, ServiceChecks checks, ServiceNetwork network, SimulatedPeer peer, bool subscribes)
    {
        _scenario = scenario;
        _checks = checks;
        _network = network;
        Subscribes = subscribes;
        Process = Start(peer);
        peer.Restarted += () => Process = Start(peer);
    }

    /// <summary>Its current or latest run.</summary>
    public ServiceProcess Process { get; private set; }

    public bool Subscribes { get; }

    /// <summary>Publishes, and makes one other random call.</summary>
    public void Act()
    {
        if (!Process.IsAlive)
            return;
        Publish();
        SimulatedPeer other = _scenario.Pick(_network.Peers);
        bool isIdempotent = _scenario.Random.Next(2) == 0;
        To to = _scenario.Pick<To>([other.Id, _network.NameOf(other)]);
        switch (_scenario.Random.Next(8))
        {
            case 0 when other != Process.Peer: Enqueue(other, to); break;
            case 1: Ask(_network.GroupOf(other), isToAll: true); break;
            case 2: Ask(_network.GroupOf(other), isToAll: false, isIdempotent); break;
            case 3 or 4: Ask(To.Any, isToAll: false, isIdempotent); break;
            default: Ask(to, isToAll: false, isIdempotent); break;
        }
    }

    /// <returns>The number of the message.</returns>
    public int Publish()
    {
        int number = _checks.Topics.Publish(Process);
        Begin("publish", number, async process =>
        {
            await process.Mesh.PublishAsync($"news.{_network.Marker}", NewPayload(number));
            _checks.Topics.Accepted(number);
        });
        return number;
    }

    public TrackedRequest Ask(To to, bool isToAll = false, bool isIdempotent = false)
    {
        TrackedRequest request = _checks.Ask(Process, isToAll, isIdempotent);
        Begin("ask", request.Number, async process =>
        {
            string topic = $"work.{_network.Marker}";
            ServicePayload payload = NewPayload(request.Number);
            try
            {
                if (isToAll)
                {
                    await foreach (MemberReply<ServicePayload> reply in process.Mesh.AskAllAsync<ServicePayload>(to, topic, payload, request.Options))
                        Record(reply);
                }
                else
                {
                    Record(await process.Mesh.AskOneAsync<ServicePayload>(to, topic, payload, request.Options));
                }
            }
            catch (MeshException error)
            {
                _checks.Answered(request, new(From: null, Error: error.Code));
            }

            request.HasEnded = true;
        });
        return request;

        void Record(MemberReply<ServicePayload> reply) =>
            _checks.Answered(request, new(reply.From, reply.Error is null ? reply.Value.Number : null, reply.Error?.Code));
    }

    private void Enqueue(SimulatedPeer addressee, To to)
    {
        // Concurrent calls have no defined order.
        if (_enqueueing == Process)
            return;
        int number = _checks.Durable.Enqueue(_enqueueing = Process, addressee);
        Begin("enqueue", number, async process =>
        {
            EnqueuedMessage message;
            try
            {
                message = await process.Mesh.EnqueueAsync(to, $"orders.{_network.Marker}", new ServicePayload(number), Expiry);
            }
            finally
            {
                if (process.IsAlive)
                    _enqueueing = null;
            }

            if (!process.IsAlive)
                return;
            _checks.Durable.Accepted(number);
            await process.Mesh.WaitForReceiptAsync(message.MessageId);
            _checks.Durable.Confirmed(number);
        });
    }

    // Some payloads span several segments, so that a fault can interrupt one.
    private ServicePayload NewPayload(int number) => new(number, ServicePayload.Secret.PadRight(_scenario.Random.Next(30) == 0 ? 20_000 : 0));

    private ServiceProcess Start(SimulatedPeer peer)
    {
        var process = new ServiceProcess(peer);
        _scenario.World.Trace.Add(_scenario.World.Now, "service-started", peer.IdText);
        _scenario.World.After(TimeSpan.Zero, () => new ServiceEndpoints(_scenario, _checks, process).Register(_network.Marker, Subscribes));
        return process;
    }

    // Not PeerHost.Begin, which limits how long a call may take: a receipt can take as long as the addressee is away.
    private void Begin(string action, int number, Func<ServiceProcess, Task> call)
    {
        SimulatedWorld world = _scenario.World;
        ServiceProcess process = Process;
        world.Trace.Add(world.Now, action, process.Peer.IdText, ("number", number));
        world.After(TimeSpan.Zero, () => _ = RunAsync());
        world.Settle();

        async Task RunAsync()
        {
            try
            {
                await call(process);
            }
            catch (MeshException error)
            {
                world.Trace.Add(world.Now, $"{action}-failed", process.Peer.IdText, ("number", number), ("code", error.Code));
            }
            catch (Exception error) when (process.IsAlive)
            {
                _scenario.Findings.Add(nameof(NoFaults), action, $"{action} #{number} of {process} threw {error.GetType().Name}: {error.Message}");
            }
        }
    }
}
