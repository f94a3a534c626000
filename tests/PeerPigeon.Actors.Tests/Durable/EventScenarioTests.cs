using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Publishers and subscribers join, scale to zero, crash, are deployed and are partitioned, while events flow.</summary>
[Trait("Category", "Long")]
public sealed class EventScenarioTests
{
    private const string NoLoss = "each subscriber has the events that it is owed";

    [Fact, Trait("Tier", "Commit")]
    public void No_event_is_lost_in_two_seeds() => Run(seeds: 2, plantsLoss: false);

    [Fact]
    public void No_event_is_lost_in_a_hundred_seeds() => Run(seeds: 100, plantsLoss: false);

    [Fact]
    public void Subscriber_that_is_forgotten_while_it_is_off_is_caught()
    {
        Exception error = Assert.ThrowsAny<Exception>(() => Run(seeds: 2, plantsLoss: true));

        Assert.Contains(NoLoss, error.Message, StringComparison.Ordinal);
        Assert.Contains("shipping", error.Message, StringComparison.Ordinal);
    }

    private static void Run(int seeds, bool plantsLoss)
    {
        TestScenario scenario = new(plantsLoss ? "events-with-loss" : "events")
        {
            FirstSeed = ScenarioSeeds.First, Seeds = seeds,
            Faults = FaultKinds.Crash | FaultKinds.Deployment | FaultKinds.Partition, FaultsPerSeed = plantsLoss ? 1 : 6,
            RecoveryTime = TimeSpan.FromMinutes(10), Settings = "peerpigeon.storage.queue-window = 16",
            ReportDirectory = plantsLoss ? Path.Combine(Path.GetTempPath(), "pigeon-planted-loss") : "TestResults",
        };
        scenario.Run(run => new Shop(run, plantsLoss).Start());
    }

    private sealed record Order(string Publisher, int Number)
    {
        public string Key => $"{Publisher}/{Number % 3}";
    }

    private sealed class Shop(ScenarioRun run, bool plantsLoss)
    {
        private static readonly string[] Subscribers = ["billing", "shipping", "audit"];

        private readonly List<TestPeer> _publishers = [];
        private readonly Dictionary<string, List<TestPeer>> _replicas = [];
        private readonly HashSet<string> _confirmed = [];
        private readonly HashSet<(TestPeer Publisher, string Subscriber)> _reached = [];
        private readonly HashSet<(string Subscriber, Order Order)> _owed = [], _handled = [];
        private readonly Dictionary<(string Subscriber, string Key), int> _latest = [];
        private readonly List<string> _violations = [];
        private int _lastNumber;
        private bool _hasPublishedForAbsent, _hasPublishedWithoutLink;

        private IEnumerable<(string Subscriber, Order Order)> Missing => _owed.Except(_handled);

        public void Start()
        {
            AddPublisher();
            AddReplica("billing");
            AddReplica("billing");
            run.Spare(AddReplica("shipping"));
            After(run.Random.Next(20, 60), () => _replicas["shipping"][0].Leave());
            After(run.Random.Next(110, 170), () => _replicas["shipping"][0].Start());
            After(run.Random.Next(10, 150), () => AddReplica("audit"));
            After(run.Random.Next(60, 110), AddPublisher);
            After(run.Random.Next(110, 170), AddPublisher);
            if (plantsLoss)
                After(90, () => _publishers[0].Begin(DeleteShippingAsync));
            run.Every(TimeSpan.FromSeconds(1), () => Task.WhenAll([.. _publishers.Select(PublishAsync)]));

            run.Always("each key keeps its order", () => _violations.Count == 0, () => _violations[0]);
            run.Eventually(NoLoss, () => !Missing.Any(), () => string.Join(", ", Missing.Take(5)));
            run.Sometimes("an event is published for a subscriber that is off", () => _hasPublishedForAbsent);
            run.Sometimes("a publisher without a link owes an event", () => _hasPublishedWithoutLink);
        }

        private void After(int seconds, Action action) =>
            run.World.Time.CreateTimer(_ => action(), state: null, TimeSpan.FromSeconds(seconds), Timeout.InfiniteTimeSpan);

        private TestPeer AddPeer(string name, string? statePath) => run.World.AddPeer(options =>
        {
            options.NetworkName = "shop";
            options.AllowGlobalFallback = false;
            options.Name = name;
            options.StatePath = statePath;
        });

        private void AddPublisher()
        {
            TestPeer publisher = AddPeer($"orders-{_publishers.Count}", statePath: "state").OnStart(_ => { });
            _publishers.Add(publisher);
            _ = publisher.Begin(() => PublishAsync(publisher));
        }

        private TestPeer AddReplica(string subscriber)
        {
            _replicas.TryAdd(subscriber, []);
            TestPeer replica = AddPeer($"{subscriber}-{_replicas[subscriber].Count}", statePath: null);
            _replicas[subscriber].Add(replica);
            return replica.OnStart(peer => SubscribeAsync(peer, subscriber));
        }

        private async Task SubscribeAsync(TestPeer replica, string subscriber)
        {
            replica.Mesh.Handle<Order, bool>("order.*", (order, _) => Task.FromResult(Book(subscriber, order)), new() { Subscriber = subscriber });
            try
            {
                await replica.Mesh.Queue.WaitUntilSubscribedAsync();
            }
            catch (MeshException)
            {
                return;      // It is stopping.
            }

            // A registration that only a member without a state directory has ends with that process.
            TestPeer[] present = [.. _publishers.Where(publisher => publisher.IsRunning && Sees(replica, publisher) && Sees(publisher, replica))];
            _reached.UnionWith(present.Select(publisher => (publisher, subscriber)));
            if (present.Length > 0)
                _confirmed.Add(subscriber);
        }

        private static bool Sees(TestPeer peer, TestPeer other) => peer.Mesh.FindMembers(To.Peer(other.Id)).Any(member => !member.IsSuspected);

        private bool Book(string subscriber, Order order)
        {
            if (!_handled.Add((subscriber, order)))
                return true;
            if (_latest.GetValueOrDefault((subscriber, order.Key)) > order.Number)
                _violations.Add($"{subscriber} has got {order} after number {_latest[(subscriber, order.Key)]}");
            _latest[(subscriber, order.Key)] = order.Number;
            return true;
        }

        private async Task PublishAsync(TestPeer publisher)
        {
            if (!publisher.IsRunning)
                return;
            _lastNumber++;
            Order order = new(publisher.Name, _lastNumber);
            string[] owed = [.. Subscribers.Where(subscriber => IsOwed(publisher, subscriber))];
            try
            {
                await publisher.Mesh.EnqueueAsync(To.Subscribers, "order.paid", order, TimeSpan.FromDays(1), new() { OrderingKey = order.Key });
            }
            catch (MeshException)
            {
                return;      // The publisher is stopping, so the event may or may not have been stored.
            }

            _owed.UnionWith(owed.Select(subscriber => (subscriber, order)));
            _hasPublishedForAbsent |= owed.Contains("shipping") && !_replicas["shipping"][0].IsRunning;
            _hasPublishedWithoutLink |= owed.Length > 0 && publisher.IsRunning && publisher.Mesh.GetStatus().ConnectedCount == 0;
        }

        // The oracle uses only the member lists and the deliveries, and never the registry.
        private bool IsOwed(TestPeer publisher, string subscriber)
        {
            if (!_confirmed.Contains(subscriber))
                return false;
            if (_handled.Any(one => one.Subscriber == subscriber && one.Order.Publisher == publisher.Name))
                _reached.Add((publisher, subscriber));
            if (_reached.Contains((publisher, subscriber)))
                return true;

            // Billing and shipping register at the start, so every member that a later publisher can meet has them, or has no registry at all.
            bool isNewer = publisher != _publishers[0] && subscriber != "audit";
            return isNewer && _replicas["billing"].TrueForAll(replica => _reached.Contains((_publishers[0], subscriber)));
        }

        private async Task DeleteShippingAsync()
        {
            try
            {
                await _publishers[0].Mesh.Queue.DeleteSubscriberAsync("shipping");
            }
            catch (MeshException)
            {
                // A fault is in the way, and the other seed has the loss.
            }
        }
    }
}
