namespace PeerPigeon.Protocol.Tests;

/// <summary>The messages between document partners.</summary>
public sealed class DocumentMessageTests
{
    [Fact]
    public void Versions_are_written_as_place_id_and_size()
    {
        DocumentMessage message = new(DocumentStep.Changes, [], [], [])
        {
            Session = 7, Position = 3, Versions = [new(Place: 1, Id: 2, Size: 600, IsExempt: true)], IsPartial = true,
        };

        RawJson json = message.Encode();

        Assert.Equal("""{"step":"changes","session":7,"position":3,"versions":"AAAAAAAAAAEAAAAAAAAAAoAAAlg","partial":true}""", json.ToString());
        Assert.True(DocumentMessage.TryRead(json, out DocumentMessage? read, out _));
        Assert.Equal(message.Versions.ToArray(), read.Versions);
    }

    [Theory]
    [InlineData(27, RawJsonKind.Object)]
    [InlineData(28, RawJsonKind.String)]
    internal void Entry_that_is_too_deep_for_a_frame_travels_as_a_string(int depth, RawJsonKind kind)
    {
        RawJson entry = Golden.Json($$"""{"value":{{new string('[', depth)}}{{new string(']', depth)}}}""");

        RawJson json = new DocumentMessage(DocumentStep.Fetched, [], [], [entry]).Encode();

        Assert.Equal(kind == RawJsonKind.String, json.ToString().Contains("\"entries\":[\"", StringComparison.Ordinal));
        Assert.True(DataFrameCodec.TryDecode(
            new LinkControl.Records(new RecordMessage.Documents(json).Encode()).Encode(), ProtocolLimits.Default, out _, out _));
        Assert.True(DocumentMessage.TryRead(json, out DocumentMessage? read, out _));
        Assert.Equal(entry, Assert.Single(read.Entries));
    }

    [Theory]
    [InlineData("""{"step":"changes","versions":"AAAA"}""")]
    [InlineData("""{"step":"changes","versions":[1]}""")]
    [InlineData("""{"step":"changes","position":-1}""")]
    [InlineData("""{"step":"compare","interest":3}""")]
    [InlineData("""{"step":"compare","room":"much"}""")]
    [InlineData("""{"step":"found","peers":["nobody"]}""")]
    public void Malformed_message_is_refused(string json) => Assert.False(DocumentMessage.TryRead(Golden.Json(json), out _, out _));
}
