using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using PeerPigeon.ActorKernel;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>
/// Simulates cluster formation in virtual time: the real discovery actor, with fakes for Akka.Cluster and the lookup.
/// </summary>
internal sealed class FormationSimulator : IDisposable
{
    private readonly ActorSystem _system;
    private readonly DeterministicRuntime _time;
    private readonly List<Process> _processes = [];
    private readonly Random _chance;
    private readonly int _quorum;

    public FormationSimulator(int quorum = 2, ulong seed = 1)
    {
        Config config = HoconConfig.Parse("akka.loglevel = OFF").WithFallback(DeterministicRuntime.Config(seed));
        _system = ActorSystem.Create("search", config);
        _time = DeterministicRuntime.Of(_system)!;
        (_quorum, _chance) = (quorum, new Random((int)seed));
    }

    /// <summary>How often a process formed a cluster.</summary>
    public int Begun { get; private set; }

    /// <summary>How often a process shut down in favour of another cluster.</summary>
    public int GaveWay { get; private set; }

    /// <summary>The length of the list of members; 0 if processes are looked up.</summary>
    public int Listed { get; init; }

    /// <summary>The share of messages that are lost.</summary>
    public double Loss { get; set; }

    /// <summary>Which processes a lookup from a given process finds; all by default.</summary>
    public Func<int, IEnumerable<int>>? Finds { get; set; }

    /// <summary>Whether one process reaches another.</summary>
    public Func<int, int, bool> Reaches { get; set; } = static (_, _) => true;

    /// <summary>The clusters, each as the list of its processes.</summary>
    public IEnumerable<string> Hubs => _processes.Select(static process => process.Hub).OfType<Hub>().Distinct()
        .Select(hub => string.Join(" ", _processes.Where(process => process.Hub == hub).Select(static process => process.Number)));

    public void Start(int count = 1)
    {
        for (; count > 0; count--)
        {
            Process process = new(this, _processes.Count);
            _processes.Add(process);
            process.Start();
        }
    }

    /// <summary>Crashes a process and restarts it at the same address.</summary>
    public void Restart(int process)
    {
        _processes[process].Stop();
        _processes[process].Start();
    }

    /// <summary>Removes a process from its cluster.</summary>
    public void Remove(int process) => _processes[process].Leave();

    public void Run(double seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));

    public int Next(int most) => _chance.Next(most);

    public void Dispose() => _time.Terminate();

    private sealed class Hub
    {
        public ImmutableHashSet<Address> Members { get; set; } = [];
    }

    private sealed class Process(FormationSimulator world, int number) : IMembership, IProcessFinder
    {
        private IActorRef _actor = ActorRefs.Nobody;
        private int _starts;

        public int Number => number;

        public Hub? Hub { get; private set; }

        public string Name => "the world";

        public Address Self { get; } = AddressAt(number);

        public bool IsLeaving => false;

        public ImmutableHashSet<Address> Members => Hub?.Members ?? [];

        public ImmutableHashSet<Address> Unreachable =>
            [.. Members.Where(member => !world.Reaches(number, NumberOf(member)) || world._processes[NumberOf(member)].Hub != Hub)];

        public void Start()
        {
            TimeSpan settle = TimeSpan.FromSeconds(5);
            ImmutableArray<Address> seeds = [.. Enumerable.Range(0, world.Listed).Select(AddressAt)];
            _actor = world._system.ActorOf(
                seeds.IsEmpty ? DiscoveryActor.Props(this, this, world._quorum, settle) : SeedProbeActor.Props(this, seeds, settle),
                $"{number}-{++_starts}");
            if (seeds.IsEmpty)
                return;

            // As Akka.Cluster does with seed nodes.
            Join([.. world._processes.Where(other => other != this && world.Reaches(number, other.Number)).Select(static other => other.Self)]);
            if (Hub is null && number == 0)
                Form();
        }

        public void Leave() => Hub!.Members = Hub.Members.Remove(Self);

        public void Stop()
        {
            world._system.Stop(_actor);
            Hub = null;      // its hub has not noticed
        }

        public ICanTell At(Address other) =>
            NumberOf(other) is var to && to < world._processes.Count && world.Reaches(number, to) && world._chance.NextDouble() >= world.Loss
                ? world._processes[to]._actor
                : ActorRefs.Nobody;

        public Address AddressOf(IActorRef actor) => AddressAt(int.Parse(actor.Path.Name.Split('-')[0], null));

        public Task<ImmutableArray<Address>> FindAsync() => Task.FromResult<ImmutableArray<Address>>(
            [.. (world.Finds?.Invoke(number) ?? Enumerable.Range(0, world._processes.Count)).Select(AddressAt)]);

        public void Form()
        {
            world.Begun++;
            Hub = new() { Members = [Self] };
        }

        public void Join(ImmutableArray<Address> members)
        {
            Assert.DoesNotContain(Self, members);
            if (members.Select(member => world._processes[NumberOf(member)]).FirstOrDefault(member => member.Hub is not null) is { Hub: { } hub })
            {
                Hub = hub;
                hub.Members = hub.Members.Add(Self);
            }
        }

        public void ShutDown()
        {
            world.GaveWay++;
            Leave();
            Stop();
            Start();
        }

        // These names sort in numeric order.
        private static Address AddressAt(int number) => new("akka.tcp", "pigeon-hub", $"192.0.2.{number + 100}", 4053);

        private static int NumberOf(Address address) => int.Parse(address.Host.Split('.')[^1], null) - 100;
    }
}
