namespace PeerPigeon.Protocol.Tests;

public class SealedContentTests
{
    private static readonly SealedContent Example = new("0123456789abcdef", new byte[] { 4, 5 }, 7, new byte[] { 1, 2, 3 });

    [Fact]
    public void Sealed_content_round_trips()
    {
        foreach (SealedContent content in (SealedContent[])[Example, Example with { IsPacked = true }])
        {
            Assert.True(SealedContent.TryRead(content.Encode(), out SealedContent? read));
            Assert.Equal(content.Encode().ToString(), read.Encode().ToString());
        }
    }

    [Theory]
    [InlineData("""{"sealed":{}}""")]
    [InlineData("""{"sealed":true}""")]
    [InlineData("""{"sealed":{"key":"short","share":"BAU","number":7,"data":"AQID"}}""")]
    [InlineData("""{"sealed":{"key":"0123456789abcdef","share":"BAU","number":-1,"data":"AQID"}}""")]
    [InlineData("""{"sealed":{"key":"0123456789abcdef","share":"B!U","number":7,"data":"AQID"}}""")]
    [InlineData("""{"text":"hello"}""")]
    [InlineData("\"sealed\"")]
    public void Other_content_is_not_parsed_as_sealed(string json) => Assert.False(SealedContent.TryRead(Golden.Json(json), out _));
}
