using System.Globalization;
using System.Numerics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Numbers, times and strings arrive as they were sent.</summary>
[Trait("Tier", "Commit")]
public sealed class ExactValueTests : IDisposable
{
    private const long Odd = 9_007_199_254_740_993, Even = Odd - 1;      // the same double
    private readonly TestWorld _world = new(Seeds.Of(47));

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Random_values_survive_messages_records_and_documents(bool isPrivate)
    {
        (IPeerPigeonMesh ann, IPeerPigeonMesh ben) = Pair(isPrivate);
        List<MeshMessage> received = [];
        ben.MessageReceived += (_, message) => received.Add(message);
        var random = new Random(1);
        for (var round = 0; round < 60; round++)
        {
            Sample sent = Sample.Create(random);
            JToken token = JToken.FromObject(sent);
            string key = $"k{round}";
            received.Clear();

            _world.Run(() => ann.SendDirectMessageAsync(ben.PeerId, token));
            _world.Run(() => ann.Dht.PutAsync(key, token));
            _world.Run(() => ann.Storage.StoreAsync(key, token, new() { Space = DocumentSpace.Shared }));
            _world.Run(() => ann.Storage.StoreAsync($"own-{key}", token, new() { Space = DocumentSpace.Private }));
            _world.Advance(TimeSpan.FromSeconds(5));

            Assert.True(Assert.Single(received).Verified);
            Sample?[] copies =
            [
                received[0].GetContent<Sample>(),
                _world.Run(() => ben.Dht.GetAsync(key))!.GetValue<Sample>(),
                _world.Run(() => ben.Storage.GetAsync<Sample>(key)),
                _world.Run(() => ann.Storage.GetAsync<Sample>($"own-{key}")),
            ];
            Assert.All(copies, copy => Assert.Equal(sent.ToString(), copy?.ToString()));
            Assert.Equal(sent.Amount, (decimal)received[0].Content["Amount"]!);
        }
    }

    [Fact]
    public void A_value_that_is_not_inside_an_object_is_exact_too()
    {
        var utc = new DateTime(2027, 1, 4, 8, 0, 0, DateTimeKind.Utc).AddTicks(1);
        var tokyo = new DateTimeOffset(2027, 1, 4, 1, 30, 0, TimeSpan.FromHours(9));

        Assert.Equal(25_000_000.12345678m, Received(25_000_000.12345678).GetContent<decimal>());
        Assert.Equal(1.2345678901234568e20, Received(1.2345678901234568e20).GetContent<double>());
        Assert.Equal(utc.ToString("o"), Received(utc).GetContent<DateTime>().ToString("o"));
        Assert.Equal(tokyo.ToString("o"), Received(tokyo).GetContent<DateTimeOffset>().ToString("o"));
        Assert.Null(Received(JValue.CreateNull()).GetContent<decimal?>());

        static MeshMessage Received(JToken sent) => new(default, RawJson.From(sent).ToToken(), default, "", 0, 0, false, false, false);
    }

    [Fact]
    public void Numbers_with_the_same_double_are_different_elements_of_a_set()
    {
        ISharedSet ids = Pair(isPrivate: false).Ann.Storage.Set("ids");

        Assert.True(_world.Run(() => ids.AddAsync(Odd)));
        Assert.True(_world.Run(() => ids.AddAsync(Even)));
        Assert.False(_world.Run(() => ids.AddAsync(Odd)));
        Assert.True(_world.Run(() => ids.RemoveAsync(Even)));

        Assert.Equal(Odd, (long)Assert.Single(_world.Run(() => ids.GetAsync())));
    }

    [Fact]
    public void A_frozen_value_is_compared_with_all_its_digits()
    {
        IPeerPigeonMesh ann = Pair(isPrivate: false).Ann;
        Func<long, Task>[] writes =
        [
            value => ann.Dht.PutAsync("k", value, new() { Space = RecordSpace.Frozen }),
            value => ann.Storage.StoreAsync("k", value, new() { Space = DocumentSpace.Frozen }),
        ];

        Assert.All(writes, write =>
        {
            _world.Run(() => write(Odd));
            _world.Advance(TimeSpan.FromSeconds(5));
            _world.Run(() => write(Odd));
            _world.Advance(TimeSpan.FromSeconds(5));
            Assert.Equal(MeshErrors.Frozen, Assert.Throws<MeshException>(() => _world.Run(() => write(Even))).Code);
        });
    }

    private (IPeerPigeonMesh Ann, IPeerPigeonMesh Ben) Pair(bool isPrivate)
    {
        IPeerPigeonMesh[] pair = [.. Enumerable.Range(0, 2).Select(_ => _world.AddPeer(mesh =>
        {
            mesh.NetworkName = "bank";
            mesh.StatePath = "disk";
            mesh.AllowGlobalFallback = false;
            mesh.SetSecrets(isPrivate ? NetworkKey.Create(new Random(1)).ToText() : null);
        }).Mesh)];
        _world.WaitUntil(() => pair.All(mesh => mesh.GetMembers().Members.Length == 1));
        return (pair[0], pair[1]);
    }

    private sealed record Sample(
        decimal Amount, double Ratio, float Small, ulong Id, BigInteger Big, DateTime Time, DateTimeOffset Moment, TimeSpan Span, Uri Address,
        string Text)
    {
        private static readonly string[] Texts = ["2027-01-04T01:30:00+09:00", "/Date(1)/", "1.10", "\ud800", "😀\u2028\0"];

        public static Sample Create(Random random) => new(
            new decimal(random.Next(), random.Next(2) * random.Next(1 << 22), random.Next(4) / 3 * random.Next(), false, (byte)random.Next(29)),
            Math.ScaleB(random.NextDouble() - 0.5, random.Next(2) == 0 ? random.Next(-1000, 1000) : random.Next(80)),
            random.NextSingle(),
            (ulong)random.NextInt64() * 2,
            BigInteger.Pow(random.NextInt64(), random.Next(1, 20)),
            new(Ticks(random), (DateTimeKind)random.Next(3)),
            new(Ticks(random), TimeSpan.FromMinutes(15 * random.Next(-48, 56))),
            new(random.NextInt64()),
            new($"https://example.org/a%20b%2F{random.Next()}"),
            Texts[random.Next(Texts.Length)]);

        // Equality ignores a decimal's scale, a time's kind and an offset.
        public override string ToString() => string.Create(
            CultureInfo.InvariantCulture, $"{Amount} {Ratio} {Small} {Id} {Big} {Time:o} {Moment:o} {Span} {Address.OriginalString} {Text}");

        private static long Ticks(Random random) => DateTime.UnixEpoch.Ticks + random.NextInt64(TimeSpan.TicksPerDay * 36_500);
    }
}
