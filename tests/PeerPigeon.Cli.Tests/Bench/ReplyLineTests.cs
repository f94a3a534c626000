using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Cli.Tests.Bench;

public class ReplyLineTests
{
    [Theory]
    [InlineData("""{"event":"reply","timestamp":1,"peer":"aa","id":12,"ok":true,"result":{"key":"k","value":"xx"}}""", 12, null)]
    [InlineData("""{"event":"reply","timestamp":1,"peer":"aa","id":3,"ok":true,"result":null}""", 3, ReplyLine.NotFound)]
    [InlineData("""{"event":"reply","timestamp":1,"peer":"aa","id":4,"ok":false,"error":{"code":"timeout","message":"too late"}}""", 4, "timeout")]
    public void Reply_yields_the_command_id_and_the_error_code(string line, int id, string? fault) =>
        Assert.Equal(new ReplyLine(id, fault), ReplyLine.Of(line));

    [Fact]
    public void Other_events_are_not_replies() =>
        Assert.Null(ReplyLine.Of("""{"event":"message","timestamp":1,"peer":"aa","content":"\"id\":1,\"ok\":true"}"""));
}
