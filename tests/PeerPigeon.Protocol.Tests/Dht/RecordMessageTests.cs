namespace PeerPigeon.Protocol.Tests;

public sealed class RecordMessageTests
{
    [Fact]
    public void Batch_keeps_each_message_unchanged()
    {
        RecordMessage[] messages = [new RecordMessage.Find(7, "team:a"), new RecordMessage.Watch(8, "team:b", 60_000)];

        RawJson content = new RecordMessage.Batch([.. messages.Select(message => message.Encode())]).Encode();

        Assert.Equal(
            """{"kind":"batch","request":0,"messages":[{"kind":"find","request":7,"key":"team:a"},{"kind":"watch","request":8,"key":"team:b","lease":60000}]}""",
            content.ToString());
        Assert.True(RecordMessage.TryRead(content, out RecordMessage? read, out _));
        Assert.Equal(messages, Assert.IsType<RecordMessage.Batch>(read).Messages.Select(Read));
    }

    [Theory]
    [InlineData("9007199254740991", true)]
    [InlineData("9007199254740991.0", true)]
    [InlineData("9007199254740992", false)]
    [InlineData("9223372036854775808", false)]
    public void Request_number_is_a_safe_integer(string number, bool isSafe)
    {
        byte[] utf8 = System.Text.Encoding.UTF8.GetBytes($$"""{"kind":"find","request":{{number}},"key":"team:a"}""");
        Assert.True(RawJson.TryParse(utf8, ProtocolLimits.Default, out RawJson content, out _));

        Assert.Equal(isSafe, RecordMessage.TryRead(content, out RecordMessage? read, out _));
        Assert.Equal(isSafe ? (1L << 53) - 1 : null, read?.Request);
    }

    [Fact]
    public void Busy_names_the_request_and_the_pause()
    {
        RawJson content = new RecordMessage.Busy(7, 250).Encode();

        Assert.Equal("""{"kind":"busy","request":7,"after":250}""", content.ToString());
        Assert.Equal(new RecordMessage.Busy(7, 250), Read(content));
    }

    [Theory]
    [InlineData("""{"kind":"batch","request":0,"messages":{}}""")]
    [InlineData("""{"kind":"busy","request":7,"after":-1}""")]
    [InlineData("""{"kind":"busy","request":7,"after":"soon"}""")]
    public void Malformed_field_is_rejected_with_a_reason(string content)
    {
        Assert.True(RawJson.TryParse(System.Text.Encoding.UTF8.GetBytes(content), ProtocolLimits.Default, out RawJson json, out _));

        Assert.False(RecordMessage.TryRead(json, out _, out Rejection rejection));
        Assert.NotEqual(RejectReason.None, rejection.Reason);
    }

    private static RecordMessage Read(RawJson content)
    {
        Assert.True(RecordMessage.TryRead(content, out RecordMessage? message, out Rejection rejection), rejection.Detail);
        return message;
    }
}
