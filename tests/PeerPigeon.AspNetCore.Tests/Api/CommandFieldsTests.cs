using System.Text;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore.Tests;

public sealed class CommandFieldsTests
{
    [Theory]
    [InlineData("\"\"", "")]
    [InlineData("\" plain \"", " plain ")]
    [InlineData("\"grüß 🕊\"", "grüß 🕊")]
    [InlineData("\"2026-01-02T03:04:05Z\"", "2026-01-02T03:04:05Z")]
    [InlineData("\"a\\\"b\\\\\\n\\u0041\"", "a\"b\\\nA")]
    public void String_is_parsed_correctly_with_and_without_escapes(string json, string expected)
    {
        CommandFields fields = CommandFields.Read(Encoding.UTF8.GetBytes($$"""{"value": {{json}} }"""), "line");

        Assert.Equal(expected, fields.Text("value"));
        Assert.Equal(JTokenType.String, fields.Value("value").Type);
    }
}
