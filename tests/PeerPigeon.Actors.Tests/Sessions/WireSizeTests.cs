using System.Text.Json;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>What a metered line is charged for a value, as a multiple of its JSON: all frames in both directions.</summary>
[Trait("Tier", "Commit")]
public sealed class WireSizeTests
{
    private static readonly Price[] Prices =
        [.. Enumerable.Range(0, 3000).Select(n => new Price(n * 7919L * n, n % 3 == 0 ? "green tea" : "organic milk", n % 5000 / 100m))];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Price_list_is_compressed_on_every_way(bool isPrivate)
    {
        using Line line = new(isPrivate);

        Assert.All(line.CostsOf(Prices), cost => Assert.InRange(cost.Value, 0.05, 0.3));
    }

    [Fact]
    public void Photo_costs_little_more_than_its_bytes()
    {
        using Line line = new(isPrivate: true);
        var photo = new byte[200_000];
        new Random(1).NextBytes(photo);

        // Its JSON is a third larger than the photo.
        Assert.All(line.CostsOf(photo), cost => Assert.InRange(cost.Value, 0.75, 0.85));
    }

    [Fact]
    public void Without_compression_messages_still_cross_the_link_as_bytes()
    {
        using Line line = new(isPrivate: false, compresses: false);

        Assert.All(line.CostsOf(Prices), cost => Assert.InRange(cost.Value, 1, 1.1));
    }

    [Fact]
    public void Durable_message_that_was_compressed_in_transit_survives_a_crash_of_its_addressee()
    {
        using Line line = new(isPrivate: true);

        Assert.Equal(Prices, line.DeliverAfterCrash(Prices));
    }

    private sealed record Price(long Sku, string Name, decimal Amount);

    private sealed class Line : MessagingSpec
    {
        private static readonly To Shop = To.Name("shop");

        private readonly TestPeer _office, _shop;

        public Line(bool isPrivate, bool compresses = true) : base($"peerpigeon.messaging.compression = {(compresses ? "on" : "off")}")
        {
            string? key = isPrivate ? NetworkKey.Create(new Random(1)).ToText() : null;
            _office = Add("office", mesh => mesh.SetSecrets(key).StatePath = "office");
            _shop = Add("shop", mesh => mesh.SetSecrets(key).StatePath = "shop");
            Pass(60);
        }

        public Dictionary<string, double> CostsOf<T>(T value)
        {
            string json = JsonSerializer.Serialize(value);
            List<T> handled = [];
            List<TopicMessage<T>> published = Subscribe<T>(_shop, "news");
            _shop.Mesh.Handle<T, int>("take", (request, _) =>
            {
                handled.Add(request);
                return Task.FromResult(0);
            });
            _shop.Mesh.Handle<int, T>("give", (_, _) => Task.FromResult(value));
            Pass(60);

            Dictionary<string, double> costs = new(StringComparer.Ordinal)
            {
                ["request"] = CostOf(() => _office.Mesh.AskAsync<int>(Shop, "take", value)),
                ["reply"] = CostOf(async () => handled.Add(await _office.Mesh.AskAsync<T>(Shop, "give", 1))),
                ["publication"] = CostOf(async () => await _office.Mesh.PublishAsync("news", value)),
                ["durable message"] = CostOf(() => _office.Mesh.EnqueueAsync(Shop, "take", value, TimeSpan.FromDays(1))),
                ["document"] = CostOf(() => _office.Mesh.Storage.StoreAsync("it", value, new() { Space = DocumentSpace.Shared })),
            };

            T?[] received = [.. handled, Assert.Single(published).Value, World.Run(() => _shop.Mesh.Storage.GetAsync<T>("it"))];
            Assert.Equal(Enumerable.Repeat(json, 5), received.Select(one => JsonSerializer.Serialize(one)));
            return costs;

            double CostOf(Func<Task> send)
            {
                long before = World.Links.Counters.BytesDelivered;
                World.Run(send);
                Pass(10);
                return (double)(World.Links.Counters.BytesDelivered - before) / json.Length;
            }
        }

        public T DeliverAfterCrash<T>(T value)
        {
            World.Run(() => _office.Mesh.EnqueueAsync(Shop, "take", value, TimeSpan.FromDays(1)));
            Pass(10);
            _office.Crash();
            _shop.Crash();
            _shop.Start();
            List<TopicMessage<T>> received = Subscribe<T>(_shop, "take");
            World.WaitUntil(() => received.Count > 0);
            return received[0].Value;
        }
    }
}
