using System.Text.Json;

namespace PeerPigeon.Protocol.Tests;

public sealed class IdentityConverterTests
{
    private static readonly PeerId Peer = PeerId.Parse("0123456789abcdef0123456789ABCDEF01234567");

    private sealed record Answer(NetworkName Network, PeerId Peer, PeerId? Other, Dictionary<PeerId, NetworkName> Homes);

    [Fact]
    public void Names_and_ids_serialize_as_JSON_strings()
    {
        var answer = new Answer(NetworkName.Parse("gaming"), Peer, null, new() { [Peer] = NetworkName.Global });

        string json = JsonSerializer.Serialize(answer);
        Answer read = JsonSerializer.Deserialize<Answer>(json)!;

        Assert.Equal($$$"""{"Network":"gaming","Peer":"{{{Peer}}}","Other":null,"Homes":{"{{{Peer}}}":"global"}}""", json);
        Assert.Equal((answer.Network, answer.Peer, answer.Homes[Peer]), (read.Network, read.Peer, read.Homes[Peer]));
    }

    [Fact]
    public void Newtonsoft_serializes_names_and_ids_the_same_way()
    {
        var answer = new Answer(NetworkName.Parse("gaming"), Peer, null, []);

        string json = Newtonsoft.Json.JsonConvert.SerializeObject(answer);
        Answer read = Newtonsoft.Json.JsonConvert.DeserializeObject<Answer>(json)!;

        Assert.Equal($$$"""{"Network":"gaming","Peer":"{{{Peer}}}","Other":null,"Homes":{}}""", json);
        Assert.Equal((answer.Network, answer.Peer, answer.Other), (read.Network, read.Peer, read.Other));
        Assert.Contains("separates network and key", Assert.Throws<Newtonsoft.Json.JsonSerializationException>(
            () => Newtonsoft.Json.JsonConvert.DeserializeObject<NetworkName>("\"a:b\"")).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"a:b\"", typeof(NetworkName), "separates network and key")]
    [InlineData("7", typeof(NetworkName), "must be a JSON string")]
    [InlineData("\"xyz\"", typeof(PeerId), "xyz")]
    public void Invalid_text_is_rejected_with_the_reason(string json, Type type, string said) =>
        Assert.Contains(said, Assert.Throws<JsonException>(() => JsonSerializer.Deserialize(json, type)).Message, StringComparison.Ordinal);
}
