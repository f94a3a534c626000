namespace PeerPigeon.StoredState.Tests;

/// <summary>
/// The managed network "chain", which was adopted from a private one, and an export. Its documents are in four buckets, under the adopted key and
/// the keys from before and after a removal. Every durable message has a header.
/// <code>
/// office   Admin and server. A message only on this disk, work, a handled message, an unsent cancellation, and two dead letters.
/// depot    Server. As custodian, a receipt, and the only copy of a message from "laptop", a demoted admin whose disk is gone.
/// till     Leaf. An unsent document, two messages in its inbox, of which the office has cancelled one, and an unsent one with a key.
/// stolen   Removed, and does not know it yet.
/// stall    Not admitted yet; its invitation is in network.json.
/// </code>
/// </summary>
public sealed class Release040Tests() : SampleTests("0.4.0")
{
    private static readonly Price Tea = new("tea", 12.50m, 9_007_199_254_740_993, new(2026, 12, 30, 9, 30, 0, TimeSpan.FromHours(2)));
    private static readonly CallOptions Tenant = new() { Headers = new Dictionary<string, string> { ["Tenant"] = "süd" } };

    protected override DateTimeOffset Written => Chain.Expires.AddDays(-365);

    private ChainFacts Chain => field ??= Sample.ReadJson<ChainFacts>("chain.json");

    [Theory]
    [InlineData("office")]
    [InlineData("depot")]
    [InlineData("till")]
    [InlineData("stolen")]
    public async Task Disk_has_its_listed_content(string name) =>
        Sample.AssertListing(name, await Listing.OfAsync(await Peer(name).StartOfflineAsync()));

    [Fact]
    public async Task Offline_members_have_their_roster_and_their_buckets_under_every_key()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();
        IPeerPigeonMesh depot = await Peer("depot").StartOfflineAsync();
        IPeerPigeonMesh till = await Peer("till").StartOfflineAsync();

        Assert.All([office, depot, till], mesh =>
        {
            Assert.Equal(["depot staff", "laptop staff", "office admin", "till printer+shop"], Members(mesh));
            Assert.All(mesh.Roster.GetSnapshot().Members, member => Assert.Equal(Chain.Ids[member.Name], member.PeerId.ToString()));
            Assert.Empty(Chain.Statements.Except(mesh.Roster.GetHistory().Where(statement => !statement.IsVoid).Select(statement => statement.Id)));
            Assert.True(mesh.Roster.Check(To.Name("till"), "write", "till").IsAllowed);
            Assert.False(mesh.Roster.Check(To.Name("till"), "write", "prices").IsAllowed);
        });
        await AssertAllBucketsAsync(office, office);
        await AssertAllBucketsAsync(depot, office);
        await AssertPricesAsync(till, office);
        Assert.Equal("for one", await office.Storage.Bucket("prices").GetAsync<string>("secret"));
    }

    [Fact]
    public async Task Offline_senders_remember_keys_and_outcomes()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();
        IPeerPigeonMesh till = await Peer("till").StartOfflineAsync();

        CallOptions firmware = Tenant with { DeduplicationKey = "image/7", MaxAttempts = 1 };
        AssertDuplicateOf(Chain.Messages["dead"], await office.EnqueueAsync(To.Name("till"), "jobs.firmware", new Order(7), Month, firmware));
        CallOptions sale = Tenant with { DeduplicationKey = "till/1041" };
        AssertDuplicateOf(Chain.Messages["sale"], await till.EnqueueAsync(To.Name("office"), "sales.till", new Order(1041), Month, sale));
        await AssertHandledAsync(office, Chain.Messages["handled"]);
        await AssertFailsAsync(MeshErrors.Cancelled, () => AssertHandledAsync(office, Chain.Messages["cancelled"]));
    }

    [Fact]
    public async Task Stored_messages_arrive_once_and_in_the_order_of_their_sender()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();
        IPeerPigeonMesh depot = await Peer("depot").StartOfflineAsync();
        IPeerPigeonMesh till = await Peer("till").WithShortCatchUp().StartOfflineAsync();
        Receive(office, "sales.*");
        Receive(till, "orders.*", "labels", "jobs.firmware");
        await Deliveries.AssertAsync("inbox: orders.new 1 from office (admin) for süd");

        // The till is still offline, so this receipt comes from the custodian.
        await Task.WhenAll(office.ConnectAsync(), depot.ConnectAsync());
        await AssertHandledAsync(office, Chain.Messages["receipt"]);

        await office.EnqueueAsync(To.Name("till"), "orders.new", new Order(5), Month, Tenant);
        await till.ConnectAsync();
        await Deliveries.AssertAsync(
            [["sender: orders.new 3 from office (admin) for süd", "new: orders.new 5 from office (admin) for süd"]],
            "custody: orders.new 2 from laptop (staff) for süd",
            "work: labels 4 from office (admin) for süd",
            "sale: sales.till 1041 from till (printer+shop) for süd");

        await office.Queue.RetryAsync(Chain.Messages["dead"]);
        await office.Queue.PurgeAsync(Chain.Messages["orphan"]);
        await Deliveries.AssertAsync("dead: jobs.firmware 7 from office (admin) for süd");
        await EventuallyAsync(async () =>
        {
            QueueUsage atOffice = await office.Queue.GetUsageAsync();
            QueueUsage atTill = await till.Queue.GetUsageAsync();
            Assert.All([.. atOffice.Outgoing, .. atTill.Incoming, .. atTill.Outgoing], depth => Assert.Equal(0, depth.Waiting));
        });
        Deliveries.AssertNoMore();
    }

    [Fact]
    public async Task Offline_inbox_runs_a_cancelled_message_but_not_a_handled_one_that_its_sender_repeats()
    {
        IPeerPigeonMesh till = await Peer("till").WithShortCatchUp().StartOfflineAsync();
        Receive(till, "orders.*", "jobs.*");
        await Deliveries.AssertAsync("inbox: orders.new 1 from office (admin) for süd", "cancelled: jobs.recall 0 from office (admin) for süd");

        // The custodian that has the receipt is away, so only the till's own record prevents a second run.
        IPeerPigeonMesh office = await Peer("office").StartOnlineAsync();
        await till.ConnectAsync();

        await AssertHandledAsync(office, Chain.Messages["receipt"]);
        await Deliveries.AssertAsync("sender: orders.new 3 from office (admin) for süd");
    }

    [Fact]
    public async Task Leaf_sends_its_unsent_document_and_obeys_the_stored_policy()
    {
        IPeerPigeonMesh office = await Peer("office").StartOnlineAsync();
        IPeerPigeonMesh till = await Peer("till").StartOnlineAsync();

        await EventuallyAsync(async () => Assert.Equal("only on this disk", await office.Storage.Bucket("till").GetAsync<string>("unsent")));
        await AssertFailsAsync(MeshErrors.Forbidden, () => till.PublishAsync("sales.kiosk", 1));
        await AssertFailsAsync(MeshErrors.Forbidden, () => till.Storage.Bucket("prices").StoreAsync("mine", 1, Shared));
    }

    [Fact]
    public async Task Removed_member_and_withdrawn_invitation_are_refused()
    {
        await Peer("office").StartOnlineAsync();

        IPeerPigeonMesh stolen = await Peer("stolen").StartOnlineAsync();
        IPeerPigeonMesh withdrawn = await Peer("withdrawn").StartOnlineAsync();

        await EventuallyAsync(() => Assert.Equal(MeshRoster.Admission.Removed, stolen.Roster.State));
        await EventuallyAsync(() => Assert.Equal(MeshRoster.Admission.Refused, withdrawn.Roster.State));
    }

    [Fact]
    public async Task Open_invitations_admit_newcomers_that_read_documents_under_every_key()
    {
        IPeerPigeonMesh office = await Peer("office").StartOnlineAsync();
        await Peer("depot").StartOnlineAsync();

        IPeerPigeonMesh[] newcomers = await Task.WhenAll(JoinAsync(Peer("stall")), JoinAsync(Peer("kiosk")));

        Assert.Contains("stall shop", Members(newcomers[0]));
        IPeerPigeonMesh kiosk = newcomers[1];
        Assert.Contains("kiosk shop", Members(kiosk));
        await EventuallyAsync(() => AssertPricesAsync(kiosk, office));

        await office.Storage.Bucket("prices").Counter("changes").AddAsync();
        await office.Storage.Bucket("prices").Set("offers").RemoveAsync("pear");
        await EventuallyAsync(async () =>
        {
            Assert.Equal(43, await kiosk.Storage.Bucket("prices").Counter("changes").GetAsync());
            Assert.Empty(await ElementsAsync(kiosk.Storage.Bucket("prices"), "offers"));
        });
    }

    [Fact]
    public async Task Recovery_key_replaces_the_admin()
    {
        IPeerPigeonMesh till = await Peer("till").StartOnlineAsync();
        TestMachine successor = Peer("depot");

        MeshRoster.Recover(successor.StatePath, Sample.PathOf("recovery.key"), remove: To.Name("office"));
        IPeerPigeonMesh depot = await JoinAsync(successor);

        await EventuallyAsync(() => Assert.Equal(["depot admin+staff", "laptop staff", "till printer+shop"], Members(till)));

        // The removal changes the message key once more.
        await depot.Storage.Bucket("prices").StoreAsync("recovered", true, Shared);
        await EventuallyAsync(async () => Assert.True(await till.Storage.Bucket("prices").GetAsync<bool>("recovered")));
    }

    [Fact]
    public async Task Export_is_imported_into_its_buckets_in_another_network()
    {
        TestMachine importer = Peer("heir").InNetwork("elsewhere");
        IPeerPigeonMesh heir = await importer.StartOnlineAsync();
        IPeerPigeonMesh shop = await Peer("shop").InNetwork("elsewhere").StartOnlineAsync();
        await FormEmptyNetworkAsync(heir, shop);

        await importer.ImportAsync(Sample.PathOf("chain-backup.jsonl"));

        await AssertAllBucketsAsync(heir, heir);
        Assert.Equal("for one", await heir.Storage.Bucket("prices").GetAsync<string>("secret"));
        Assert.Null(await heir.Storage.GetAsync("total"));
        await EventuallyAsync(() => AssertPricesAsync(shop, heir));
    }

    private static async Task AssertPricesAsync(IPeerPigeonMesh mesh, IPeerPigeonMesh owner)
    {
        Assert.Equal("from the private network", await mesh.Storage.GetAsync<string>("adopted"));
        IMeshStorage prices = mesh.Storage.Bucket("prices");
        Document? price = await prices.GetAsync("price", Of(owner));
        Assert.Equal((Tea, true), (price?.GetValue<Price>(), price?.Verified));
        Assert.Null(await prices.GetAsync("gone"));
        await AssertCollectionsAsync(prices, "fruit", "offers", ["pear"], "changes");
    }

    private static async Task AssertAllBucketsAsync(IPeerPigeonMesh mesh, IPeerPigeonMesh owner)
    {
        await AssertPricesAsync(mesh, owner);
        Assert.Equal(9_000, await mesh.Storage.Bucket("payroll").GetAsync<int>("total"));
        Assert.Equal(150, await mesh.Storage.Bucket("till").GetAsync<int>("float"));
    }

    private static async Task<IPeerPigeonMesh> JoinAsync(TestMachine machine)
    {
        IPeerPigeonMesh mesh = await machine.StartOnlineAsync();
        await mesh.Roster.WaitUntilAdmittedAsync().WaitAsync(TestTimeouts.Mesh);
        return mesh;
    }

    private static IEnumerable<string> Members(IPeerPigeonMesh mesh) =>
        mesh.Roster.GetSnapshot().Members.Select(member => $"{member.Name} {Roles(member.Roles)}").Order(StringComparer.Ordinal);

    private static string Roles(IEnumerable<string> roles) => string.Join('+', roles.Order(StringComparer.Ordinal));

    private void Receive(IPeerPigeonMesh mesh, params string[] topics)
    {
        foreach (string topic in topics)
        {
            mesh.Handle<Order, bool>(topic, (order, message, _) =>
            {
                string label = Chain.Messages.FirstOrDefault(pair => pair.Value == message.MessageId).Key ?? "new";
                string? tenant = message.Headers.GetValueOrDefault("Tenant");
                Deliveries.Add($"{label}: {message.Topic} {order.Number} from {message.FromName} ({Roles(message.FromRoles)}) for {tenant}");
                return Task.FromResult(true);
            });
        }
    }

    /// <summary>Adds a machine that takes the names of its network and its member from <c>network.json</c> or its invitation.</summary>
    private TestMachine Peer(string name)
    {
        TestMachine machine = Sample.AddMachine(name, state: name)
            .With("Name", null)
            .With("AllowGlobalFallback", "false")
            .With("Invitation", Chain.Invitations.GetValueOrDefault(name));
        return name is "office" or "depot" or "heir"
            ? machine.With("NodeType", "Server").With("Buckets:0", "*")
            : machine.With("NodeType", "Leaf").With("Buckets:0", "default").With("Buckets:1", "prices").With("Buckets:2", name);
    }

    private sealed record ChainFacts(
        Dictionary<string, string> Ids, Dictionary<string, string> Messages, Dictionary<string, string> Invitations, string[] Statements,
        DateTimeOffset Expires);
}
