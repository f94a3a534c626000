namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>Services in an existing Akka.Cluster share one hub.</summary>
[Trait("Tier", "Commit")]
public sealed class RealClusterTests
{
    [Fact]
    public async Task Clients_of_two_services_find_each_other()
    {
        await using RealNode first = await RealNode.StartAsync();
        await using RealNode second = await RealNode.StartAsync(first);
        Assert.Equal("order 7", await first.AskOrderAsync(7));
        Assert.Equal("order 7", await second.AskOrderAsync(7));
        Client alice = await new Client(first.Gate, Id(1)).JoinAsync("gaming");
        Client bob = await new Client(second.Gate, Id(2)).JoinAsync("gaming");
        Client carol = await new Client(second.Gate, Id(3)).JoinAsync("work");

        await alice.HearAsync("peer-discovered", frame => (string?)frame["data"]!["peerId"] == bob.Id);
        await bob.HearAsync("peer-discovered", frame => (string?)frame["data"]!["peerId"] == alice.Id);
        for (var i = 0; i < 20; i++)
            await alice.OfferAsync(bob, "gaming", $"{i}");
        await bob.HearAsync("offer", frame => (string?)frame["data"]!["sdp"] == "19");

        Assert.Equal(Enumerable.Range(0, 20).Select(i => $"{i}"), bob.Of("offer").Select(frame => (string?)frame["data"]!["sdp"]));
        // JoinAsync only sends the announce. The pong shows that the hub has handled it.
        await carol.SendTextAsync("""{"type":"ping"}""");
        await carol.HearAsync("pong");
        Assert.Empty(carol.Of("peer-discovered"));
        Assert.Equal([("gaming", 2), ("work", 1)], (await first.Gate.GetNetworksAsync()).Select(network => (network.Name.Value, network.Peers)));
    }

    private static string Id(int number) => number.ToString("x40", null);
}
