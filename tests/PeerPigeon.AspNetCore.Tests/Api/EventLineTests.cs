using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore.Tests;

/// <summary>A line equals Json.NET's output, although simple values bypass Json.NET.</summary>
[Trait("Tier", "Commit")]
public sealed class EventLineTests
{
    private static readonly DateTimeOffset At = DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_123);
    private static readonly PeerId Peer = PeerId.FromBytes(new byte[20]);

    [Fact]
    public void Every_character_is_escaped_in_names_and_texts()
    {
        for (int unit = char.MinValue; unit <= char.MaxValue; unit++)
        {
            string text = $"a{(char)unit}b";
            AssertAsJsonNet(text, text);
        }
    }

    [Fact]
    public void Every_kind_of_value_is_written()
    {
        JToken?[] values =
        [
            null, JValue.CreateNull(), (string?)null, "", "🕊", new string('x', 5000),
            true, false, 0, -1, long.MinValue, ulong.MaxValue, 1.5, 1e300,
            new JRaw("[1, 2]"), new JRaw("\"\u009b\""), JsonText.Parse("123456789012345678901234567890"), JsonText.Parse("""{"a":[null,"\u2028"]}"""),
            new JObject(), JsonText.Parse("""{"":{},"\"\u009b":{"a":null,"b":"\n"},"c":true,"d":1.5}"""), new JObject { ["raw"] = new JRaw("[ ]") },
        ];

        foreach (JToken? value in values)
            AssertAsJsonNet("value", value);
    }

    [Fact]
    public void Line_without_a_peer_has_no_peer_field() =>
        Assert.Equal("""{"event":"ready","timestamp":1700000000123}""", EventLine.Of(At, "ready", peer: null));

    private static void AssertAsJsonNet(string name, JToken? value)
    {
        JObject expected = new()
        {
            ["event"] = "message",
            ["timestamp"] = At.ToUnixTimeMilliseconds(),
            ["peer"] = Peer.ToString(),
            [name] = value,
            ["last"] = 1,
        };

        Assert.Equal(JsonText.Of(expected), EventLine.Of(At, "message", Peer, (name, value), ("last", 1)));
    }
}
