namespace PeerPigeon.StoredState.Tests;

/// <summary>
/// An office and a till in the networks "shop" (open) and "family" (private, with entries under two message keys), and an export. In each network,
/// two durable messages wait for the till, as documents: one on both disks, and one only on the office's.
/// </summary>
public sealed class Release030Tests() : SampleTests("0.3.0")
{
    private static readonly string Large = string.Concat(Enumerable.Repeat("0123456789", 6_600));
    private static readonly Price Tea = new("tea", 12.50m, 9_007_199_254_740_993, new(2026, 12, 28, 9, 30, 0, TimeSpan.FromHours(2)));

    protected override DateTimeOffset Written => FactsOf("shop").Expires.AddDays(-365);

    [Theory]
    [InlineData("shop", "office")]
    [InlineData("shop", "till")]
    [InlineData("family", "office")]
    [InlineData("family", "till")]
    public async Task Disk_has_its_listed_content(string network, string name)
    {
        IPeerPigeonMesh mesh = await Peer(network, name).StartOfflineAsync();

        Sample.AssertListing($"{network}-{name}", await Listing.OfAsync(mesh));

        // Records can only be read in a network, in which this peer is alone.
        await mesh.ConnectAsync();
        await EventuallyAsync(async () => Assert.Equal(7, await mesh.Dht.GetAsync<int>("score")));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("family")]
    public async Task Stored_documents_reach_a_newcomer_and_can_be_changed(string network)
    {
        IPeerPigeonMesh office = await Peer(network, "office").StartOfflineAsync();
        IPeerPigeonMesh till = await Peer(network, "till").StartOfflineAsync();
        await AssertDocumentsAsync(office.Storage, office);
        await AssertDocumentsAsync(till.Storage, office);
        Assert.Equal("for one", await office.Storage.GetAsync<string>("secret"));
        Assert.Equal("for two", await till.Storage.GetAsync<string>("granted", Of(office)));
        await AssertFailsAsync(MeshErrors.NotReadable, () => till.Storage.GetAsync("revoked", Of(office)));

        await Task.WhenAll(office.ConnectAsync(), till.ConnectAsync());
        IMeshStorage kiosk = (await Peer(network, "kiosk").StartOnlineAsync()).Storage;
        await EventuallyAsync(() => AssertDocumentsAsync(kiosk, office));
        await EventuallyAsync(async () => Assert.Equal("only on this disk", await kiosk.GetAsync<string>("unsent")));

        await kiosk.Counter("visits").AddAsync();
        await office.Storage.Counter("visits").AddAsync();
        await kiosk.Set("fruit").RemoveAsync(7);
        await kiosk.StoreAsync("motto", "settled", new StoreOptions { Space = DocumentSpace.Shared });
        await kiosk.DeleteAsync("again");
        await EventuallyAsync(async () =>
        {
            Assert.Equal(44, await till.Storage.Counter("visits").GetAsync());
            Assert.Equal(["pear"], await ElementsAsync(till.Storage, "fruit"));
            Assert.Null(await till.Storage.GetAsync("again"));
            Document? motto = await till.Storage.GetAsync("motto");
            Assert.Equal(("settled", 0), (motto?.GetValue<string>(), motto?.Conflicts.Length));
        });
        Assert.Empty(office.GetStatus().StorageLosses);
        Assert.Empty(till.GetStatus().StorageLosses);
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("family")]
    public async Task Waiting_messages_arrive_once_and_before_a_new_one(string network)
    {
        NetworkFacts facts = FactsOf(network);
        IPeerPigeonMesh office = await Peer(network, "office").StartOfflineAsync();
        IPeerPigeonMesh till = await Peer(network, "till").StartOfflineAsync();
        Assert.Equal((facts.Office, facts.Till), (office.PeerId.ToString(), till.PeerId.ToString()));

        // The office is offline, so it knows the name only from its disk.
        EnqueuedMessage third = await office.EnqueueAsync(To.Name("till"), "orders.new", new Order(3), Month);
        Assert.Equal(till.PeerId, third.To);

        ReceiveOrders(till);
        await Task.WhenAll(office.ConnectAsync(), till.ConnectAsync());
        await Task.WhenAll(facts.Messages.Append(third.MessageId).Select(id => AssertHandledAsync(office, id)));

        await Deliveries.AssertAsync([["1 from office", "2 from office", "3 from office"]]);
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("family")]
    public async Task Waiting_message_on_the_disk_of_its_addressee_arrives_without_its_sender(string network)
    {
        ReceiveOrders(await Peer(network, "till").WithShortCatchUp().StartOfflineAsync());

        await Deliveries.AssertAsync("1 from office");
    }

    [Fact]
    public async Task Export_is_imported_into_another_network()
    {
        // The reader of a private document has to be known in the new network, so the till moves there with only its identity.
        Directory.CreateDirectory(Sample.PathOf("elsewhere-till"));
        File.Copy(Sample.PathOf("shop-till/peer.json"), Sample.PathOf("elsewhere-till/peer.json"));
        TestMachine importer = Peer("elsewhere", "heir");
        IPeerPigeonMesh heir = await importer.StartOnlineAsync();
        IPeerPigeonMesh till = await Peer("elsewhere", "till").StartOnlineAsync();
        await FormEmptyNetworkAsync(heir, till);

        await importer.ImportAsync(Sample.PathOf("shop-backup.jsonl"));

        await EventuallyAsync(() => AssertValuesAsync(till.Storage, heir));
        await EventuallyAsync(async () => Assert.Equal("for two", await till.Storage.GetAsync<string>("granted", Of(heir))));
        Assert.Equal("for one", await heir.Storage.GetAsync<string>("secret"));
    }

    private static async Task AssertDocumentsAsync(IMeshStorage storage, IPeerPigeonMesh owner)
    {
        await AssertValuesAsync(storage, owner);
        Document? motto = await storage.GetAsync("motto");
        Assert.NotNull(motto);
        Assert.Equal("earlier", Assert.Single(motto.Conflicts).GetValue<string>());
        Assert.Equal(2, (int)Assert.Single(await storage.Map("stock").GetConflictsAsync("apple")));
    }

    /// <summary>Checks what an export has too, which is everything but the conflicts.</summary>
    private static async Task AssertValuesAsync(IMeshStorage storage, IPeerPigeonMesh owner)
    {
        Document? price = await storage.GetAsync("price", Of(owner));
        Assert.Equal((Tea, true), (price?.GetValue<Price>(), price?.Verified));
        Assert.Equal("as it was", await storage.GetAsync<string>("charter", Of(owner) with { Space = DocumentSpace.Frozen }));
        Document? lease = await storage.GetAsync("lease");
        Assert.Equal("a long time", lease?.GetValue<string>());
        Assert.NotNull(lease?.Expires);
        Assert.Equal(Large, await storage.GetAsync<string>("large"));
        Assert.Null(await storage.GetAsync("gone"));
        Assert.Equal("second life", await storage.GetAsync<string>("again"));
        Assert.Equal("later", await storage.GetAsync<string>("motto"));
        await AssertCollectionsAsync(storage, "stock", "fruit", ["7", "pear"], "visits");
    }

    private void ReceiveOrders(IPeerPigeonMesh mesh) => mesh.Handle<Order, bool>("orders.*", (order, message, _) =>
    {
        Deliveries.Add($"{order.Number} from {message.FromName}");
        return Task.FromResult(true);
    });

    private NetworkFacts FactsOf(string network) => Sample.ReadJson<NetworkFacts>($"{network}.json");

    private TestMachine Peer(string network, string name) => Sample.AddMachine(name, state: $"{network}-{name}")
        .InNetwork(network, network == "family" ? File.ReadAllText(Sample.PathOf("family.key")) : null);

    private sealed record NetworkFacts(string Office, string Till, string[] Messages, DateTimeOffset Expires);
}
