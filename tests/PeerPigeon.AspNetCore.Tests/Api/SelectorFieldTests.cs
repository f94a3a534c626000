using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore.Tests.Api;

public sealed class SelectorFieldTests
{
    [Fact]
    public async Task Call_with_an_unknown_field_is_refused_and_sends_nothing()
    {
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync();
        var handled = 0;
        await using IAsyncDisposable handler = peers.Second.Handle<int, int>("reboot", (_, _) => Task.FromResult(Interlocked.Increment(ref handled)));
        await peers.LinkedAsync();
        (string Method, string Path, string? Body, string Named)[] slips =
        [
            ("POST", "ask", """{"topic":"reboot","content":1,"To":"till"}""", "'To'"),
            ("POST", "ask", """{"topic":"reboot","content":1,"to":null,"device":"till"}""", "'device'"),
            ("POST", "ask?tag=a%3Db", """{"topic":"reboot","content":1}""", "'tag' is not a query parameter"),
            ("POST", "ask/all", """{"topic":"reboot","content":1,"selector":"a=b"}""", "'selector'"),
            ("POST", "ask/all", """{"topic":"reboot","content":1,"tag":"role!=till"}""", "operator"),
            ("POST", "ask/all", """{"topic":"reboot","content":1,"tag":"role=till,site=north"}""", "list"),
            ("POST", "publish", """{"topic":"reboot","content":1,"to":"till"}""", "'to'"),
            ("POST", "publish?to=till", """{"topic":"reboot","content":1}""", "'to' is not a query parameter"),
            ("POST", "messages", """{"content":"secret","peer_id":"till"}""", "'peer_id'"),
            ("POST", "messages", """{"content":"secret","gruop":"staff"}""", "'gruop'"),
            ("POST", "messages?recipient=till", """{"content":"secret"}""", "'recipient' is not a query parameter"),
            ("PUT", $"dht/salary?reader={peers.Second.PeerId}", "1", "'reader'"),
            ("DELETE", $"storage/plan?Owner={peers.Second.PeerId}", null, "'Owner'"),
            ("DELETE", "storage/plan?Space=shared", null, "'Space'"),
            ("PUT", "dht/salary?Space=private", "1", "'Space'"),
            ("PUT", "dht/salary?home_only", "1", "'home_only'"),
            ("GET", "dht/salary?homeOnyl", null, "'homeOnyl'"),
            ("POST", "messages", """{"content":"secret","requireEncription":true}""", "'requireEncription'"),
            ("POST", "messages", $$"""{"content":1,"to":"{{peers.Second.PeerId}}","RequireEncryption":true}""", "'RequireEncryption'"),
            ("PUT", "storage/plan?copy=1", "1", "'copy'"),
            ("POST", "sets/staff?delete", "1", "'delete'"),
        ];

        foreach ((string method, string path, string? body, string named) in slips)
        {
            JToken problem = (await peers.Host.SendAsync(method, $"/api/{path}", 400, body)).Body;
            Assert.Contains(named, (string?)problem["detail"], StringComparison.Ordinal);
        }

        await peers.Host.SendAsync("DELETE", "/api/storage/plan", 400, """{"ifVersion":"1"}""");
        string addressed = $$"""{"topic":"reboot","content":1,"to":"{{peers.Second.PeerId}}"}""";
        Assert.Equal(1, (int)(await peers.Host.SendAsync("POST", "/api/ask", 200, addressed)).Body["content"]!);
    }
}
