using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace Fleet.VirtualTime.Month;

/// <summary>Checks the live heap and the disks against the work done, and that each of these checks would notice a small leak.</summary>
internal sealed class Leaks : IDisposable
{
    // The roster keeps every invitation, admission and removal. A member that is not a leaf also remembers each former machine.
    private const int DiskPerStatement = 260, LeafHeapPerStatement = 2000, HeapPerStatement = 4000;

    private readonly Chain _chain;
    private readonly TestWorld _leakingWorld = new();
    private readonly LiveHeap _heap = new();
    private readonly Gauge[] _gauges;

    public Leaks(Chain chain)
    {
        _chain = chain;
        Subject office = new("the watched office", [chain.WatchedOffice], chain.Offices.Count);
        Subject shop = new("the watched shop", [chain.WatchedShop], chain.Shops.Count);
        Subject shops = new("the median shop", chain.Shops, chain.Shops.Count);

        // Unless all are leaves, a shop deals with other shops and keeps state for them, as an office does.
        Subject meshedShop = shop with { SalesDivisor = office.SalesDivisor };
        _gauges =
        [
            new(office, "heap bytes", HeapOf, PerSale: 16, HeapPerStatement, Plant(salesPerMessage: 25)),
            new(office, "rows", peer => peer.DiskRows, PerSale: 0.015, PerStatement: 0, Plant(salesPerMessage: 25)),
            new(office, "disk bytes", peer => peer.DiskBytes, PerSale: 2, DiskPerStatement, Plant(salesPerMessage: 50)),
            chain.AreAllLeaves
                ? new(shop, "heap bytes", HeapOf, PerSale: 64, LeafHeapPerStatement, Plant(salesPerMessage: 3))
                : new(meshedShop, "heap bytes", HeapOf, PerSale: 16, HeapPerStatement, Plant(salesPerMessage: 25)),
            new(shops, "rows", peer => peer.DiskRows, PerSale: 0.03, PerStatement: 0, Plant(salesPerMessage: 15)),
            new(shops, "disk bytes", peer => peer.DiskBytes, PerSale: 5, DiskPerStatement, Plant(salesPerMessage: 15)),
        ];
    }

    public bool WouldPass => Array.TrueForAll(_gauges, gauge => gauge.IsLevel && gauge.ShowsPlantedLeak);

    /// <summary>Takes a day's samples. Call it at night, when each shop has made all its sales and few are online.</summary>
    public void Record(int totalSales)
    {
        int statements = _chain.WatchedOffice.Mesh.Roster.GetHistory().Length;

        // A small fleet has as many faults and commands as a full one, and so as much noise.
        double scale = Math.Max(1, (double)Chain.FullSize / _chain.Shops.Count);
        foreach (Gauge gauge in _gauges)
        {
            double sales = scale * totalSales / gauge.Subject.SalesDivisor;
            gauge.Leak.GrowTo(sales);
            gauge.Days.Add(new(
                Weeks.Median(gauge.Subject.Machines.Select(machine => gauge.Measure(machine.Peer))),
                gauge.Measure(gauge.Leak.Peer),
                (sales * gauge.PerSale) + (statements * gauge.PerStatement)));
        }
    }

    /// <summary>Fails the test unless every gauge is level without its planted leak, and only without it. Returns the figures.</summary>
    public string Check()
    {
        foreach (Gauge gauge in _gauges)
        {
            _chain.Agenda.Check(gauge.IsLevel, () => $"{gauge}; by day: {string.Join(' ', gauge.Days.Select(day => day.Used))}");
            _chain.Agenda.Check(gauge.ShowsPlantedLeak, () => $"the planted leak was not noticed: {gauge}");
        }

        return string.Join<Gauge>('\n', _gauges);
    }

    public void Dispose() => _leakingWorld.Dispose();

    private double HeapOf(TestPeer peer)
    {
        Dictionary<string, long> bytes = _heap.Measure(peer);
        _chain.Agenda.Log($"the heap of {peer.Mesh.GetStatus().Name}: {string.Join(' ', bytes.OrderByDescending(field => field.Value).Take(100))}");
        return bytes.Values.Sum();
    }

    private PlantedLeak Plant(int salesPerMessage) => new(_leakingWorld, salesPerMessage);

    /// <summary>A peer outside the fleet whose durable messages are never released. It is measured like the fleet's machines.</summary>
    private sealed class PlantedLeak(TestWorld world, int salesPerMessage)
    {
        private int _messages;

        public TestPeer Peer { get; } =
            world.AddPeer(mesh => (mesh.NetworkName, mesh.Name, mesh.StatePath) = ($"leak-{world.Peers.Count}", "leak", "state"));

        public void GrowTo(double sales)
        {
            for (; _messages < sales / salesPerMessage; _messages++)
                world.Run(() => Peer.Mesh.EnqueueAsync(To.Any, "sales", new Sale("leaked", 1), Timeout.InfiniteTimeSpan));
        }
    }

    /// <summary>The machines whose median is measured. Each handles the fleet's sales divided by <paramref name="SalesDivisor"/>.</summary>
    private sealed record Subject(string Name, IReadOnlyList<Machine> Machines, int SalesDivisor);

    private sealed record Day(double Used, double Planted, double Allowed);

    private sealed record Gauge(Subject Subject, string Unit, Func<TestPeer, double> Measure, double PerSale, int PerStatement, PlantedLeak Leak)
    {
        public List<Day> Days { get; } = [];

        public bool IsLevel => Growth(day => day.Used - day.Allowed) <= 0;

        public bool ShowsPlantedLeak => Growth(day => day.Used + day.Planted - day.Allowed) > 0;

        public override string ToString() =>
            $"{Subject.Name} has gained {Growth(day => day.Used):N0} {Unit} and may gain {Growth(day => day.Allowed):N0}; "
            + $"the planted leak adds {Growth(day => day.Planted):N0}";

        private double Growth(Func<Day, double> value) =>
            Weeks.Median(Weeks.Last(Days).Select(value)) - Weeks.Median(Weeks.Early(Days).Select(value));
    }
}
