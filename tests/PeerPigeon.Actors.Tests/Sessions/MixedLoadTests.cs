using System.Globalization;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;
using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests;

/// <summary>Requests beside a durable backlog, documents, files and byte streams on one slow line.</summary>
/// <remarks>Each bottleneck runs with one seed, or with as many as <c>PIGEON_MIXED_LOAD_SEEDS</c> says.</remarks>
[Trait("Category", "Long")]
public sealed class MixedLoadTests(ITestOutputHelper output)
{
    private const int BytesPerSecond = 256_000 / 8, Seconds = 60;

    public enum Bottleneck
    {
        ShopUplink,
        ShopDownlink,
        OfficeUplink,
    }

    public static TheoryData<Bottleneck, int> Runs
    {
        get
        {
            int seeds = int.Parse(Environment.GetEnvironmentVariable("PIGEON_MIXED_LOAD_SEEDS") ?? "1", CultureInfo.InvariantCulture);
            TheoryData<Bottleneck, int> runs = [];
            foreach (Bottleneck bottleneck in Enum.GetValues<Bottleneck>())
            {
                for (var seed = 1; seed <= seeds; seed++)
                    runs.Add(bottleneck, seed);
            }

            return runs;
        }
    }

    [Theory]
    [MemberData(nameof(Runs))]
    public void Bulk_traffic_fills_the_line_and_delays_requests_by_at_most_a_second(Bottleneck bottleneck, int seed)
    {
        using var chain = new Chain(shops: bottleneck == Bottleneck.OfficeUplink ? 30 : 1, seed);
        bool isDownlink = bottleneck == Bottleneck.ShopDownlink;
        TestPeer slow = bottleneck == Bottleneck.OfficeUplink ? chain.Office : chain.Shops[0];
        chain.Links.LimitBandwidth(slow.Id, isDownlink ? null : BytesPerSecond, isDownlink ? BytesPerSecond : null);
        chain.Pay(30);
        double idle = chain.Pay(30);
        HashSet<ILink> links = [];
        long lineBytes = 0;
        chain.Links.Tap = (link, frame) =>
        {
            links.Add(link);
            lineBytes += (isDownlink ? link.Remote : link.Local) == slow.Id ? LinkCost.Of(frame.Payload.Length) : 0;
        };

        chain.BeginBulk(fromOffice: bottleneck != Bottleneck.ShopUplink);
        DateTimeOffset start = chain.Now;

        // Thirty shops share the line in 120 flows, so a whole durable message or document needs minutes.
        double loaded = chain.Pay(bottleneck == Bottleneck.OfficeUplink ? 4 * Seconds : Seconds);
        double used = lineBytes / (chain.Now - start).TotalSeconds / BytesPerSecond;

        output.WriteLine($"p95 {loaded:F2} s, idle {idle:F2} s, line {used:P0}, {chain}");
        Assert.InRange(loaded, 0, idle + 1);
        Assert.InRange(used, 0.8, 1.1);
        Assert.Empty(chain.Failures);
        Assert.All(chain.Received, flow => Assert.True(flow.Value > 0, $"{flow.Key} made no progress"));
        Assert.Equal(links.Count, links.DistinctBy(link => (link.Local, link.Remote)).Count());
    }

    [Theory]
    [InlineData(1, 100_000)]
    [InlineData(100, 1_000)]
    public void Publications_to_a_fleet_delay_requests_by_at_most_a_second(int count, int bytes)
    {
        using var chain = new Chain(shops: 40, seed: 1);
        chain.Links.LimitBandwidth(chain.Office.Id, 4 * BytesPerSecond, null);
        double idle = chain.Pay(40);

        chain.Publish(count, bytes);

        Assert.InRange(chain.Pay(40), 0, idle + 1);
        chain.Wait(Seconds);
        Assert.Equal(Enumerable.Repeat((long)count * bytes, chain.Shops.Length), chain.Received.Values);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(150)]
    public void Fast_office_serves_many_slow_shops_at_once(int extraLatencyMs)
    {
        const int shopBytesPerSecond = 64_000 / 8;
        using var chain = new Chain(shops: 15, seed: 1);
        (InMemoryNetworkOptions near, TimeSpan extra) = (chain.Links.Options, TimeSpan.FromMilliseconds(extraLatencyMs));
        chain.Links.Options = near with { MinLatency = near.MinLatency + extra, MaxLatency = near.MaxLatency + extra };
        foreach (TestPeer shop in chain.Shops)
        {
            chain.Links.LimitBandwidth(shop.Id, null, shopBytesPerSecond);
            chain.BeginFile(chain.Office, shop);
        }

        chain.Wait(Seconds);

        output.WriteLine(chain.ToString());
        Assert.All(chain.Received.Values, bytes => Assert.InRange(bytes, 0.8 * shopBytesPerSecond * Seconds, shopBytesPerSecond * Seconds));
    }

    private sealed class Chain : MessagingSpec
    {
        private const int ItemBytes = 10_000, Items = 100;

        private readonly Random _random;

        public Chain(int shops, int seed) : base(seed: (ulong)seed)
        {
            _random = new(seed);
            Office = Add("office", NodeType.Server);
            Shops = [.. Enumerable.Range(1, shops).Select(n => Add($"shop-{n}", NodeType.Leaf))];
            Serve(Office);
            foreach (TestPeer peer in World.Peers)
                Offer(peer);
            Pass(60);
        }

        public TestPeer Office { get; }

        public TestPeer[] Shops { get; }

        public InMemoryNetwork Links => World.Links;

        public DateTimeOffset Now => World.Time.GetUtcNow();

        public Dictionary<(string Kind, PeerId Receiver), long> Received { get; } = [];

        public List<Exception> Failures { get; } = [];

        public void Wait(double seconds) => Pass(seconds);

        /// <summary>Makes one request a second, and returns the 95th percentile of their durations in seconds.</summary>
        public double Pay(int count)
        {
            List<double> durations = [];
            for (var i = 0; i < count; i++, Pass(1))
            {
                (TestPeer shop, DateTimeOffset start) = (Shops[i % Shops.Length], Now);
                Begin(async () =>
                {
                    await shop.Mesh.AskAsync<string>(To.Name("office"), "work", 1);
                    durations.Add((Now - start).TotalSeconds);
                });
            }

            World.WaitUntil(() => durations.Count == count || Failures.Count > 0, TimeSpan.FromMinutes(1));
            Assert.Empty(Failures);
            return durations.Order().ElementAt(count * 95 / 100);
        }

        public void BeginBulk(bool fromOffice)
        {
            TestPeer from = fromOffice ? Office : Shops[0];
            Begin(async () =>
            {
                for (var i = 0; i < Items; i++)
                    await from.Mesh.Storage.StoreAsync($"image-{i}", Noise(ItemBytes), new() { Space = DocumentSpace.Shared });
            });
            foreach (TestPeer to in fromOffice ? Shops : [Office])
            {
                BeginFile(from, to);
                BeginBacklog(from, to);
                Action<int> onDocument = Counter("documents", to), onStream = Counter("stream", to);
                Begin(async () =>
                {
                    await foreach (var _ in to.Mesh.Storage.WatchAsync(""))
                        onDocument(ItemBytes);
                });
                Begin(async () =>
                {
                    await using ServiceStream stream = await to.Mesh.OpenAsync(To.Peer(from.Id), "download");
                    for (var buffer = new byte[ItemBytes]; ;)
                        onStream(await stream.ReadAtLeastAsync(buffer, 1));
                });
            }
        }

        public void Publish(int count, int bytes)
        {
            foreach (TestPeer shop in Shops)
            {
                Action<int> onMessage = Counter("topic", shop);
                Begin(async () =>
                {
                    await foreach (TopicMessage<byte[]> message in shop.Mesh.SubscribeAsync<byte[]>("prices"))
                        onMessage(message.Value.Length);
                });
            }

            Pass(30);
            Begin(async () =>
            {
                for (var i = 0; i < count; i++)
                    await Office.Mesh.PublishAsync("prices", Noise(bytes));
            });
        }

        public void BeginFile(TestPeer from, TestPeer to)
        {
            Action<int> onPiece = Counter("file", to);
            to.Mesh.StreamReceived += async (_, file) => await Watch(async () =>
            {
                await foreach (ReadOnlyMemory<byte> piece in file.ReadAllAsync())
                    onPiece(piece.Length);
            });
            Begin(() => from.Mesh.SendStreamAsync(to.Id, new MemoryStream(Noise(2 * Items * ItemBytes))));
        }

        public override string ToString() => string.Join(", ", Received
            .GroupBy(flow => flow.Key.Kind, flow => flow.Value / 1000)
            .Select(kind => $"{kind.Key} {kind.Min()} to {kind.Max()} kB"));

        private TestPeer Add(string name, NodeType type) => Add(name, mesh => (mesh.NodeType, mesh.StatePath) = (type, name));

        private void Offer(TestPeer peer)
        {
            peer.Mesh.Accept("download", async (stream, _, cancel) =>
            {
                for (byte[] block = Noise(ItemBytes); ;)
                    await stream.WriteAsync(block, cancel);
            });
            peer.Mesh.Handle<byte[], long>("backlog", (body, _) => Task.FromResult(Received[("backlog", peer.Id)] += body.Length));
        }

        private void BeginBacklog(TestPeer from, TestPeer to)
        {
            Received[("backlog", to.Id)] = 0;
            Begin(async () =>
            {
                for (var i = 0; i < Items; i++)
                    await from.Mesh.EnqueueAsync(To.Peer(to.Id), "backlog", Noise(ItemBytes), TimeSpan.FromDays(1));
            });
        }

        private Action<int> Counter(string kind, TestPeer receiver)
        {
            Received[(kind, receiver.Id)] = 0;
            return bytes => Received[(kind, receiver.Id)] += bytes;
        }

        private byte[] Noise(int length)
        {
            var bytes = new byte[length];
            _random.NextBytes(bytes);
            return bytes;
        }

        private void Begin(Func<Task> work) => _ = World.Begin(() => Watch(work));

        private async Task Watch(Func<Task> work)
        {
            if (await Record.ExceptionAsync(work) is { } error)
                Failures.Add(error);
        }
    }
}
