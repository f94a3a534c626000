using Newtonsoft.Json.Linq;

namespace PeerPigeon.Interop.Tests;

/// <summary>
/// A native hub federated with a PeerPigeon 1.1.3 hub. Their clients find each other, and neither hub can take over the other's clients.
/// </summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class FederationTests(FederationTests.FederatedHub original) : IClassFixture<FederationTests.FederatedHub>
{
    /// <summary>The 1.1.3 server in federated hub mode.</summary>
    public sealed class FederatedHub : OriginalHub
    {
        /// <inheritdoc />
        protected override string[] Arguments => ["--hub"];
    }

    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Clients_of_both_hubs_find_each_other_and_signals_pass_both_ways()
    {
        await using PigeonProcess hub = await StartHubAsync();
        Uri native = AddressOf(hub);
        await using RawPeer there = await RawPeer.JoinAsync(original.Address, "team");
        await using RawPeer here = await JoinWhereAsync(native, "team", there.Id);

        await there.ExpectAsync("peer-discovered", message => (string?)message["data"]!["peerId"] == here.Id);
        await here.OfferAsync(there.Id, "team", "from here");
        await there.OfferAsync(here.Id, "team", "from there");
        Assert.Equal((here.Id, "from here"), SenderAndSdp(await there.ExpectAsync("offer")));
        Assert.Equal((there.Id, "from there"), SenderAndSdp(await here.ExpectAsync("offer")));

        await using RawPeer stranger = await RawPeer.JoinAsync(native, "other team");
        await stranger.PingAsync();
        Assert.False(stranger.HasReceived("peer-discovered", there.Id));

        await there.CloseAsync();
        await here.ExpectAsync("peer-disconnected", message => (string?)message["data"]!["peerId"] == there.Id);
    }

    [Fact]
    public async Task Client_of_the_native_hub_keeps_its_id_when_the_legacy_hub_announces_the_same_id()
    {
        await using PigeonProcess hub = await StartHubAsync();
        Uri native = AddressOf(hub);
        await using RawPeer here = await RawPeer.JoinAsync(native, "team");
        await using RawPeer rival = await RawPeer.ConnectAsync(original.Address, here.Id);
        await rival.AnnounceAsync("team");
        await using RawPeer witness = await RawPeer.JoinAsync(original.Address, "team");
        await using RawPeer friend = await JoinWhereAsync(native, "team", witness.Id);

        await friend.OfferAsync(here.Id, "team", "for the one who was first");

        Assert.Equal((friend.Id, "for the one who was first"), SenderAndSdp(await here.ExpectAsync("offer")));
    }

    private static (string?, string?) SenderAndSdp(JObject offer) => ((string?)offer["fromPeerId"], (string?)offer["data"]!["sdp"]);

    private static Uri AddressOf(PigeonProcess hub) => new UriBuilder((string)hub.Events[0]["listen"]![0]!) { Scheme = "ws" }.Uri;

    // The hubs take a moment to connect. A client that joins afterwards is introduced to the peers of both.
    private static async Task<RawPeer> JoinWhereAsync(Uri hub, string network, string other) => await Polling.UntilAsync(
        async () =>
        {
            RawPeer peer = await RawPeer.JoinAsync(hub, network);
            if (peer.HasReceived("peer-discovered", other))
                return peer;
            await peer.DisposeAsync();
            return null;
        },
        HangGuard, "client of the other hub");

    private async Task<PigeonProcess> StartHubAsync()
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, $"peerpigeon.hub.foreign-hubs = [\"{original.Address}\"]");
        return await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0", "--config", file);
    }
}
