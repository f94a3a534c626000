using PeerPigeon.EntityFrameworkCore;

namespace PeerPigeon.StoredState.Tests;

/// <summary>
/// The managed network "chain", with a signed hub and server, an intersection of two policies and a dismissed statement, and an export.
/// <code>
/// office         Admin and server. Waiting, rejected, expired and dead messages; two to every shop, with waiting, handled and rejected parts;
///                held and released messages of removed members; an inbox key in books.db.
/// till           Leaf. A message that failed while its sender was away. In books.db a pending, an enqueued and two failed outbox rows, of which
///                the office has already booked one.
/// depot          Crashed. A message that is only in the write-ahead log, a reported loss, and a pending recovery.
/// stolen         Removed, and knows it.
/// kiosk.backup   A private document, and two waiting messages, one of them enqueued with a dead clock.
/// </code>
/// </summary>
public sealed class Release050Tests : SampleTests
{
    public Release050Tests() : base("0.5.0") => Sample.World.AddHub("second");

    protected override DateTimeOffset Written => Chain.Written;

    private Facts Chain => field ??= Sample.ReadJson<Facts>("chain.json");

    [Theory]
    [InlineData("office")]
    [InlineData("till")]
    [InlineData("depot")]
    [InlineData("stolen")]
    public async Task Disk_has_its_listed_content(string name)
    {
        IPeerPigeonMesh mesh = await Peer(name).StartOfflineAsync();

        Assert.Equal(Chain.Ids[name], mesh.PeerId.ToString());
        Sample.AssertListing(name, await Listing.OfAsync(mesh));
    }

    [Fact]
    public async Task Outbox_has_its_listed_rows()
    {
        await using Books db = BooksOf("till");

        Sample.AssertListing("till-books", await Listing.OfOutboxAsync(db));
    }

    [Fact]
    public async Task Backup_is_restored_with_its_listed_content_and_can_be_backed_up_again()
    {
        IPeerPigeonMesh kiosk = await (await RestoreKioskAsync()).StartOfflineAsync();

        Assert.Equal(Chain.Ids["kiosk"], kiosk.PeerId.ToString());
        Assert.Equal("only in the backup", await kiosk.Storage.GetAsync<string>("mine"));
        Sample.AssertListing("kiosk", await Listing.OfAsync(kiosk));
        Assert.Empty((await kiosk.BackUpAsync(Sample.PathOf("new.backup"))).Losses);
    }

    [Fact]
    public async Task Messages_to_all_keep_their_parts_and_their_key()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();
        QueuedMessage whole = await office.Queue.GetAsync(Chain.Messages["to all"]);

        // A message to all waits for the first link.
        await Task.WhenAll(office.ConnectAsync(), Peer("till").StartOnlineAsync());
        EnqueuedMessage repeated = await office.EnqueueAllAsync(To.Role("shop"), "notes.new", new Note("again"), Month, Key("key/2"));

        Assert.NotNull(whole.Parts);
        Assert.Equal((2, 1, 1), (whole.Parts[QueueState.Waiting], whole.Parts[QueueState.Handled], whole.Parts[QueueState.Rejected]));
        AssertDuplicateOf(Chain.Messages["unsure"], repeated);
        Assert.True(repeated.MayLackAddressees);
    }

    [Fact]
    public async Task Waiting_failed_and_held_messages_arrive_once()
    {
        TestMachine depot = Peer("depot");
        TestMachine kiosk = await RestoreKioskAsync();
        TestMachine[] members = [Peer("office").WithShortCatchUp(), Peer("till").WithShortCatchUp(), depot, kiosk];
        IPeerPigeonMesh[] meshes = await Task.WhenAll(members.Select(machine => machine.StartOfflineAsync(RecordNotes(machine))));
        IPeerPigeonMesh office = meshes[0];
        IPeerPigeonMesh till = meshes[1];
        Assert.Equal(1, await till.Queue.RetryAllAsync(new() { From = To.Name("laptop") }));
        office.HandleBatch<Note>("readings", (batch, _) =>
        {
            foreach (TopicMessage<Note> note in batch)
                Record("office", note);
            return Task.CompletedTask;
        }, new ReceiveOptions { MaxBatchSize = 2 });
        await Deliveries.AssertAsync(
            [["office: batch 1", "office: batch 2", "office: batch 3"]],
            "till: failed at its addressee", "office: from released", "office: from replaced");

        // The sender is still offline, so this comes from the depot's custody.
        await Task.WhenAll(depot.Mesh.ConnectAsync(), kiosk.Mesh.ConnectAsync());
        await Deliveries.AssertAsync("kiosk: to all");

        await Task.WhenAll(office.ConnectAsync(), till.ConnectAsync());
        TestMachine replaced = Peer("replaced").With("Invitation", Chain.Ids["invitation replaced"]);
        await replaced.StartOnlineAsync(RecordNotes(replaced));
        await Deliveries.AssertAsync(
            "office: with a dead clock", "office: only in the backup", "office: only in the log", "till: strict", "till: unsure", "depot: unsure",
            "kiosk: unsure", "replaced: to all", "replaced: to the successor", "replaced: unsure");

        Assert.Equal(4, await office.Queue.RetryAllAsync(expiresIn: Month));
        await office.Roster.ReleaseMessagesAsync(To.Name("stolen"));
        await office.Roster.ReleaseMessagesAsync(To.Name("held"));
        await Deliveries.AssertAsync("till: rejected", "till: dead", "kiosk: expired", "till: to all", "office: from stolen", "office: from held");
        await AssertHandledAsync(office, Chain.Messages["to all"]);
        Deliveries.AssertNoMore();
    }

    [Fact]
    public async Task Crashed_member_completes_its_recovery_and_reports_its_stored_loss()
    {
        IPeerPigeonMesh office = await Peer("office").StartOnlineAsync();
        await Peer("depot").StartOnlineAsync();

        await EventuallyAsync(() => Assert.DoesNotContain(office.Roster.GetSnapshot().Members, member => member.Name == "laptop"));
        await EventuallyAsync(async () =>
            Assert.Contains("records.db", Assert.Single(await office.Roster.ClearStorageLossesAsync(To.Name("depot"))), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Member_uses_the_signed_hub_and_gets_an_import_that_counts_once()
    {
        TestMachine importer = Peer("office");
        IPeerPigeonMesh office = await importer.StartOnlineAsync();
        IPeerPigeonMesh till = await Peer("till").StartOnlineAsync();
        await EventuallyAsync(async () => Assert.Equal(new(Chain.Ids["hub"]), (await office.Roster.GetStatusAsync(To.Name("till"))).Hub));
        await office.Storage.WaitUntilCaughtUpAsync(TestTimeouts.Mesh);

        await importer.ImportAsync(Sample.PathOf("chain-export.jsonl"));

        await EventuallyAsync(async () => Assert.Equal("süd", await till.Storage.GetAsync<string>("exported")));
        Assert.Equal(42, await office.Storage.Counter("visits").GetAsync());
        Assert.Equal(42, await till.Storage.Counter("visits").GetAsync());
    }

    [Fact]
    public async Task Outbox_rows_are_booked_once()
    {
        await using Books atOffice = BooksOf("office");
        await using Books atTill = BooksOf("till");
        await using Books atAnnex = BooksOf("annex");
        Directory.CreateDirectory(Sample.PathOf("annex"));
        await atAnnex.Database.EnsureCreatedAsync();
        IPeerPigeonMesh office = await Peer("office").StartOnlineAsync(services => AddBookkeeping(services, "office"));
        TestMachine till = Peer("till");
        await till.StartOnlineAsync(AddOutbox);

        // The pending row is for a member that does not exist yet.
        string invitation = await office.Roster.InviteAsync("annex", ["shop"]);
        await Peer("annex").With("Invitation", invitation).StartOnlineAsync(services => AddBookkeeping(services, "annex"));
        MeshOutbox<Books> outbox = till.Services.GetRequiredService<MeshOutbox<Books>>();
        await outbox.ReplaceAsync(atTill, (await atTill.OutboxAsync())[1].Id, new Note("corrected"));
        await outbox.RetryAllAsync(atTill);
        outbox.Add(atTill, To.Name("office"), "sales", new Note("new"));
        await atTill.SaveChangesAsync();

        await EventuallyAsync(async () => Assert.Empty(await atTill.OutboxAsync()));
        Assert.Equal(["booked, then rejected", "corrected", "enqueued", "new"], await atOffice.BookedAsync());
        Assert.Equal(["pending"], await atAnnex.BookedAsync());
    }

    [Fact]
    public async Task Outbox_of_a_managed_network_stops_the_start_in_an_open_one()
    {
        TestMachine till = Sample.AddMachine("till").InNetwork("chain");

        InvalidOperationException refused = await Assert.ThrowsAsync<InvalidOperationException>(() => till.StartOfflineAsync(AddOutbox));

        Assert.Contains("belongs to the managed network 'chain'", refused.Message, StringComparison.Ordinal);
    }

    private TestMachine Peer(string name) => Sample.AddMachine(name, state: $"{name}/state")
        .With("NodeType", name switch { "office" => "Server", "till" => "Leaf", _ => null });

    private Books BooksOf(string name) => Books.Open(Sample.PathOf($"{name}/books.db"));

    private async Task<TestMachine> RestoreKioskAsync()
    {
        TestMachine kiosk = Peer("kiosk");
        MeshBackup backup = await IPeerPigeonMesh.RestoreAsync(Sample.PathOf("kiosk.backup"), kiosk.StatePath);
        Assert.Empty(backup.Losses);
        return kiosk;
    }

    private void AddOutbox(IServiceCollection services) => services
        .AddScoped(_ => BooksOf("till"))
        .AddMeshOutbox<Books>(outbox => outbox.RetryDelay = TimeSpan.FromSeconds(1));

    // The stored key is from before consumers had names, and must still count for this one.
    private void AddBookkeeping(IServiceCollection services, string name) => services
        .AddScoped(_ => BooksOf(name))
        .AddMeshInbox<Books>(inbox => inbox.ConsumerName = "books")
        .AddMeshHandler("sales", (TopicMessage<Note> sale, Books db, MeshInbox<Books> inbox, CancellationToken cancel) =>
            inbox.HandleAsync(db, sale, async token => await db.AddAsync(new Booking(sale.Value.Text), token), cancel));

    private Action<IServiceCollection> RecordNotes(TestMachine machine) =>
        services => services.AddMeshHandler("notes.*", (TopicMessage<Note> note) => Record(machine.Name, note));

    private void Record(string receiver, TopicMessage<Note> note)
    {
        bool isIntact = note.MessageId == Chain.Messages.GetValueOrDefault(note.Value.Text) && note.CreatedAt is not null;
        Deliveries.Add($"{receiver}: {note.Value.Text}{(isIntact ? "" : " (altered)")}");
    }
}
