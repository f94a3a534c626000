using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.StoredState.Tests;

/// <summary>
/// The open network "shop", and two rooms at the office and the till: one open, and one private whose folder has a hash.
/// <code>
/// office   One batch with messages in six states; a batch of work; 1,200 handled messages with keys, of which the oldest are archived, as is a
///          message to all; the pins of a temporary and a forgotten member; in books.db, the keys of the consumer "bookkeeping"; in each room, a
///          document and two waiting messages.
/// till     The waiting part of that batch in its inbox, and a batch for the kiosk in custody. In books.db, three outbox rows with callers'
///          keys, and the key of a deleted row.
/// kiosk    An absent addressee.
/// </code>
/// </summary>
public sealed class Release060Tests() : SampleTests("0.6.0")
{
    private const string OpenRoom = "acme", PrivateRoom = "Süd/Ost <1>";

    /// <summary>Longer than the stored <c>WorkTimeout</c> of the slow messages, which must not cancel their handlers.</summary>
    private static readonly TimeSpan SlowWork = TimeSpan.FromSeconds(2.5);

    /// <summary>The outbox rows with the keys sale/1 to sale/4. The office has booked the first three, and the third has been deleted.</summary>
    private static readonly Guid[] Sales =
    [
        new("091c5dd9-6391-4351-9d80-c01539e8eaf9"), new("6902e564-6f4a-4c6d-beac-67fe13e43335"), new("a29b661a-3154-439e-b344-98fa372dafdb"),
        new("692508f3-f897-4934-aedc-f40f1ea4b0a6"),
    ];

    protected override DateTimeOffset Written => Shop.Written;

    private ShopFacts Shop => field ??= Sample.ReadJson<ShopFacts>("shop.json");

    [Theory]
    [InlineData("office")]
    [InlineData("till")]
    [InlineData("kiosk")]
    public async Task Disk_has_its_listed_content(string name)
    {
        IPeerPigeonMesh mesh = await Peer(name).StartOfflineAsync();

        Assert.Equal(Shop.Ids[name], mesh.PeerId.ToString());
        Sample.AssertListing(name, await Listing.OfAsync(mesh));
    }

    [Theory]
    [InlineData("office", OpenRoom, "office-open-room")]
    [InlineData("office", PrivateRoom, "office-private-room")]
    [InlineData("till", OpenRoom, "till-open-room")]
    [InlineData("till", PrivateRoom, "till-private-room")]
    public async Task Room_has_its_listed_content(string name, string roomName, string listing)
    {
        TestMachine machine = Peer(name);
        await machine.StartOfflineAsync();

        MeshHandle room = await machine.Registry.OpenAsync(roomName, OptionsOf(roomName));

        Sample.AssertListing(listing, await Listing.OfAsync(room.Mesh));
    }

    [Fact]
    public async Task Outbox_has_its_listed_rows()
    {
        await using Books db = BooksOf("till");

        Sample.AssertListing("till-books", await Listing.OfOutboxAsync(db));
    }

    [Fact]
    public async Task Finished_messages_are_found_by_key_and_by_id_also_in_the_archive()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();

        List<EnqueuedMessage> readings = [];
        foreach (int[] numbers in Enumerable.Range(0, 1_200).Chunk(600))
        {
            readings.AddRange(await office.EnqueueBatchAsync(numbers.Select(number =>
                new MeshPubSub.Enqueue(To.Name("till"), "readings", new Note($"{number}"), Month, Key($"reading/{number}")))));
        }

        EnqueuedMessage toAll = await office.EnqueueAllAsync(To.All, "readings", new Note("again"), Month, Key("all"));

        Assert.All(readings, reading => Assert.True(reading.IsDuplicate));
        AssertDuplicateOf(Shop.Messages["reading 0"], readings[0]);
        AssertDuplicateOf(Shop.Messages["to all"], toAll);
        Assert.Equal(4, toAll.Addressees.Count);
        QueuedMessage[] found = await Task.WhenAll(readings.Append(toAll).Select(message => office.Queue.GetAsync(message.MessageId)));
        Assert.All(found, message => Assert.Equal((QueueState.Handled, "readings"), (message.State, message.Topic)));
    }

    [Fact]
    public async Task Temporary_and_forgotten_members_keep_their_names_but_get_no_message_to_all()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();

        EnqueuedMessage toAll = await office.EnqueueAllAsync(To.All, "probe", 0, Month);
        EnqueuedMessage toTemporary = await office.EnqueueAsync(To.Name("replica"), "probe", 0, Month);
        EnqueuedMessage toForgotten = await office.EnqueueAsync(To.Name("former"), "probe", 0, Month);

        Assert.Equivalent(new[] { Shop.Ids["till"], Shop.Ids["kiosk"] }, toAll.Addressees.Select(id => id.ToString()).ToArray(), strict: true);
        Assert.Equal(Shop.Ids["replica"], toTemporary.To.ToString());
        Assert.Equal(Shop.Ids["former"], toForgotten.To.ToString());
    }

    [Fact]
    public async Task Messages_arrive_once_from_the_inbox_the_custodian_and_their_sender()
    {
        // The sender is away, so these come from the till's inbox and from its custody.
        TestMachine kiosk = Peer("kiosk");
        await Task.WhenAll(Peer("till").StartOnlineAsync(RecordNotes("till")), kiosk.StartOnlineAsync(RecordNotes("kiosk")));
        await Deliveries.AssertAsync([["till: first", "till: slow", "till: last"], ["kiosk: kept 1", "kiosk: kept 2", "kiosk: kept 3"]]);
        await kiosk.StopAsync();

        IPeerPigeonMesh office = await Peer("office").StartOnlineAsync();
        await Deliveries.AssertAsync("till: job 1", "till: job 2");

        Assert.Equal(3, await office.Queue.RetryAllAsync(expiresIn: Month));
        await Deliveries.AssertAsync("till: rejected", "till: dead", "till: expired");
        await EventuallyAsync(async () => Assert.Empty(await office.Queue.ListAsync(new() { To = To.Name("till"), State = QueueState.Waiting })));
        Deliveries.AssertNoMore();
    }

    [Theory]
    [InlineData(OpenRoom)]
    [InlineData(PrivateRoom)]
    public async Task Messages_of_a_room_arrive_in_that_room(string name)
    {
        TestMachine office = Peer("office");
        TestMachine till = Peer("till");
        await Task.WhenAll(office.StartOfflineAsync(), till.StartOfflineAsync());

        MeshHandle sender = await office.Registry.OpenAsync(name, OptionsOf(name));
        MeshHandle receiver = await till.Registry.OpenAsync(name, OptionsOf(name), room => room.AddHandler(
            "notes.*", (TopicMessage<Note> note, MeshHandle own, CancellationToken cancel) => RecordAsync($"till in {own.Name}", note, cancel)));
        await Task.WhenAll(sender.Mesh.ConnectAsync(), receiver.Mesh.ConnectAsync());

        Assert.Equal(Shop.Ids[name], sender.Mesh.PeerId.ToString());
        await Deliveries.AssertAsync([[$"till in {name}: {name} 1", $"till in {name}: {name} 2"]]);
    }

    [Fact]
    public async Task Keys_of_callers_find_their_outbox_rows_and_outlive_them()
    {
        TestMachine till = Peer("till");
        await till.StartOfflineAsync(AddOutbox);
        await using Books db = BooksOf("till");
        MeshOutbox<Books> outbox = till.Services.GetRequiredService<MeshOutbox<Books>>();

        List<Guid> ids = [];
        for (int number = 1; number <= Sales.Length; number++)
            ids.Add(outbox.Add(db, To.Name("office"), "sales", new Note("again"), Key($"sale/{number}")));
        await db.SaveChangesAsync();

        Assert.Equal(Sales, ids);
        Assert.Equal([Sales[0], Sales[1], Sales[3]], (await db.OutboxAsync()).Select(row => row.Id));
    }

    [Fact]
    public Task Inbox_remembers_which_consumer_has_booked_each_sale() => Inbox.AssertHandledOnlyByAsync(
        Sample, "office/books.db", "bookkeeping", Sales[..3].Select(sale => Inbox.MessageOf(sale, "sales", NetworkName.Parse("shop"))));

    [Fact]
    public async Task Outbox_rows_are_booked_once_by_a_stored_and_a_new_consumer()
    {
        TestMachine till = Peer("till");
        await Task.WhenAll(till.StartOnlineAsync(AddOutbox), Peer("office").StartOnlineAsync(AddConsumers));
        await using Books atTill = BooksOf("till");
        await using Books atOffice = BooksOf("office");

        await till.Services.GetRequiredService<MeshOutbox<Books>>().RetryAllAsync(atTill);

        await EventuallyAsync(async () => Assert.Empty(await atTill.OutboxAsync()));
        string[] expected =
        [
            "bookkeeping: booked 1", "bookkeeping: booked 2", "bookkeeping: finished", "bookkeeping: slow sale",
            "shipping: booked 1", "shipping: booked 2", "shipping: slow sale",
        ];
        Assert.Equal(expected, await atOffice.BookedAsync());
    }

    private static Task<int> BookAsync<T>(IServiceProvider scope, string consumer, IReadOnlyList<TopicMessage<Note>> sales, CancellationToken cancel)
        where T : DbContext
    {
        T db = scope.GetRequiredService<T>();
        return scope.GetRequiredService<MeshInbox<T>>().HandleBatchAsync(
            db, sales, (fresh, token) => db.AddRangeAsync(fresh.Select(sale => new Booking($"{consumer}: {sale.Value.Text}")), token), cancel);
    }

    private TestMachine Peer(string name) => Sample.AddMachine(name, state: $"{name}/state").InNetwork("shop");

    private Books BooksOf(string name) => Books.Open(Sample.PathOf($"{name}/books.db"));

    private MeshOptions OptionsOf(string room) => room == PrivateRoom
        ? new() { AllowGlobalFallback = false, AutoConnect = false, NetworkKey = Shop.RoomKey }
        : new() { AllowGlobalFallback = false, AutoConnect = false };

    private void AddOutbox(IServiceCollection services) => services
        .AddScoped(_ => BooksOf("till"))
        .AddMeshOutbox<Books>(outbox => outbox.RetryDelay = TimeSpan.FromSeconds(1));

    // Two consumers share the database. The second has been added since the sample was written.
    private void AddConsumers(IServiceCollection services) => services
        .AddScoped(_ => BooksOf("office"))
        .AddSqlite<Parcels>(Books.ConnectionTo(Sample.PathOf("office/books.db")))
        .AddMeshInbox<Books>(inbox => inbox.ConsumerName = "bookkeeping")
        .AddMeshInbox<Parcels>(inbox => inbox.ConsumerName = "shipping")
        .AddMeshHandler("sales", async (IReadOnlyList<TopicMessage<Note>> sales, IServiceProvider scope, CancellationToken cancel) =>
        {
            if (sales.Any(sale => sale.Value.Text == "slow sale"))
                await Task.Delay(SlowWork, cancel);
            await BookAsync<Books>(scope, "bookkeeping", sales, cancel);
            await BookAsync<Parcels>(scope, "shipping", sales, cancel);
        });

    private Action<IServiceCollection> RecordNotes(string receiver) =>
        services => services.AddMeshHandler("notes.*", (TopicMessage<Note> note, CancellationToken cancel) => RecordAsync(receiver, note, cancel));

    private async Task RecordAsync(string receiver, TopicMessage<Note> note, CancellationToken cancel)
    {
        string text = note.Value.Text;
        if (text == "slow")
            await Task.Delay(SlowWork, cancel);
        bool isIntact = note.MessageId == Shop.Messages[text] && note.DeduplicationKey == text && note.Headers.GetValueOrDefault("Tenant") == "süd";
        Deliveries.Add($"{receiver}: {text}{(isIntact ? "" : " (altered)")}");
    }

    private sealed record ShopFacts(DateTimeOffset Written, string RoomKey, Dictionary<string, string> Ids, Dictionary<string, string> Messages);

    private sealed class Parcels(DbContextOptions<Parcels> options) : Books(options);
}
