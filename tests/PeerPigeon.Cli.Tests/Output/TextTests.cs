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
    public void Nothing_from_a_stranger_steers_the_terminal(string text, string shown) => Assert.Equal(shown, Printable.Of(text));

    [Fact]
    public void Half_a_surrogate_pair_survives_as_an_escape()
    {
        string line = JsonText.Of(new JObject { ["content"] = "a\ud83d🕊\udd4a" });

        Assert.Equal("""{"content":"a\ud83d🕊\udd4a"}""", line);
        Assert.Equal("a\ud83d🕊\udd4a", (string?)JsonText.Parse(line)["content"]);
    }

    [Fact]
    public void No_character_of_a_JSON_line_steers_the_terminal_and_none_is_lost()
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
    public void Values_come_back_as_they_went(string json) => Assert.Equal(json, JsonText.Of(JsonText.Parse(json)));

    [Theory]
    [InlineData("hello", "\"hello\"")]
    [InlineData("{\"n\":1}", "{\"n\":1}")]
    [InlineData("\"1\"", "\"1\"")]
    [InlineData("1e400", "\"1e400\"")]
    [InlineData("[1,", "\"[1,\"")]
    public void What_is_typed_is_JSON_or_else_a_text(string typed, string json) => Assert.Equal(json, JsonText.Of(JsonText.Typed(typed)));

    [Fact]
    public void JSON_that_nests_too_deeply_does_not_become_a_text()
    {
        Assert.Equal(JTokenType.Array, JsonText.Typed(new string('[', 64) + new string(']', 64)).Type);
        Assert.Contains(
            "; flatten it, or put it in quotes",
            Assert.Throws<MeshException>(() => JsonText.Typed(new string('[', 65) + new string(']', 65))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_number_that_no_double_holds_is_refused() => Assert.Throws<FormatException>(() => JsonText.Parse("[1e999]"));

    [Theory]
    [InlineData("jion", "join")]
    [InlineData("netwroks", "networks")]
    [InlineData("dmo", "demo")]
    [InlineData("xyzzy", null)]
    public void A_near_name_is_suggested_and_a_far_one_is_not(string typed, string? suggested) =>
        Assert.Equal(suggested, NearName.Of(typed, ["demo", "hub", "join", "networks"]));
}
