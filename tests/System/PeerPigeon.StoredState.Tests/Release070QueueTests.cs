namespace PeerPigeon.StoredState.Tests;

/// <summary>
/// Events, work and scheduled messages, and the registry of subscribers. The text of a message is also its deduplication key.
/// <code>
/// office   The sender. The event "mixed" has a part in each state. Three jobs are suspects, because they have lost their workers. Two events were
///          published offline, and are still open. Of 1,100 handled jobs, the oldest are archived, as is an event.
/// kiosk    A member that has missed the deletion of the subscriber "loyalty".
/// </code>
/// </summary>
public sealed class Release070QueueTests() : SampleTests("0.7.0/queues")
{
    private static readonly Dictionary<string, string> Headers = new(StringComparer.Ordinal) { ["Region"] = "süd" };
    private static readonly string[] Suspects = ["risky 1", "risky 2", "risky 3"];

    /// <summary>The topics of each subscriber that the worker runs. Only "newcomer" is not in the sample.</summary>
    private static readonly SortedDictionary<string, string[]> Subscribers = new(StringComparer.Ordinal)
    {
        ["archive"] = ["order.*"],
        ["audit"] = ["order.*", "parcel.*"],
        ["billing"] = ["order.*", "parcel.*", "reading.taken"],
        ["late"] = ["parcel.*"],
        ["mail"] = ["order.*"],
        ["newcomer"] = ["order.*", "nobody.*"],
        ["shipping"] = ["order.*"],
    };

    private int _runningSuspects;

    protected override DateTimeOffset Written => Facts.Written;

    private Facts Facts => field ??= Sample.ReadJson<Facts>("facts.json");

    private DateTimeOffset Overdue => Written.AddHours(1);

    private DateTimeOffset Due => Written.AddHours(20);

    private DateTimeOffset Later => Written.AddDays(10);

    private Message[] Messages => field ??=
    [
        new("archived event", To.Subscribers, "reading.taken", QueueState.Handled),
        new("handled event", To.Subscribers, "reading.taken", QueueState.Handled),
        new("handled job", To.Any, "jobs.good", QueueState.Handled) { Options = new() { OrderingKey = "order-7" } },
        .. Suspects.Select(text => new Message(text, To.Any, "risky")),
        new("mixed", To.Subscribers, "order.paid"),
        new("unheard", To.Subscribers, "nobody.listens", QueueState.Rejected),
        .. Enumerable.Range(1, 3).Select(KeyedJob),
        .. Enumerable.Range(1, 4).Select(KeyedEvent),
        new("postponed", To.Any, "jobs.postponed"),
        new("last chance", To.Any, "jobs.limited") { Options = new() { MaxAttempts = 2 } },
        new("overdue job", To.Any, "jobs.scheduled") { Options = new() { NotBefore = Overdue } },
        new("due job", To.Any, "jobs.scheduled") { Options = new() { NotBefore = Due } },
        new("cancelled job", To.Any, "jobs.scheduled", QueueState.Cancelled) { Options = new() { NotBefore = Due } },
        new("later job", To.Any, "jobs.scheduled") { Options = new() { NotBefore = Later } },
        new("due note", To.Name("kiosk"), "notes.new") { Options = new() { NotBefore = Due } },
        new("due note to all", To.Tag("site", "shop"), "notes.new") { Options = new() { NotBefore = Due }, IsForAll = true },
        new("due event", To.Subscribers, "reading.taken") { Options = new() { NotBefore = Due } },
        new("open", To.Subscribers, "order.placed"),
    ];

    [Theory]
    [InlineData("office")]
    [InlineData("kiosk")]
    public async Task Disk_has_its_listed_content(string name)
    {
        IPeerPigeonMesh mesh = await Peer(name).StartOfflineAsync();

        // One job has become due while its sender was off, which the sender notices just after its start.
        await EventuallyAsync(async () => Assert.DoesNotContain(await mesh.Queue.ListAsync(new() { State = QueueState.Waiting }), IsOverdue));

        Assert.Equal(Facts.Ids[name], mesh.PeerId.ToString());
        Sample.AssertListing(name, await Listing.OfAsync(mesh));
    }

    [Fact]
    public async Task Messages_keep_their_states_due_times_and_keys()
    {
        IPeerPigeonMesh office = await Peer("office").StartOfflineAsync();

        foreach (Message message in Messages)
        {
            QueuedMessage stored = await office.Queue.GetAsync(Facts.Messages[message.Text]);
            Assert.Equal((message.Text, message.State), (message.Text, stored.State));
            if (message.State == QueueState.Waiting && message.Options.NotBefore > Overdue)
                Assert.Equal(message.Options.NotBefore, stored.NotBefore);
        }

        IReadOnlyList<QueuedMessage> parts = await office.Queue.ListAsync(new() { ParentId = Facts.Messages["mixed"] });
        string[] expected =
        [
            "subscriber:archive Waiting", "subscriber:audit Waiting", "subscriber:billing Handled", "subscriber:loyalty Cancelled",
            "subscriber:mail Rejected", "subscriber:shipping Dead",
        ];
        Assert.Equal(expected, parts.Select(part => $"{part.Addressee} {part.State}").Order(StringComparer.Ordinal));

        // A repetition may revive a message that has failed or was cancelled.
        await AssertKeysAsync(office, Messages.Where(message => message.Text is not ("mixed" or "unheard" or "cancelled job")));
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
        TestMachine kiosk = Peer("kiosk");
        TestMachine worker = Peer("worker");
        await office.StartOfflineAsync();

        // These two have to wait behind the stored messages with their ordering keys.
        foreach (Message message in new[] { KeyedJob(4), KeyedEvent(5) })
            Facts.Messages[message.Text] = (await EnqueueAsync(office.Mesh, message)).MessageId;

        await Task.WhenAll(StartKioskAsync(kiosk), StartWorkerAsync(worker));
        await worker.Mesh.Queue.WaitUntilSubscribedAsync().WaitAsync(TestTimeouts.Mesh);
        await office.Mesh.ConnectAsync();
        await AssertWaitingMessagesRunAsync(office.Mesh);
        foreach (TestMachine machine in Sample.World.Machines)
            await EventuallyAsync(async () => Assert.Equal(Subscribers.Keys, await SubscribersAsync(machine.Mesh)));
        await AssertFailedMessagesAreRetriedAsync(office.Mesh);

        // The restart opens what this version has made of the sample.
        await Machines.StopAsync(office, kiosk, worker);
        Sample.SetClocks(Due.AddSeconds(-2));
        await Task.WhenAll(office.StartOnlineAsync(), StartKioskAsync(kiosk), StartWorkerAsync(worker));
        await Deliveries.AssertAsync("worker: postponed #2", "worker: due job", "kiosk: due note", "kiosk: due note to all", "billing: due event");
        await AssertOnlyTheseWaitAsync(office.Mesh, "later job");
        Assert.Equal(Later, (await office.Mesh.Queue.GetAsync(Facts.Messages["later job"])).NotBefore);
        Deliveries.AssertNoMore();
    }

    private static Message KeyedJob(int number) =>
        new($"keyed {number}", To.Any, $"jobs.step{number}") { Options = new() { OrderingKey = "order-7" } };

    private static Message KeyedEvent(int number) =>
        new($"keyed {number} event", To.Subscribers, "parcel.moved") { Options = new() { OrderingKey = "parcel-7" } };

    private static Task<EnqueuedMessage> EnqueueAsync(IPeerPigeonMesh sender, Message message)
    {
        CallOptions options = message.Options with { DeduplicationKey = message.Text, Headers = Headers };
        return message.IsForAll
            ? sender.EnqueueAllAsync(message.To, message.Topic, new Note(message.Text), Month, options)
            : sender.EnqueueAsync(message.To, message.Topic, new Note(message.Text), Month, options);
    }

    private async Task AssertWaitingMessagesRunAsync(IPeerPigeonMesh office)
    {
        await Deliveries.AssertAsync(
            [
                ["worker: keyed 1 #3", "worker: keyed 2", "worker: keyed 3", "worker: keyed 4"],
                ["audit: keyed 1 event #3", "audit: keyed 2 event", "audit: keyed 3 event", "audit: keyed 4 event", "audit: keyed 5 event"],
                ["billing: keyed 4 event", "billing: keyed 5 event"],
                ["late: keyed 4 event", "late: keyed 5 event"],
            ],
            "audit: mixed #3", "archive: mixed", "worker: overdue job", "worker: last chance #2",
            "worker: risky 1 #3", "worker: risky 2 #3", "worker: risky 3 #3",
            "archive: open", "audit: open", "billing: open", "mail: open", "newcomer: open", "shipping: open");
        await AssertHandledAsync(office, Facts.Messages["open"]);

        // Its limit counts the stored attempt.
        await EventuallyAsync(async () => Assert.Equal(QueueState.Dead, (await office.Queue.GetAsync(Facts.Messages["last chance"])).State));
    }

    private async Task AssertFailedMessagesAreRetriedAsync(IPeerPigeonMesh office)
    {
        await office.Queue.RetryAllAsync(new() { To = To.Subscriber("shipping") });
        await Deliveries.AssertAsync("shipping: mixed");
        await office.Queue.RetryAllAsync();
        await Deliveries.AssertAsync("mail: mixed", "newcomer: unheard", "worker: last chance");
        await AssertOnlyTheseWaitAsync(office, "postponed", "due job", "later job", "due note", "due note to all", "due event");
        await AssertKeysAsync(office, Messages.Where(message => message.Text is "mixed" or "unheard"));
    }

    private async Task AssertKeysAsync(IPeerPigeonMesh office, IEnumerable<Message> messages)
    {
        foreach (Message message in messages)
            AssertDuplicateOf(Facts.Messages[message.Text], await EnqueueAsync(office, message));
    }

    private Task AssertOnlyTheseWaitAsync(IPeerPigeonMesh office, params string[] texts) =>
        AssertWaitingAsync(office, texts.Select(text => Facts.Messages[text]));

    private bool IsOverdue(QueuedMessage message) => message.NotBefore == Overdue;

    private TestMachine Peer(string name) =>
        Sample.AddMachine(name, state: $"{name}/state").InNetwork("shop").With("Tags:site", name == "kiosk" ? "shop" : null);

    private Task<IPeerPigeonMesh> StartKioskAsync(TestMachine kiosk) =>
        kiosk.StartOnlineAsync(services => AddHandler(services, kiosk, "notes.*", new()));

    private Task<IPeerPigeonMesh> StartWorkerAsync(TestMachine worker) => worker.StartOnlineAsync(services =>
    {
        AddHandler(services, worker, "jobs.*", new() { MaxRetryDelay = TimeSpan.FromHours(1) });
        AddHandler(services, worker, "risky", new());
        foreach ((string subscriber, string[] topics) in Subscribers)
        {
            foreach (string topic in topics)
                AddHandler(services, worker, topic, new() { Subscriber = subscriber });
        }
    });

    private void AddHandler(IServiceCollection services, TestMachine machine, string topic, ReceiveOptions options) =>
        services.AddMeshHandler(topic, (TopicMessage<Note> message) => RecordAsync(machine, message), options);

    /// <summary>Records a message, with "#2" for its second attempt, "#3" for any later one, and its faults in parentheses.</summary>
    private async Task RecordAsync(TestMachine machine, TopicMessage<Note> message)
    {
        string text = message.Value.Text;
        string line = $"{message.Subscriber ?? machine.Name}: {text}";
        if (message.Attempt > 1)
            line += $" #{Math.Min(message.Attempt, 3)}";

        DateTimeOffset? notBefore = Array.Find(Messages, stored => stored.Text == text)?.Options.NotBefore;
        if (machine.Time.GetUtcNow() < (text == "postponed" ? Due : notBefore))
            line += " (early)";
        if (notBefore is not null && message.CreatedAt != notBefore)
            line += " (at another time)";
        if (message.MessageId != Facts.Messages[text] || message.DeduplicationKey != text || message.Headers.GetValueOrDefault("Region") != "süd")
            line += " (altered)";
        if (Suspects.Contains(text) && !await RunsAloneAsync())
            line += " (beside another suspect)";

        await WorkAsync(text);
        Deliveries.Add(line);
        if (text == "last chance" && message.Attempt > 1)
            throw new InvalidOperationException("the last attempt fails too");
    }

    private async Task<bool> RunsAloneAsync()
    {
        int running = Interlocked.Increment(ref _runningSuspects);
        await Task.Delay(TimeSpan.FromMilliseconds(300));
        Interlocked.Decrement(ref _runningSuspects);
        return running == 1;
    }

    /// <summary>A message as it was enqueued, and its state in the sample.</summary>
    private sealed record Message(string Text, To To, string Topic, QueueState State = QueueState.Waiting)
    {
        public CallOptions Options { get; init; } = new();

        public bool IsForAll { get; init; }
    }
}
