namespace PeerPigeon.Benchmarks;

/// <summary>The cost of an event with three subscribers, relative to a job for one worker, beside JetStream with three durable consumers.</summary>
internal static class EventsBenchmark
{
    private const string Job = "Job, one worker", Event = "Event, three subscribers", WideEvent = "Event, ten subscribers";
    private const string Failing = "1 % fail once";

    // The ten subscribers share the three processes.
    private static readonly int[] WideSubscribers = [4, 3, 3];

    private static readonly (string Column, QueueLoad Load)[] OtherJobs =
    [
        ("Job", QueueLoad.Work), (Failing, QueueLoad.FailingWork), ("Deduplication keys", QueueLoad.KeyedWork),
        ("10 kB", QueueLoad.LargeWork), ("A topic each", QueueLoad.WorkWithOwnTopics),
    ];

    private static readonly Row[] Rows =
    [
        new("events-mesh", "PeerPigeon", QueueProduct.Unflushed),
        new("events-flushed", "PeerPigeon, flushed", QueueProduct.Flushed),
        new("events-nats", "NATS, default", QueueProduct.JetStream),
        new("events-nats-matched", "NATS, matched", QueueProduct.JetStreamMatched),
    ];

    public static Section Section { get; } = new(
        "events",
        "Events with three subscribers",
        """
        The callers, messages and settings are those of the durable messages above, with batch handlers. A job goes to `To.Any`, and has one worker.
        An event goes to `To.Subscribers`, and has three subscribers, each in its own process. JetStream has one durable consumer for jobs, and three
        on a stream with interest retention for events. An event counts once, when all three have handled it.
        In the last table, jobs have an ordinary handler, and a failed one is repeated after a second. The ten subscribers share three processes.
        Each load is warmed up until .NET has stopped compiling.
        """,
        RunAsync)
    {
        Rows = Array.ConvertAll(Rows, row => row.Name),
    };

    private static async Task RunAsync(SectionRun run)
    {
        await using QueueLab lab = new(run);
        List<Cell> cells = [];
        List<Cell> otherCells = [];
        foreach (Row row in Rows.Where(row => run.Includes(row.Name)))
        {
            QueueLab.Pair pair = await lab.GetPairAsync(row.Product);
            ClientProcess[] others =
            [
                await lab.StartClientAsync(row.Product, pair.Url, "second"),
                await lab.StartClientAsync(row.Product, pair.Url, "third"),
            ];
            ClientProcess[] subscribers = [pair.Receiver, .. others];
            foreach ((ClientProcess subscriber, int wide) in subscribers.Zip(WideSubscribers))
                await subscriber.CallAsync(QueueClient.Subscribe, wide);
            SizedRounds EventsOf(QueueLoad load) =>
                new(run, count => PublishAsync(load, pair.Sender, subscribers, count), () => pair.CpuTime + CpuTimeOf(others));

            SizedRounds events = EventsOf(QueueLoad.Event);
            SizedRounds jobs = new(run, count => pair.DeliverAsync(QueueLoad.BatchedWork, count), () => pair.CpuTime);

            ClientProcess[] clients = [pair.Sender, .. subscribers];
            await WarmUpAsync(run, events, clients);
            await WarmUpAsync(run, jobs, clients);
            cells.AddRange(new Cell(row.Title, Job, jobs), new Cell(row.Title, Event, events));

            // Cumulative acknowledgements cannot leave out a failed message.
            if (row.Product == QueueProduct.JetStreamMatched)
                continue;
            foreach ((string column, QueueLoad load) in OtherJobs)
                otherCells.Add(new Cell(row.Title, column, new(run, count => pair.DeliverAsync(load, count), () => pair.CpuTime)));
            otherCells.Add(new Cell(row.Title, WideEvent, EventsOf(QueueLoad.WideEvent)));
            foreach (Cell cell in otherCells.Where(cell => cell.Row == row.Title))
                await WarmUpAsync(run, cell.Rounds, clients);
        }

        ResultTable rates = run.AddTable("Handled messages/s");
        ResultTable costs = run.AddTable("CPU of all processes, µs per message", (Event, Job));
        ResultTable otherRates = run.AddTable("Other loads, handled messages/s");
        for (var round = 0; round < run.Rounds; round++)
        {
            foreach (Cell cell in cells)
            {
                SizedRounds.Result result = await cell.Rounds.MeasureAsync();
                rates.Add(cell.Row, cell.Column, result.PerSecond);
                costs.Add(cell.Row, cell.Column, result.CpuMicroseconds);
            }

            foreach (Cell cell in otherCells)
            {
                otherRates.Add(cell.Row, cell.Column, (await cell.Rounds.MeasureAsync()).PerSecond);

                // The next load must not wait for the last retries.
                if (cell.Column == Failing)
                    await Task.Delay(TimeSpan.FromSeconds(1.2), run.Stop);
            }
        }
    }

    // Four processes share the cores, so .NET needs long to optimize their code. That work would count against the load.
    private static async Task WarmUpAsync(SectionRun run, SizedRounds rounds, ClientProcess[] clients)
    {
        const int MaxSteps = 45, QuietMilliseconds = 100;
        double compiled = 0;
        for (var step = 0; step < MaxSteps; step++)
        {
            await rounds.WarmUpAsync(isFirstLoad: false);
            double before = compiled;
            compiled = (await Task.WhenAll(clients.Select(client => client.CallAsync(QueueClient.Compiling)))).Sum();
            if (run.Quick || compiled - before < QuietMilliseconds)
                return;
        }
    }

    private static async Task PublishAsync(QueueLoad load, ClientProcess sender, ClientProcess[] subscribers, int count)
    {
        await sender.CallAsync($"{load}", count);
        foreach ((ClientProcess subscriber, int wide) in subscribers.Zip(WideSubscribers))
            await subscriber.CallAsync(QueueClient.Expect, load == QueueLoad.WideEvent ? wide * count : count);
        await sender.CallAsync(QueueClient.Receipts);
    }

    private static TimeSpan CpuTimeOf(ClientProcess[] processes) => processes.Aggregate(TimeSpan.Zero, (sum, process) => sum + process.CpuTime);

    private sealed record Row(string Name, string Title, QueueProduct Product);

    private sealed record Cell(string Row, string Column, SizedRounds Rounds);
}
