using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;

namespace PeerPigeon.StoredState.Tests;

/// <summary>
/// An outbox that keeps its events, and the inbox of the subscriber "billing", in books.db. The text of a row is also its deduplication key. The
/// backend has sent the rows and stopped. A second replica has discarded "withdrawn", opened the private room "acme" and crashed with the lease.
/// A third has requested a retry and a purge.
/// <code>
/// billing    It has booked three sales, which are only kept, and six orders. Its replay books the orders again, and has booked the first.
/// shipping   It has rejected three orders, and is behind by the other three.
/// search     Its replay waits for it to register.
/// </code>
/// </summary>
public sealed class Release080OutboxTests() : SampleTests("0.8.0/outbox")
{
    private const int ForeignKeyViolation = 787;

    private static readonly string[] Sales = ["keyed 1 sale", "keyed 2 sale", "keyed 3 sale"];
    private static readonly string[] RejectedOrders = ["failed order", "retried order", "discarded order"];
    private static readonly string[] WaitingOrders = ["keyed 1 order", "keyed 2 order", "keyed 3 order"];
    private static readonly string[] Orders = [.. RejectedOrders, .. WaitingOrders];
    private static readonly string[] KeyedJobs = ["keyed 1", "keyed 2", "keyed 3"];

    protected override DateTimeOffset Written => Facts.Written;

    private Facts Facts => field ??= Sample.ReadJson<Facts>("facts.json");

    private DateTimeOffset Due => Written.AddHours(20);

    [Fact]
    public async Task Disk_has_its_listed_content()
    {
        IPeerPigeonMesh backend = await Peer("backend").StartOfflineAsync();

        Assert.Equal(Facts.Ids["backend"], backend.PeerId.ToString());
        Sample.AssertListing("backend", await Listing.OfAsync(backend));
    }

    [Fact]
    public async Task Outbox_has_its_listed_rows()
    {
        await using Books db = OpenBooks();

        Sample.AssertListing("books", await Listing.OfOutboxAsync(db));
        List<OutboxMessage> rows = await db.OutboxAsync();
        Assert.Equal(KeyedJobs.Select(IdOf), rows.Where(row => row.OrderingKey == "order-7").Select(row => row.Id));
        Assert.Equal([IdOf("due"), IdOf("due event")], rows.Where(row => row.DueAt == Due).Select(row => row.Id));
    }

    [Fact]
    public async Task Fence_keeps_a_relay_of_the_previous_release_from_taking_the_lease()
    {
        await using Books db = OpenBooks();

        // A relay of 0.7.0 takes a lease by changing its version, and does not know the fence.
        SqliteException refusal = await Assert.ThrowsAsync<SqliteException>(() =>
            db.Database.ExecuteSqlAsync($"UPDATE PeerPigeonOutboxLease SET Version = {Guid.NewGuid()}"));

        Assert.Equal(ForeignKeyViolation, refusal.SqliteExtendedErrorCode);
    }

    [Fact]
    public async Task Replica_without_state_does_not_start_without_the_network_key()
    {
        TestMachine careless = Sample.AddMachine("careless").InNetwork("shop");

        InvalidOperationException refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => StartSenderAsync(careless, keepEvents: Month));

        Assert.Contains("the private network 'shop'", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Room_without_its_key_takes_no_rows()
    {
        // The host is in an open network, so that it has no key for the room to inherit.
        TestMachine careless = Sample.AddMachine("careless").InNetwork("lobby");
        await StartSenderAsync(careless, keepEvents: Month);

        await careless.Registry.OpenAsync("acme", new MeshOptions());

        // The outbox reads the room's record just after the room has opened.
        await using AsyncServiceScope scope = careless.Registry.CreateScope("acme");
        MeshOutbox<Books> outbox = scope.ServiceProvider.GetRequiredService<MeshOutbox<Books>>();
        Books db = scope.ServiceProvider.GetRequiredService<Books>();
        await EventuallyAsync(() => Assert.Throws<InvalidOperationException>(() => outbox.Add(db, To.Any, "jobs.good", new Note("exposed"))));
    }

    [Fact]
    public async Task Room_sends_its_own_row()
    {
        TestMachine probe = Peer("probe");
        await StartSenderAsync(probe, keepEvents: Month);

        MeshHandle acme = await probe.Registry.OpenAsync("acme", new MeshOptions { NetworkKey = Facts.Ids["key of acme"] });
        acme.AddHandler("jobs.*", (TopicMessage<Note> message) => RecordAsync(probe, message));

        await Deliveries.AssertAsync("probe: job of acme");
    }

    [Fact]
    public async Task Replica_without_state_learns_the_subscribers_from_the_database()
    {
        IPeerPigeonMesh probe = await StartSenderAsync(Peer("probe"), keepEvents: Month);

        // An outbox need not read the stored subscribers until it knows of some subscriber.
        probe.Handle<Note, bool>("probe", (_, _) => Task.FromResult(true), new ReceiveOptions { Subscriber = "probe" });

        // A subscriber with a backlog is listed anyway, but only its registration has the topics.
        await EventuallyAsync(async () =>
        {
            QueueUsage usage = await probe.Queue.GetUsageAsync();
            IEnumerable<string> topics = usage.Subscribers.SelectMany(subscriber => subscriber.Topics.Select(topic => $"{subscriber.Name} {topic}"));
            Assert.Equal(["billing order.*", "billing sale.*", "probe probe", "shipping order.*"], topics.Order(StringComparer.Ordinal));
        });
    }

    [Fact]
    public async Task Keys_find_their_rows_and_outlive_them()
    {
        TestMachine probe = Peer("probe");
        await StartSenderAsync(probe, keepEvents: Month);
        MeshOutbox<Books> outbox = probe.Services.GetRequiredService<MeshOutbox<Books>>();
        (string Text, To To, string Topic)[] rows =
        [
            ("finished", To.Any, "jobs.good"),
            ("rejected", To.Any, "jobs.bad"),
            ("keyed 1", To.Any, "jobs.keyed"),
            ("due", To.Any, "jobs.scheduled"),
            ("keyed 1 sale", To.Subscribers, "sale.made"),
            ("keyed 1 order", To.Subscribers, "order.moved"),
        ];

        await using Books db = OpenBooks();
        foreach ((string text, To to, string topic) in rows)
            Assert.Equal((text, IdOf(text)), (text, outbox.Add(db, to, topic, new Note(text), Key(text))));

        Assert.Equal(0, await db.SaveChangesAsync());
    }

    [Fact]
    public async Task Rows_and_replays_run_once_in_order_and_at_their_time()
    {
        TestMachine backend = Peer("backend");
        TestMachine worker = Peer("worker");

        // Only the retention in the database keeps the events that this instance finishes.
        await StartSenderAsync(backend, keepEvents: null);

        // The backend's queue has a copy of the row that the second replica has discarded.
        await EventuallyAsync(async () =>
            Assert.DoesNotContain(await backend.Mesh.Queue.ListAsync(new() { State = QueueState.Waiting }), message => message.Topic == "idle.job"));

        await StartWorkerAsync(worker);
        await AssertWaitingRowsRunAsync();
        await AssertFailedRowsAreRetriedAsync(backend);

        // The restart opens what this version has made of the sample.
        await Machines.StopAsync(backend, worker);
        Sample.SetClocks(Due.AddSeconds(-2));
        await Task.WhenAll(StartSenderAsync(backend, keepEvents: Month), StartWorkerAsync(worker));
        await Deliveries.AssertAsync("worker: due", "billing: due event", "search: due event");
        await AssertUnhandledRowsAsync(backend);
        await AssertKeptEventsAreReplayedAsync(backend.Mesh);
        Deliveries.AssertNoMore();
    }

    private static string[] Lines(string receiver, IEnumerable<string> texts, string remark = "") =>
        [.. texts.Select(text => $"{receiver}: {text}{remark}")];

    private Task AssertWaitingRowsRunAsync() => Deliveries.AssertAsync(
        [
            Lines("worker", KeyedJobs),
            Lines("shipping", WaitingOrders),
            Lines("search", Sales, " (replay)"),
            ["billing: failed order (replay) (known)", .. Lines("billing", Orders.Skip(1), " (replay)")],
        ],
        "shipping: retried order");

    private async Task AssertFailedRowsAreRetriedAsync(TestMachine backend)
    {
        await AssertUnhandledRowsAsync(backend, "rejected", "failed order", "due", "due event");
        await using Books db = OpenBooks();
        await backend.Services.GetRequiredService<MeshOutbox<Books>>().RetryAllAsync(db);
        await Deliveries.AssertAsync("worker: rejected", "shipping: failed order");
        await AssertUnhandledRowsAsync(backend, "due", "due event");
    }

    /// <summary>Starts a replay that does not book again, so the inbox skips every event.</summary>
    private async Task AssertKeptEventsAreReplayedAsync(IPeerPigeonMesh backend)
    {
        await backend.Queue.ReplayAsync("billing", since: Written.AddHours(-1));
        await Deliveries.AssertAsync([Lines("billing", [.. Sales, .. Orders], " (replay) (known)")], "billing: due event (replay) (known)");
    }

    private Task AssertUnhandledRowsAsync(TestMachine machine, params string[] texts) => EventuallyAsync(async () =>
    {
        await using Books db = OpenBooks();
        IQueryable<OutboxMessage> rows = machine.Services.GetRequiredService<MeshOutbox<Books>>().GetMessages(db);
        Assert.Equal(texts.Select(IdOf), await rows.OrderBy(row => row.Sequence).Select(row => row.Id).ToListAsync());
    });

    private Guid IdOf(string text) => Guid.Parse(Facts.Messages[text]);

    private Books OpenBooks() => Books.Open(Sample.PathOf("books.db"));

    private TestMachine Peer(string name) => Sample.AddMachine(name, state: $"{name}/state").InNetwork("shop", Facts.Ids["key"]);

    private Task<IPeerPigeonMesh> StartSenderAsync(TestMachine machine, TimeSpan? keepEvents) => machine.StartOnlineAsync(services => services
        .AddScoped(_ => OpenBooks())
        .AddMeshOutbox<Books>(options =>
        {
            options.KeepEvents = keepEvents;
            options.RetryDelay = TimeSpan.FromSeconds(1);

            // The crashed replica still holds the leases.
            options.LeaseTimeout = TimeSpan.FromSeconds(3);
        }));

    private Task<IPeerPigeonMesh> StartWorkerAsync(TestMachine worker)
    {
        return worker.StartOnlineAsync(services => services
            .AddScoped(_ => OpenBooks())
            .AddMeshInbox<Books>(inbox => inbox.ConsumerName = "books")
            .AddMeshHandler("jobs.*", RunAsync)
            .AddMeshHandler("idle.*", RunAsync)
            .AddMeshHandler("sale.*", BookAsync, new ReceiveOptions { Subscriber = "billing" })
            .AddMeshHandler("order.*", BookAsync, new ReceiveOptions { Subscriber = "billing" })
            .AddMeshHandler("order.*", RunAsync, new ReceiveOptions { Subscriber = "shipping" })
            .AddMeshHandler("sale.*", RunAsync, new ReceiveOptions { Subscriber = "search" }));

        Task RunAsync(TopicMessage<Note> message) => RecordAsync(worker, message);

        async Task BookAsync(TopicMessage<Note> message, Books db, MeshInbox<Books> inbox)
        {
            bool isNew = await inbox.HandleAsync(db, message, _ => Task.CompletedTask);
            await RecordAsync(worker, message, isKnown: !isNew);
        }
    }

    /// <summary>Records a message, with remarks and faults in parentheses.</summary>
    /// <param name="isKnown">Whether the inbox has skipped it.</param>
    private async Task RecordAsync(TestMachine machine, TopicMessage<Note> message, bool isKnown = false)
    {
        string text = message.Value.Text;
        string line = $"{message.Subscriber ?? machine.Name}: {text}";
        if (message.IsReplay)
            line += " (replay)";
        if (isKnown)
            line += " (known)";
        if (text is "due" or "due event" && machine.Time.GetUtcNow() < Due)
            line += " (early)";

        string? id = message.DeduplicationKey?.Replace("outbox/", "", StringComparison.Ordinal);
        bool hasItsId = Guid.TryParse(id, out Guid parsed) && parsed == IdOf(text);
        if (!hasItsId || message.Headers.GetValueOrDefault("Region") != "süd")
            line += " (altered)";

        await WorkAsync(text);
        Deliveries.Add(line);
    }
}
