using System.Text;
using Akka.Actor;
using Akka.Hosting;
using Akka.Serialization;

namespace PeerPigeon.Actors.Tests;

/// <summary>A receiver with strict serialization constructs only the types that it has bound.</summary>
[Trait("Tier", "Commit")]
public sealed class StrictSerializationTests : RemotingFixture
{
    private static readonly string Bindings = $"akka.actor.serialization-bindings {{ \"{NameOf<Order>()}\" = json }}";

    [Fact]
    public async Task Unbound_type_is_not_constructed_at_the_top_or_inside_a_bound_one()
    {
        (_, IActorRef echo) = await ConnectAsync();
        Unbound unbound = new();
        int before = Unbound.Constructed;

        object[] messages = [unbound, new Status.Success(unbound), new Order([], null, unbound), new Order([], null, new[] { unbound })];
        foreach (object message in messages)
        {
            echo.Tell(message);
            Assert.Equal("next", await echo.Ask<string>("next", HangGuard));
        }

        Assert.Equal(before, Unbound.Constructed);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Unbound_type_in_a_manifest_is_not_constructed(int serializerId)
    {
        (Node sender, IActorRef echo) = await ConnectAsync();
        sender.System.Serialization.AddSerializationMap(typeof(Unbound), new WithManifest((ExtendedActorSystem)sender.System, serializerId));
        Unbound unbound = new();
        int before = Unbound.Constructed;

        echo.Tell(unbound);

        Assert.Equal("next", await echo.Ask<string>("next", HangGuard));
        Assert.Equal(before, Unbound.Constructed);
    }

    [Fact]
    public async Task Bound_type_arrives_with_its_declared_members()
    {
        (_, IActorRef echo) = await ConnectAsync();
        List<Line> lines = [new("nails"), new GiftLine("hammer", new() { ["wrap"] = 1 })];
        Order order = new(lines, echo, "note");

        Order copy = await echo.Ask<Order>(order, HangGuard);

        Assert.Equal((order.Lines[0], echo, "note"), (copy.Lines[0], copy.ReplyTo, copy.Extra));
        Assert.Equal(1, Assert.IsType<GiftLine>(copy.Lines[1]).Options["wrap"]);
    }

    [Fact]
    public async Task Local_data_such_as_a_journal_is_still_read()
    {
        Node node = await StartAsync();
        Serializer json = node.System.Serialization.FindSerializerForType(typeof(Line), defaultSerializerName: "json");

        Assert.NotNull(json.FromBinary<Unbound>(json.ToBinary(new Unbound())));
    }

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";

    private async Task<(Node Sender, IActorRef Echo)> ConnectAsync()
    {
        Node sender = await StartAsync(after: akka => akka.WithStrictSerialization(enabled: false)), receiver = await StartAsync(before: Bindings);
        await sender.WaitForAsync(receiver);
        return (sender, await sender.Select(receiver).ResolveOne(HangGuard));
    }

    public record Line(string Article);

    public sealed record GiftLine(string Article, Dictionary<string, int> Options) : Line(Article);

    public sealed record Order(IReadOnlyList<Line> Lines, IActorRef? ReplyTo, object Extra);

    public sealed class Unbound
    {
        private static int _constructed;

        public Unbound() => Interlocked.Increment(ref _constructed);

        public static int Constructed => _constructed;
    }

    /// <summary>Sends an empty object under the id of another serializer, and names its type only in the manifest.</summary>
    private sealed class WithManifest(ExtendedActorSystem system, int id) : Serializer(system)
    {
        public override int Identifier => id;

        public override bool IncludeManifest => true;

        public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes("{}");

        public override object FromBinary(byte[] bytes, Type type) => throw new NotSupportedException();
    }
}
