using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.EntityFrameworkCore;
using PeerPigeon.Transport;

namespace PeerPigeon.StoredState.Tests;

/// <summary>
/// The outbox of the default mesh "depot" in depot.db, and those of rooms in tenants.db, which also has the inbox. The text of a row is also its
/// deduplication key.
/// <code>
/// depot, globex   Another replica has taken over from the backend, and has crashed. The backend has a state directory for depot, but not for globex.
/// acme            The backend has sent all its rows, and has its state directory. The room was open, and then got a key.
/// initech         It has been deleted, after which another replica has saved a row.
/// umbrella        It was in a managed network, and its state directory is gone.
/// </code>
/// </summary>
public sealed class Release070OutboxTests() : SampleTests("0.7.0/outboxes")
{
    private const string Depot = "depot";

    private static readonly string[] Tenants = [Depot, "acme", "globex"];
    private static readonly Dictionary<string, string> Headers = new(StringComparer.Ordinal) { ["Region"] = "süd" };

    protected override DateTimeOffset Written => Facts.Written;

    private Facts Facts => field ??= Sample.ReadJson<Facts>("facts.json");

    private string AcmeKey => Facts.Ids["key of acme"];

    private DateTimeOffset Overdue => Written.AddHours(1);

    private DateTimeOffset Due => Written.AddHours(20);

    /// <summary>The rows that each tenant has saved. That of "finished" has been deleted since.</summary>
    private Row[] Rows => field ??=
    [
        new("finished", To.Any, "jobs.good"),
        new("rejected", To.Any, "jobs.bad"),
        .. Enumerable.Range(1, 4).Select(number => new Row($"keyed {number}", To.Any, "jobs.keyed", new() { OrderingKey = "order-7" })),
        new("sale 1", To.Subscribers, "sale.first"),      // both subscribers have booked it, and then failed
        new("sale 2", To.Subscribers, "sale.second"),      // billing has handled it, and shipping has failed before its booking
        new("unheard", To.Subscribers, "nobody.listens"),
        new("receipt 1", To.Name("till"), "notes.receipt"),
        new("receipt 2", To.Name("till"), "notes.receipt"),
        new("overdue", To.Any, "jobs.scheduled", new() { NotBefore = Overdue }),
        new("due", To.Any, "jobs.scheduled", new() { NotBefore = Due }),
        new("due event", To.Subscribers, "sale.later", new() { NotBefore = Due }),
        new("later", To.Any, "jobs.scheduled", new() { NotBefore = Written.AddDays(10) }),
    ];

    [Fact]
    public async Task Disk_has_its_listed_content()
    {
        IPeerPigeonMesh backend = await Peer("backend", Depot).StartOfflineAsync();

        Assert.Equal(Facts.Ids["backend"], backend.PeerId.ToString());
        Sample.AssertListing("backend", await Listing.OfAsync(backend));
    }

    [Fact]
    public async Task Room_has_its_listed_content()
    {
        TestMachine backend = Peer("backend", Depot);
        await backend.StartOfflineAsync();

        MeshHandle acme = await backend.Registry.OpenAsync("acme", new MeshOptions { AllowGlobalFallback = false, NetworkKey = AcmeKey });

        Assert.Equal(Facts.Ids["acme"], acme.Mesh.PeerId.ToString());
        Sample.AssertListing("backend-room", await Listing.OfAsync(acme.Mesh));

        // One message was enqueued before the room got its key.
        await EventuallyAsync(() => Assert.Equal(1, acme.Mesh.GetStatus().WaitingInOtherNetworks.GetValueOrDefault("acme")));
    }

    [Theory]
    [InlineData("depot")]
    [InlineData("tenants")]
    public async Task Outbox_has_its_listed_rows(string database)
    {
        await using DepotDb db = Open(database);

        Sample.AssertListing(database, await Listing.OfOutboxAsync(db));
    }

    [Fact]
    public async Task Replica_without_state_learns_the_subscribers_from_the_databases()
    {
        TestMachine probe = Peer("probe", Depot);
        await StartSenderAsync(probe, new() { ["acme"] = AcmeKey, ["globex"] = null });
        IPeerPigeonMesh[] meshes = [probe.Mesh, probe.Registry.Get("acme"), probe.Registry.Get("globex")];

        // An outbox need not read the stored subscribers until it knows of some subscriber.
        foreach (IPeerPigeonMesh mesh in meshes)
            mesh.Handle<Note, bool>("probe", (_, _) => Task.FromResult(true), new ReceiveOptions { Subscriber = "probe" });

        foreach (IPeerPigeonMesh mesh in meshes)
            await EventuallyAsync(async () => Assert.Equal(["billing", "probe", "shipping"], await SubscribersAsync(mesh)));
    }

    [Fact]
    public async Task Replica_without_state_refuses_a_less_protected_network_for_a_room()
    {
        TestMachine probe = Peer("probe", Depot);

        await StartSenderAsync(probe, new() { ["acme"] = null, ["umbrella"] = NetworkKey.Create().ToText() });

        // One has had a key, and the other was in a managed network.
        await AssertRefusedAsync(probe, "acme");
        await EventuallyAsync(() => Assert.ThrowsAsync<InvalidOperationException>(() =>
            AddAsync(probe, "umbrella", new(Guid.NewGuid().ToString(), To.Any, "idle.job"))));
    }

    [Fact]
    public async Task Room_opens_only_with_the_key_of_its_state_directory()
    {
        TestMachine backend = Peer("backend", Depot);
        RoomList rooms = new() { ["acme"] = NetworkKey.Create().ToText() };
        await StartSenderAsync(backend, rooms);
        await AssertRefusedAsync(backend, "acme");

        rooms["acme"] = AcmeKey;
        await backend.Registry.RefreshAsync();

        await EventuallyAsync(() => Assert.True(backend.Registry.TryGet("acme", out _)));
        Assert.Equal("acme", await backend.Registry.Get("acme").Storage.GetAsync<string>("tenant"));
    }

    [Fact]
    public async Task Keys_find_their_rows_and_outlive_them()
    {
        TestMachine backend = Peer("backend", Depot);
        await StartSenderAsync(backend, new() { ["acme"] = AcmeKey, ["globex"] = null });

        foreach (string tenant in Tenants)
        {
            List<OutboxMessage> before = await UseOutboxAsync(backend, tenant, outbox => outbox.ListAsync());
            foreach (Row row in Rows.Concat(OwnRowsOf(tenant)))
                Assert.Equal((tenant, row.Text, IdOf(tenant, row.Text)), (tenant, row.Text, await AddAsync(backend, tenant, row)));
            List<OutboxMessage> after = await UseOutboxAsync(backend, tenant, outbox => outbox.ListAsync());
            Assert.Empty(after.Select(row => row.Id).Except(before.Select(row => row.Id)));
        }
    }

    [Fact]
    public async Task Inbox_remembers_which_subscribers_have_booked_each_event()
    {
        List<TopicMessage<Note>> booked = [];
        foreach (string tenant in Tenants)
        {
            IPeerPigeonMesh mesh = await Sample.AddMachine(tenant).InNetwork(tenant, tenant == "acme" ? AcmeKey : null).StartOfflineAsync();
            TopicMessage<Note> first = Inbox.MessageOf(IdOf(tenant, "sale 1"), "sale.first", mesh.NetworkName);
            TopicMessage<Note> second = Inbox.MessageOf(IdOf(tenant, "sale 2"), "sale.second", mesh.NetworkName);
            booked.Add(first with { Subscriber = "billing" });
            booked.Add(first with { Subscriber = "shipping" });
            booked.Add(second with { Subscriber = "billing" });
        }

        await Inbox.AssertHandledOnlyByAsync(Sample, "tenants.db", "books", booked);
    }

    [Fact]
    public async Task Rows_run_once_in_order_at_their_time_and_in_their_own_tenant()
    {
        TestMachine backend = Peer("backend", Depot);
        TestMachine till = Peer("till", "unused");
        RoomList rooms = new() { ["acme"] = AcmeKey, ["globex"] = null, ["initech"] = null };
        await StartSenderAsync(backend, rooms);

        // The row of the deleted room must not reach a new tenant with its name.
        await AssertRowsAsync(backend, "initech");
        Facts.Messages["initech: new"] = $"{await AddAsync(backend, "initech", new("new", To.Any, "jobs.good"))}";
        Assert.Null(await backend.Registry.Get("initech").Storage.GetAsync("tenant"));

        // The backend's queue has a copy of a row that another replica has discarded.
        await EventuallyAsync(async () =>
            Assert.DoesNotContain(await backend.Mesh.Queue.ListAsync(new() { State = QueueState.Waiting }), message => message.Topic == "idle.job"));

        await StartReceiverAsync(till);
        await AssertWaitingRowsRunAsync();
        await AssertFailedRowsAreRetriedAsync(backend);
        Assert.Empty(backend.Mesh.GetStatus().StorageLosses);
        Assert.Empty(backend.Registry.Get("acme").GetStatus().StorageLosses);

        // The restart opens what this version has made of the sample.
        await Machines.StopAsync(backend, till);
        Sample.SetClocks(Due.AddSeconds(-2));
        await Task.WhenAll(StartSenderAsync(backend, rooms), StartReceiverAsync(till));
        await Deliveries.AssertAsync(InEachTenant("due", "due event for billing", "due event for shipping"));
        await AssertEachEventIsBookedOnceAsync(backend);

        rooms.TryRemove("acme", out _);
        Assert.True(await backend.Registry.DeleteAsync("acme"));
        await using DepotDb db = Open("tenants");
        Assert.Equal([IdOf("globex", "later")], await db.Set<OutboxMessage>().Select(row => row.Id).ToListAsync());
        Deliveries.AssertNoMore();
    }

    private static Row[] OwnRowsOf(string tenant) => tenant switch
    {
        "acme" => [],
        "globex" => [.. OwnRowsOf(Depot), new("early", To.Any, "jobs.good")],
        _ => [new("retried", To.Any, "jobs.bad"), new("given up", To.Any, "jobs.bad"), new("withdrawn", To.Any, "idle.job")],
    };

    /// <summary>The row that was saved while acme was open is never sent to its private network.</summary>
    private static string[] StrandedIn(string tenant) => tenant == "acme" ? ["before its key"] : [];

    private static string[] InEachTenant(params string[] lines) => [.. Tenants.SelectMany(tenant => In(tenant, lines))];

    private static string[] In(string tenant, params string[] lines) => [.. lines.Select(line => $"{tenant}: {line}")];

    private static Task AssertRefusedAsync(TestMachine machine, string room) => EventuallyAsync(() =>
    {
        Assert.Contains(machine.Registry.GetProblems(), problem => problem.Room == room);
        Assert.False(machine.Registry.TryGet(room, out _));
    });

    private static async Task<T> UseOutboxAsync<T>(TestMachine machine, string tenant, Func<IOutbox, Task<T>> use)
    {
        await using AsyncServiceScope scope = tenant == Depot ? machine.Services.CreateAsyncScope() : machine.Registry.CreateScope(tenant);
        return await use(tenant == Depot ? new Outbox<DepotDb>(scope.ServiceProvider) : new Outbox<TenantsDb>(scope.ServiceProvider));
    }

    private static Task<Guid> AddAsync(TestMachine machine, string tenant, Row row) =>
        UseOutboxAsync(machine, tenant, outbox => outbox.AddAsync(row, tenant));

    private Task AssertWaitingRowsRunAsync() => Deliveries.AssertAsync(
        [
            .. Tenants.Select(tenant => In(tenant, "keyed 1", "keyed 2", "keyed 3", "keyed 4")),
            .. Tenants.Select(tenant => In(tenant, "receipt 1", "receipt 2")),
        ],
        [
            .. InEachTenant("overdue", "sale 1 for billing (known)", "sale 1 for shipping (known)", "sale 2 for shipping"),
            "depot: retried", "globex: retried", "globex: early", "initech: new",
        ]);

    private async Task AssertFailedRowsAreRetriedAsync(TestMachine backend)
    {
        foreach (string tenant in Tenants)
            await UseOutboxAsync(backend, tenant, outbox => outbox.RetryAllAsync());
        await Deliveries.AssertAsync(InEachTenant("rejected", "unheard for newcomer"));
        foreach (string tenant in Tenants)
            await AssertRowsAsync(backend, tenant, ["due", "due event", "later", .. StrandedIn(tenant)]);
    }

    private async Task AssertEachEventIsBookedOnceAsync(TestMachine backend)
    {
        string[] expected =
        [
            "due event for billing", "due event for shipping", "sale 1 for billing", "sale 1 for shipping", "sale 2 for billing",
            "sale 2 for shipping", "unheard for newcomer",
        ];
        await using AsyncServiceScope scope = backend.Registry.CreateScope("globex");
        DbSet<TenantBooking> bookings = scope.ServiceProvider.GetRequiredService<TenantsDb>().Set<TenantBooking>();
        foreach (string tenant in Tenants)
        {
            await AssertRowsAsync(backend, tenant, ["later", .. StrandedIn(tenant)]);
            Assert.Equal(expected, await bookings.Where(row => row.Tenant == tenant).Select(row => row.Text).OrderBy(text => text).ToListAsync());
        }
    }

    private Task AssertRowsAsync(TestMachine machine, string tenant, params string[] texts) => EventuallyAsync(async () =>
    {
        List<OutboxMessage> rows = await UseOutboxAsync(machine, tenant, outbox => outbox.ListAsync());
        IEnumerable<string> labels = rows.Select(row => Facts.Messages.FirstOrDefault(pair => pair.Value == $"{row.Id}").Key ?? $"{row.Id}");
        Assert.Equal(In(tenant, texts).Order(StringComparer.Ordinal), labels.Order(StringComparer.Ordinal));
    });

    private Guid IdOf(string tenant, string text) => Guid.Parse(Facts.Messages[$"{tenant}: {text}"]);

    private TestMachine Peer(string name, string network) => Sample.AddMachine(name, state: $"{name}/state").InNetwork(network);

    private string ConnectionTo(string database) => Books.ConnectionTo(Sample.PathOf($"{database}.db"));

    private DepotDb Open(string database) => new(new DbContextOptionsBuilder<DepotDb>().UseSqlite(ConnectionTo(database)).Options);

    private IServiceCollection AddRoomsAndDatabases(IServiceCollection services, RoomList rooms) => services
        .AddSqlite<DepotDb>(ConnectionTo("depot"))
        .AddSqlite<TenantsDb>(ConnectionTo("tenants"))
        .AddSingleton(rooms)
        .AddMeshRooms<RoomSource>();

    private Task<IPeerPigeonMesh> StartSenderAsync(TestMachine machine, RoomList rooms)
    {
        return machine.StartOnlineAsync(services => AddRoomsAndDatabases(services, rooms)
            .AddMeshOutbox<DepotDb>(options => Configure(options, useRooms: false))
            .AddMeshOutbox<TenantsDb>(options => Configure(options, useRooms: true)));

        static void Configure(MeshOutboxOptions options, bool useRooms)
        {
            options.UseRooms = useRooms;
            options.RetryDelay = TimeSpan.FromSeconds(1);
            options.StallTimeout = TimeSpan.FromHours(1);

            // The crashed replica still holds a lease.
            options.LeaseTimeout = TimeSpan.FromSeconds(3);
        }
    }

    /// <summary>Starts a host with a room in each tenant's network, and in that of the backend's default mesh.</summary>
    private async Task StartReceiverAsync(TestMachine machine)
    {
        RoomList rooms = new(room => AddHandlers(machine, room)) { [Depot] = null, ["acme"] = AcmeKey, ["globex"] = null, ["initech"] = null };
        await machine.StartOnlineAsync(services => AddRoomsAndDatabases(services, rooms)
            .AddMeshInbox<TenantsDb>(inbox => inbox.ConsumerName = "books"));
        await Task.WhenAll(machine.Registry.Rooms.Select(room => room.Mesh.Queue.WaitUntilSubscribedAsync())).WaitAsync(TestTimeouts.Mesh);
    }

    private void AddHandlers(TestMachine machine, MeshHandle room)
    {
        foreach (string topic in (string[])["jobs.*", "notes.*", "idle.*"])
            room.AddHandler(topic, RunJobAsync);
        room.AddHandler("sale.*", BookEventAsync, new ReceiveOptions { Subscriber = "billing" });
        room.AddHandler("sale.*", BookEventAsync, new ReceiveOptions { Subscriber = "shipping" });
        room.AddHandler("nobody.*", BookEventAsync, new ReceiveOptions { Subscriber = "newcomer" });

        async Task RunJobAsync(TopicMessage<Note> message)
        {
            string faults = FaultsOf(message, machine, room.Name);
            await WorkAsync(message.Value.Text);
            Deliveries.Add($"{room.Name}: {message.Value.Text}{faults}");
        }

        async Task BookEventAsync(TopicMessage<Note> message, TenantsDb db, MeshInbox<TenantsDb> inbox)
        {
            string text = $"{message.Value.Text} for {message.Subscriber}";
            bool isNew = await inbox.HandleAsync(db, message, async token => await db.AddAsync(new TenantBooking(room.Name, text), token));
            Deliveries.Add($"{room.Name}: {text}{(isNew ? "" : " (known)")}{FaultsOf(message, machine, room.Name)}");
        }
    }

    private string FaultsOf(TopicMessage<Note> message, TestMachine machine, string tenant)
    {
        Note note = message.Value;
        DateTimeOffset? notBefore = Array.Find(Rows, row => row.Text == note.Text)?.Options?.NotBefore;
        string? id = message.DeduplicationKey?.Replace("outbox/", "", StringComparison.Ordinal);
        bool hasItsId = Guid.TryParse(id, out Guid parsed) && parsed == IdOf(note.Tenant, note.Text);

        string faults = "";
        if (note.Tenant != tenant)
            faults += $" (of {note.Tenant})";
        if (!hasItsId || message.Headers.GetValueOrDefault("Region") != "süd")
            faults += " (altered)";
        if (machine.Time.GetUtcNow() < notBefore)
            faults += " (early)";
        if (notBefore is not null && message.CreatedAt != notBefore)
            faults += " (at another time)";
        return faults;
    }

    private sealed record Row(string Text, To To, string Topic, CallOptions? Options = null);

    private sealed record TenantBooking(string Tenant, string Text, int Id = 0);

    private sealed class DepotDb(DbContextOptions<DepotDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox();
    }

    private sealed class TenantsDb(DbContextOptions<TenantsDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddMeshOutbox().AddMeshInbox().Entity<TenantBooking>().ToTable("Bookings");
    }

    /// <summary>The rooms of a host, each with its network key or null.</summary>
    private sealed class RoomList(Action<MeshHandle>? setUp = null) : ConcurrentDictionary<string, string?>(StringComparer.Ordinal)
    {
        public void SetUp(MeshHandle room) => setUp?.Invoke(room);
    }

    private sealed class RoomSource(RoomList rooms) : IRoomSource
    {
        public Task<IReadOnlyDictionary<string, MeshOptions>> ListAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyDictionary<string, MeshOptions>>(
                rooms.ToDictionary(room => room.Key, room => OptionsOf(room.Value)));

        private static MeshOptions OptionsOf(string? key) => key is null ? new() : new() { NetworkKey = key };

        public Task SetUpAsync(MeshHandle room, CancellationToken cancellationToken)
        {
            rooms.SetUp(room);
            return Task.CompletedTask;
        }
    }

    /// <summary>The outbox of a scope, whichever database it is in.</summary>
    private interface IOutbox
    {
        Task<Guid> AddAsync(Row row, string tenant);

        Task<List<OutboxMessage>> ListAsync();

        Task<int> RetryAllAsync();
    }

    private sealed class Outbox<T>(IServiceProvider scope) : IOutbox where T : DbContext
    {
        private readonly T _db = scope.GetRequiredService<T>();
        private readonly MeshOutbox<T> _outbox = scope.GetRequiredService<MeshOutbox<T>>();

        public async Task<Guid> AddAsync(Row row, string tenant)
        {
            CallOptions options = (row.Options ?? new()) with { DeduplicationKey = row.Text, Headers = Headers };
            Guid id = _outbox.Add(_db, row.To, row.Topic, new Note(row.Text, tenant), options);
            await _db.SaveChangesAsync();
            return id;
        }

        public Task<List<OutboxMessage>> ListAsync() => _outbox.GetMessages(_db).ToListAsync();

        public Task<int> RetryAllAsync() => _outbox.RetryAllAsync(_db);
    }
}
