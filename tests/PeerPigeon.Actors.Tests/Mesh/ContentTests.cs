using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using JsonSerializer = System.Text.Json.JsonSerializer;

namespace PeerPigeon.Actors.Tests;

/// <summary>JSON serialization of the content that a service sends and receives.</summary>
public sealed class ContentTests
{
    private static readonly PeerId Peer = VirtualActors.Peer(1);
    private static readonly JToken Order = Parse("""{"dish":"soup","count":2,"price":4.5,"notes":["hot",null,true],"at":"2024-05-06T07:08:09Z"}""");

    private static readonly MeshMessage Message = new(Peer, Order, VirtualActors.Team, "0123", 5, 1, Direct: true, Encrypted: false, Verified: true)
    {
        Bridged = new(Peer, NetworkName.Global, "4567", Verified: true, [Peer]),
    };

    private static readonly DhtValue Record = new("menu", Order, Peer, 5, VirtualActors.Team, Verified: true, 6);

    private static readonly Dictionary<string, string> Tags = new() { ["role"] = "edge" };

    private static readonly MeshStatus Status = new()
    {
        PeerId = Peer, Tags = Tags, SignalingUrl = new("ws://hub"), WaitingInOtherNetworks = new Dictionary<string, int> { ["work"] = 2 },
    };

    private sealed record Dish(string Name, int Count);

    public static TheoryData<object> Values =>
    [
        Message, Record, new DhtChange("menu", Record), new DhtChange("menu", null), new DhtPutResult("menu", VirtualActors.Team, 0)
        {
            Shortfall = "nobody"
        },
        new MeshBinary(Peer, VirtualActors.Team, new byte[] { 1, 2, 3 }), new PeerLinked(Peer, VirtualActors.Team, "webrtc"),
        new PeerUnlinked(Peer, VirtualActors.Team, "webrtc", "left"),
        new MemberJoined(new(Peer, VirtualActors.Team, ["dht/1"], "agent", IsSuspected: false, Verified: true) { Name = "edge-1", Tags = Tags }),
        new MemberLeft(Peer, VirtualActors.Team),
        new MeshStatusChanged(MeshStatusChange.Network, "moved", Status), Status, new MeshMembers(VirtualActors.Team, [], 1),
        new SentMessage("0123", VirtualActors.Team) { Confirmations = new([TimeSpan.FromSeconds(1)], IsCapped: false) },
        new SentDirectMessage("0123", VirtualActors.Team, Acknowledged: true),
    ];

    [Theory, MemberData(nameof(Values))]
    public void Both_JSON_libraries_write_the_same_content_and_read_it_back(object value)
    {
        string text = JsonSerializer.Serialize(value, value.GetType()), newtonsoft = JsonConvert.SerializeObject(value);

        Assert.True(JToken.DeepEquals(Parse(text), Parse(newtonsoft)), $"{text}\n{newtonsoft}");
        Assert.DoesNotContain(Parse(text).SelectTokens("$..*"), token => token is JObject { HasValues: false });
        Assert.Equal(text, JsonSerializer.Serialize(JsonSerializer.Deserialize(text, value.GetType()), value.GetType()));
        Assert.Equal(newtonsoft, JsonConvert.SerializeObject(JsonConvert.DeserializeObject(newtonsoft, value.GetType(), new JsonSerializerSettings
        {
            DateParseHandling = DateParseHandling.None
        })));
    }

    [Fact]
    public void Content_and_values_are_deserialized_to_custom_types()
    {
        MeshMessage message = Message with { Content = JToken.Parse("""{"name":"soup","count":2}""") };

        Assert.Equal(new("soup", 2), message.GetContent<Dish>());
        Assert.Equal(new("soup", 2), (Record with { Value = message.Content }).GetValue<Dish>());
        Assert.Equal("hello", (Message with { Content = "hello" }).GetContent<string>());
        Assert.ThrowsAny<JsonException>(() => (Message with { Content = "hello" }).GetContent<Dish>());
    }

    [Fact]
    public void Non_finite_number_is_refused_and_not_sent_as_null()
    {
        using var bench = new MeshBench();
        bench.Connect();

        Assert.Equal(MeshErrors.BadContent, bench.Fails(() => bench.Mesh.SendDirectMessageAsync(Peer, double.NaN)).Code);
        Assert.Equal(MeshErrors.BadContent, bench.Fails(() => bench.Mesh.Dht.PutAsync("key", new JArray(double.PositiveInfinity))).Code);
    }

    private static JToken Parse(string json)
    {
        using var reader = new JsonTextReader(new StringReader(json)) { DateParseHandling = DateParseHandling.None };
        return JToken.Load(reader);
    }
}
