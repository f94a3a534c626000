using System.ComponentModel.DataAnnotations;

namespace PeerPigeon.StoredState.Tests;

/// <summary>
/// The log of work and events, private records and enums, in a private network. The text of a message is also its deduplication key.
/// <code>
/// office   The sender. The job "running" has lost its worker. The subscriber "audit" is behind, and the event "mixed" has a waiting, a handled,
///          a rejected and a dead part. The event "open" was published offline. Of 1,100 handled jobs, the oldest are archived, as is an event.
/// acme     A room of the office, in which no subscriber has registered. It expects "billing", and "loyalty" has been deleted.
/// till     It may read one of the office's two private records.
/// kiosk    It was in another network, which has a secret instead of a key.
/// </code>
/// </summary>
public sealed class Release080QueueTests() : SampleTests("0.8.0/queues")
{
    private static readonly Dictionary<string, string> Headers = new(StringComparer.Ordinal) { ["Region"] = "süd" };

    /// <summary>The topics of each subscriber that the worker runs. Only "newcomer" is not in the sample.</summary>
    private static readonly Dictionary<string, string[]> Subscribers = new(StringComparer.Ordinal)
    {
        ["audit"] = ["order.*", "parcel.*"],
        ["billing"] = ["order.*", "parcel.*", "reading.*"],
        ["mail"] = ["order.*"],
        ["newcomer"] = ["order.*", "nobody.*"],
        ["shipping"] = ["order.*"],
    };

    /// <summary>The sample's writer had no <see cref="Ordered"/>, so a stored number would now mean another member.</summary>
    private enum Stage
    {
        Ordered,
        Packed,
        Shipped,
    }

    protected override DateTimeOffset Written => Facts.Written;

    private Facts Facts => field ??= Sample.ReadJson<Facts>("facts.json");

    private DateTimeOffset Overdue => Written.AddHours(1);

    private DateTimeOffset Due => Written.AddHours(20);

    private Message[] Messages => field ??=
    [
        new("archived event", To.Subscribers, "reading.taken", QueueState.Handled),
        new("handled job", To.Any, "jobs.good", QueueState.Handled),
        new("handled event", To.Subscribers, "reading.taken", QueueState.Handled),
        new("rejected job", To.Any, "jobs.bad", QueueState.Rejected),
        new("retried job", To.Any, "jobs.bad"),
        new("dead job", To.Any, "jobs.bad", QueueState.Dead) { Options = new() { MaxAttempts = 1 } },
        new("expired job", To.Any, "idle.job", QueueState.Expired),
        new("cancelled job", To.Any, "idle.job", QueueState.Cancelled),
        .. Enumerable.Range(1, 3).Select(KeyedJob),
        .. Enumerable.Range(1, 3).Select(KeyedEvent),
        new("postponed", To.Any, "jobs.postponed"),
        new("last chance", To.Any, "jobs.limited") { Options = new() { MaxAttempts = 2 } },
        new("overdue job", To.Any, "jobs.scheduled") { Options = new() { NotBefore = Overdue } },
        new("due job", To.Any, "jobs.scheduled") { Options = new() { NotBefore = Due } },
        new("due event", To.Subscribers, "reading.taken") { Options = new() { NotBefore = Due } },
        new("mixed", To.Subscribers, "order.paid"),
        new("unheard", To.Subscribers, "nobody.listens", QueueState.Rejected),
        new("running", To.Any, "jobs.slow"),
        new("open", To.Subscribers, "order.placed"),
    ];

    [Theory]
    [InlineData("office")]
    [InlineData("till")]
    public async Task Disk_has_its_listed_content(string name)
    {
        IPeerPigeonMesh mesh = await Peer(name).StartOfflineAsync();

        // One job has become due while its sender was off, which the sender notices just after its start.
        await EventuallyAsync(async () => Assert.DoesNotContain(await mesh.Queue.ListAsync(new() { State = QueueState.Waiting }), IsOverdue));

        Assert.Equal(Facts.Ids[name], mesh.PeerId.ToString());
        Sample.AssertListing(name, await Listing.OfAsync(mesh));
    }

    [Fact]
    public async Task Room_has_its_listed_content()
    {
        IPeerPigeonMesh acme = await OpenAcmeAsync();

        Assert.Equal(Facts.Ids["acme"], acme.PeerId.ToString());
        Sample.AssertListing("office-room", await Listing.OfAsync(acme));
    }

    [Fact]
    public async Task Room_keeps_events_only_for_the_subscriber_that_it_still_expects()
    {
        IPeerPigeonMesh acme = await OpenAcmeAsync();

        EnqueuedMessage added = await acme.EnqueueAsync(To.Subscribers, "order.paid", new Note("added"), Month);

        IReadOnlyList<QueuedMessage> parts = await acme.Queue.ListAsync(new() { ParentId = added.MessageId });
        Assert.Contains(parts, part => part.Addressee == "subscriber:billing");
        Assert.DoesNotContain(parts, part => part.Addressee == "subscriber:loyalty");
    }

    [Theory]
    [InlineData("office", "shop", "NetworkKey", "key")]
    [InlineData("kiosk", "stall", "NetworkSecret", "secret")]
    public async Task State_directory_opens_only_with_its_protection(string name, string network, string option, string fact)
    {
        TestMachine careless = Sample.AddMachine("careless", state: $"{name}/state").InNetwork(network);
        TestMachine careful = Sample.AddMachine(name, state: $"{name}/state").InNetwork(network).With(option, Facts.Ids[fact]);

        ValidationException refusal = await Assert.ThrowsAsync<ValidationException>(() => careless.StartOfflineAsync());
        IPeerPigeonMesh mesh = await careful.StartOfflineAsync();

        Assert.StartsWith(option, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(Facts.Ids[name], mesh.PeerId.ToString());
    }

    [Fact]
    public async Task Private_records_are_read_only_by_their_owner_and_their_readers()
    {
        // Each peer is alone, so that it has only the records on its own disk.
        TestMachine office = Peer("office");
        DhtGetOptions owned = new() { Owner = (await office.StartOnlineAsync()).PeerId };
        await EventuallyAsync(async () => Assert.Equal("only for the office", await office.Mesh.Dht.GetAsync<string>("pin", owned)));
        Assert.Equal("also for the till", await office.Mesh.Dht.GetAsync<string>("code", owned));
        await office.StopAsync();

        IPeerPigeonMesh till = await Peer("till").StartOnlineAsync();

        await EventuallyAsync(async () => Assert.Equal("also for the till", await till.Dht.GetAsync<string>("code", owned)));
        await AssertFailsAsync(MeshErrors.NotReadable, () => till.Dht.GetAsync("pin", owned));
    }

    [Fact]
    public async Task Enums_keep_their_meaning_after_a_member_is_inserted()
    {
        IPeerPigeonMesh office = await Peer("office").WithShortCatchUp().StartOfflineAsync(services =>
            services.AddMeshHandler("stages", (TopicMessage<Parcel> message) => Deliveries.Add($"{message.Value.Stage}")));

        Assert.Equal(new Parcel(Stage.Shipped), await office.Storage.GetAsync<Parcel>("parcel"));
        await Deliveries.AssertAsync("Shipped");
    }

    [Fact]
    public async Task Messages_keep_their_states_and_keys()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();

        foreach (Message message in Messages)
        {
            QueuedMessage stored = await office.Queue.GetAsync(Facts.Messages[message.Text]);
            Assert.Equal((message.Text, message.State), (message.Text, stored.State));
        }

        // A repetition may revive a message that has failed or was cancelled.
        await AssertKeysAsync(office, Messages.Where(message => message is { State: QueueState.Waiting or QueueState.Handled, Text: not "mixed" }));
    }

    [Fact]
    public async Task Finished_jobs_are_found_by_key_and_by_id_also_in_the_archive()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();

        await AssertFillersAreHandledAsync(office);
    }

    [Fact]
    public async Task Messages_run_once_in_order_and_at_their_time()
    {
        TestMachine office = Peer("office");
        TestMachine worker = Peer("worker");
        await office.StartOfflineAsync();

        // These two have to wait behind the stored messages with their ordering keys.
        foreach (Message message in new[] { KeyedJob(4), KeyedEvent(4) })
            Facts.Messages[message.Text] = (await EnqueueAsync(office.Mesh, message)).MessageId;

        await StartWorkerAsync(worker);
        await worker.Mesh.Queue.WaitUntilSubscribedAsync().WaitAsync(TestTimeouts.Mesh);
        await office.Mesh.ConnectAsync();
        await AssertWaitingMessagesRunAsync(office.Mesh);
        await AssertFailedMessagesAreRetriedAsync(office.Mesh);

        // The restart opens what this version has made of the sample.
        await Machines.StopAsync(office, worker);
        Sample.SetClocks(Due.AddSeconds(-2));
        await Task.WhenAll(office.StartOnlineAsync(), StartWorkerAsync(worker));
        await Deliveries.AssertAsync("worker: postponed #2", "worker: due job", "billing: due event");
        await AssertOnlyTheseWaitAsync(office.Mesh, "parcel");
        Deliveries.AssertNoMore();
    }

    private static Message KeyedJob(int number) =>
        new($"keyed {number}", To.Any, $"jobs.step{number}") { Options = new() { OrderingKey = "order-7" } };

    private static Message KeyedEvent(int number) =>
        new($"keyed {number} event", To.Subscribers, "parcel.moved") { Options = new() { OrderingKey = "parcel-7" } };

    private static Task<EnqueuedMessage> EnqueueAsync(IPeerPigeonMesh sender, Message message) => sender.EnqueueAsync(
        message.To, message.Topic, new Note(message.Text), Month, message.Options with { DeduplicationKey = message.Text, Headers = Headers });

    private async Task AssertWaitingMessagesRunAsync(IPeerPigeonMesh office)
    {
        await Deliveries.AssertAsync(
            [
                ["worker: keyed 1 #2", "worker: keyed 2", "worker: keyed 3", "worker: keyed 4"],
                ["audit: keyed 1 event", "audit: keyed 2 event", "audit: keyed 3 event", "audit: keyed 4 event"],
            ],
            "billing: keyed 4 event", "audit: mixed", "worker: overdue job", "worker: last chance #2", "worker: retried job", "worker: running #2",
            "audit: open", "billing: open", "mail: open", "newcomer: open", "shipping: open");
        await AssertHandledAsync(office, Facts.Messages["open"]);

        // Its limit counts the stored attempt.
        await EventuallyAsync(async () => Assert.Equal(QueueState.Dead, (await office.Queue.GetAsync(Facts.Messages["last chance"])).State));
    }

    private async Task AssertFailedMessagesAreRetriedAsync(IPeerPigeonMesh office)
    {
        await office.Queue.RetryAllAsync(new() { To = To.Subscriber("shipping") });
        await Deliveries.AssertAsync("shipping: mixed");

        // The former lifetime of the expired job is too short for a busy machine.
        await office.Queue.RetryAllAsync(expiresIn: Month);
        await Deliveries.AssertAsync(
            "mail: mixed", "newcomer: unheard", "worker: rejected job", "worker: dead job", "worker: expired job", "worker: last chance");
        await AssertOnlyTheseWaitAsync(office, "postponed", "due job", "due event", "parcel");
        await AssertKeysAsync(office, Messages.Where(message => message.State != QueueState.Cancelled));
    }

    private async Task AssertKeysAsync(IPeerPigeonMesh office, IEnumerable<Message> messages)
    {
        foreach (Message message in messages)
            AssertDuplicateOf(Facts.Messages[message.Text], await EnqueueAsync(office, message));
    }

    private Task AssertOnlyTheseWaitAsync(IPeerPigeonMesh office, params string[] texts) =>
        AssertWaitingAsync(office, texts.Select(text => Facts.Messages[text]));

    private bool IsOverdue(QueuedMessage message) => message.NotBefore == Overdue;

    private TestMachine Peer(string name) => Sample.AddMachine(name, state: $"{name}/state").InNetwork("shop", Facts.Ids["key"]);

    private async Task<IPeerPigeonMesh> OpenAcmeAsync()
    {
        TestMachine office = Peer("office");
        await office.StartOfflineAsync();
        MeshHandle acme = await office.Registry.OpenAsync("acme", new MeshOptions { NetworkKey = Facts.Ids["key"] });
        return acme.Mesh;
    }

    private Task<IPeerPigeonMesh> StartWorkerAsync(TestMachine worker) => worker.StartOnlineAsync(services =>
    {
        AddHandler(services, worker, "jobs.*", new());
        AddHandler(services, worker, "idle.*", new());
        foreach ((string subscriber, string[] topics) in Subscribers)
        {
            foreach (string topic in topics)
                AddHandler(services, worker, topic, new() { Subscriber = subscriber });
        }
    });

    private void AddHandler(IServiceCollection services, TestMachine machine, string topic, ReceiveOptions options) =>
        services.AddMeshHandler(topic, (TopicMessage<Note> message) => RecordAsync(machine, message), options);

    /// <summary>Records a message, with the number of its attempt unless that is the first, and its faults in parentheses.</summary>
    private async Task RecordAsync(TestMachine machine, TopicMessage<Note> message)
    {
        string text = message.Value.Text;
        string line = $"{message.Subscriber ?? machine.Name}: {text}";
        if (message.Attempt > 1)
            line += $" #{message.Attempt}";

        DateTimeOffset? notBefore = Array.Find(Messages, stored => stored.Text == text)?.Options.NotBefore;
        if (machine.Time.GetUtcNow() < (text == "postponed" ? Due : notBefore))
            line += " (early)";
        if (notBefore is not null && message.CreatedAt != notBefore)
            line += " (at another time)";
        if (message.MessageId != Facts.Messages[text] || message.DeduplicationKey != text || message.Headers.GetValueOrDefault("Region") != "süd")
            line += " (altered)";

        await WorkAsync(text);
        Deliveries.Add(line);
        if (text == "last chance" && message.Attempt > 1)
            throw new InvalidOperationException("the last attempt fails too");
    }

    private sealed record Parcel(Stage Stage);

    /// <summary>A message as it was enqueued, and its state in the sample.</summary>
    private sealed record Message(string Text, To To, string Topic, QueueState State = QueueState.Waiting)
    {
        public CallOptions Options { get; init; } = new();
    }
}
