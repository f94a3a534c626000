namespace PeerPigeon.AspNetCore.Tests.Api;

public sealed class RecordDeletionTests
{
    [Theory]
    [InlineData("owned=true", false)]
    [InlineData("space=private", false)]
    [InlineData("space=frozen", false)]
    [InlineData("space=private", true)]
    public async Task Query_that_wrote_an_owned_record_deletes_it_and_keeps_the_plain_one(string query, bool usesFullKey)
    {
        await using TwoPeers peers = await TwoPeers.StartAsync();
        await peers.LinkedAsync();
        await peers.Host.SendAsync("PUT", "/api/dht/score", 200, "1");
        string fullKey = Uri.EscapeDataString((string)(await peers.Host.SendAsync("PUT", $"/api/dht/score?{query}", 200, "2")).Body["key"]!);

        await peers.Host.SendAsync("DELETE", $"/api/dht/{(usesFullKey ? fullKey : "score")}?{query}", 200);

        await peers.Host.SendAsync("GET", $"/api/dht/{fullKey}", 404);
        Assert.Equal(1, (int?)(await peers.Host.SendAsync("GET", "/api/dht/score", 200)).Body["value"]);
    }
}
