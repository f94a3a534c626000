namespace PeerPigeon.StoredState.Tests;

/// <summary>Documents of every kind at their owner and at a reader, in the networks "shop" (open) and "family" (private).</summary>
public sealed class Release020Tests() : SampleTests("0.2.0")
{
    private static readonly string Large = string.Concat(Enumerable.Repeat("0123456789", 10_000));

    protected override DateTimeOffset Written => DateTimeOffset.FromUnixTimeMilliseconds(1_798_299_409_926);

    [Theory]
    [InlineData("shop", "owner")]
    [InlineData("shop", "reader")]
    [InlineData("family", "owner")]
    [InlineData("family", "reader")]
    public async Task Disk_has_its_listed_content(string network, string name) =>
        Sample.AssertListing($"{network}-{name}", await Listing.OfAsync(await StartAsync(network, name)));

    [Theory]
    [InlineData("shop")]
    [InlineData("family")]
    public async Task Stored_documents_reach_a_newcomer_and_can_be_changed(string network)
    {
        IPeerPigeonMesh owner = await StartAsync(network, "owner");
        IPeerPigeonMesh reader = await StartAsync(network, "reader");
        IPeerPigeonMesh newcomer = await StartAsync(network, "newcomer");
        await AssertDocumentsAsync(owner.Storage, owner);
        await AssertDocumentsAsync(reader.Storage, owner);
        Assert.Equal("for one", await owner.Storage.GetAsync<string>("secret"));
        Assert.Equal("for two", await reader.Storage.GetAsync<string>("granted", Of(owner)));

        await Task.WhenAll(owner.ConnectAsync(), reader.ConnectAsync(), newcomer.ConnectAsync());
        await EventuallyAsync(() => AssertDocumentsAsync(newcomer.Storage, owner));

        await newcomer.Storage.Counter("visits").AddAsync();
        await owner.Storage.Counter("visits").AddAsync();
        await newcomer.Storage.Set("fruit").RemoveAsync(7);
        await newcomer.Storage.UpdateAsync("again", _ => "changed");
        await EventuallyAsync(async () =>
        {
            Assert.Equal(44, await reader.Storage.Counter("visits").GetAsync());
            Assert.Equal(["pear"], await ElementsAsync(reader.Storage, "fruit"));
            Assert.Equal("changed", await reader.Storage.GetAsync<string>("again"));
        });

        await AssertEncryptedMessageArrivesAsync(owner, reader);
        Assert.Empty(owner.GetStatus().StorageLosses);
        Assert.Empty(reader.GetStatus().StorageLosses);
    }

    private static async Task AssertDocumentsAsync(IMeshStorage storage, IPeerPigeonMesh owner)
    {
        Document? notice = await storage.GetAsync("notice", Of(owner));
        Assert.NotNull(notice);
        Assert.True(notice.Verified);
        Assert.True((bool?)notice.Value["open"]);
        Assert.Equal("as it was", await storage.GetAsync<string>("charter", Of(owner) with { Space = DocumentSpace.Frozen }));
        Assert.Equal(Large, await storage.GetAsync<string>("large"));
        Assert.Null(await storage.GetAsync("gone"));
        Assert.Equal("second life", await storage.GetAsync<string>("again"));
        await AssertCollectionsAsync(storage, "stock", "fruit", ["7", "pear"], "visits");
    }

    private static async Task AssertEncryptedMessageArrivesAsync(IPeerPigeonMesh sender, IPeerPigeonMesh receiver)
    {
        using CancellationTokenSource timeout = new(TestTimeouts.Mesh);
        ValueTask<MeshMessage> arrival = receiver.ReadMessagesAsync(16, timeout.Token).FirstAsync(timeout.Token);

        await sender.SendDirectMessageAsync(receiver.PeerId, 42, new() { RequireEncryption = true }, timeout.Token);

        MeshMessage message = await arrival;
        Assert.Equal((true, 42), (message.Encrypted, message.GetContent<int>()));
    }

    private Task<IPeerPigeonMesh> StartAsync(string network, string name) => Sample.AddMachine(name, state: $"{network}-{name}")
        .InNetwork(network, network == "family" ? File.ReadAllText(Sample.PathOf("family.key")) : null)
        .StartOfflineAsync();
}
