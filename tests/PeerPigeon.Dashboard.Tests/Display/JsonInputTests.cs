using PeerPigeon.Dashboard.Display;

namespace PeerPigeon.Dashboard.Tests.Display;

public sealed class JsonInputTests
{
    [Theory]
    [InlineData("{\"a\": 1}", false)]
    [InlineData("  [1, 2] ", false)]
    [InlineData("\"text\"", false)]
    [InlineData("3", false)]
    [InlineData("hello", false)]
    [InlineData("", false)]
    [InlineData("he said \"no\"", false)]
    [InlineData("{a: 1}", true)]
    [InlineData("[1, 2", true)]
    [InlineData("\"a\": 1}", true)]
    [InlineData("a: 1}", true)]
    [InlineData("{\"a\": 1,}", true)]
    public void Malformed_JSON_is_distinguished_from_plain_text(string typed, bool isBroken) =>
        Assert.Equal(isBroken, JsonInput.Fault(typed) is not null);
}
