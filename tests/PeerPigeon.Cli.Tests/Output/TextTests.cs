using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.Cli.Tests.Output;

public class TextTests
{
    [Theory]
    [InlineData("plain", "plain")]
    [InlineData("\u001b[2J\u001b]0;title\u0007", "\\u001b[2J\\u001b]0;title\\u0007")]
    [InlineData("a\r\nb", "a\\u000d\\u000ab")]
    [InlineData("user\u202egnp.exe", "user\\u202egnp.exe")]
    [InlineData("\u009b31m", "\\u009b31m")]
    [InlineData("grüße 🕊", "grüße 🕊")]
    public void Control_characters_in_untrusted_text_are_escaped(string text, string shown) => Assert.Equal(shown, Printable.Of(text));

    [Fact]
    public void Half_a_surrogate_pair_survives_as_an_escape()
    {
        string line = JsonText.Of(new JObject { ["content"] = "a\ud83d🕊\udd4a" });

        Assert.Equal("""{"content":"a\ud83d🕊\udd4a"}""", line);
        Assert.Equal("a\ud83d🕊\udd4a", (string?)JsonText.Parse(line)["content"]);
    }

    [Fact]
    public void JSON_line_escapes_control_characters_losslessly()
    {
        string all = string.Concat(Enumerable.Range(0, 0x2100).Select(code => (char)code));
        string line = JsonText.Of(new JObject { [all] = all, ["id"] = new JRaw("\"\u009b31m\"") });

        Assert.DoesNotContain(line, character => char.IsControl(character) || character == '\u202e');
        JToken read = JsonText.Parse(line);
        Assert.Equal((all, "\u009b31m"), ((string?)read[all], (string?)read["id"]));
    }

    [Theory]
    [InlineData("\"2026-01-01T00:00:00Z\"")]
    [InlineData("123456789012345678901234567890")]
    [InlineData("{\"a\":[1,2.5,null,true]}")]
    public void JSON_values_round_trip(string json) => Assert.Equal(json, JsonText.Of(JsonText.Parse(json)));

    [Theory]
    [InlineData("hello", "\"hello\"")]
    [InlineData("{\"n\":1}", "{\"n\":1}")]
    [InlineData("\"1\"", "\"1\"")]
    [InlineData("1e400", "\"1e400\"")]
    [InlineData("[1,", "\"[1,\"")]
    public void Typed_value_is_JSON_or_else_a_string(string typed, string json) => Assert.Equal(json, JsonText.Of(JsonText.Typed(typed)));

    [Fact]
    public void Too_deeply_nested_JSON_is_not_treated_as_a_string()
    {
        Assert.Equal(JTokenType.Array, JsonText.Typed(new string('[', 64) + new string(']', 64)).Type);
        Assert.Contains(
            "; flatten it, or put it in quotes",
            Assert.Throws<MeshException>(() => JsonText.Typed(new string('[', 65) + new string(']', 65))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Number_outside_the_double_range_is_refused() => Assert.Throws<FormatException>(() => JsonText.Parse("[1e999]"));

    [Theory]
    [InlineData("jion", "join")]
    [InlineData("netwroks", "networks")]
    [InlineData("dmo", "demo")]
    [InlineData("xyzzy", null)]
    public void Only_a_similar_name_is_suggested(string typed, string? suggested) =>
        Assert.Equal(suggested, NearName.Of(typed, ["demo", "hub", "join", "networks"]));
}
