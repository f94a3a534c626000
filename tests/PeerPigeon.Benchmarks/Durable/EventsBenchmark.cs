namespace PeerPigeon.Benchmarks;

/// <summary>The cost of an event with three subscribers, relative to a job for one worker, beside JetStream with three durable consumers.</summary>
internal static class EventsBenchmark
{
    private const string Job = "Job, one worker", Event = "Event, three subscribers";

    private static readonly Row[] Rows =
    [
        new("events-mesh", "PeerPigeon", QueueProduct.Unflushed),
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
        """,
        RunAsync)
    {
        Rows = Array.ConvertAll(Rows, row => row.Name),
    };

    private static async Task RunAsync(SectionRun run)
    {
        await using QueueLab lab = new(run);
        List<Cell> cells = [];
        foreach (Row row in Rows.Where(row => run.Includes(row.Name)))
        {
            QueueLab.Pair pair = await lab.GetPairAsync(row.Product);
            ClientProcess[] others =
            [
                await lab.StartClientAsync(row.Product, pair.Url, "second"),
                await lab.StartClientAsync(row.Product, pair.Url, "third"),
            ];
            ClientProcess[] subscribers = [pair.Receiver, .. others];
            foreach (ClientProcess subscriber in subscribers)
                await subscriber.CallAsync(QueueClient.Subscribe);

            SizedRounds events = new(run, count => PublishAsync(pair.Sender, subscribers, count), () => pair.CpuTime + CpuTimeOf(others));
            SizedRounds jobs = new(run, count => pair.DeliverAsync(QueueLoad.BatchedWork, count), () => pair.CpuTime);

            // Four new processes share the cores, so .NET needs longer to optimize their code. That work would count against the events.
            await events.WarmUpAsync(isFirstLoad: true);
            await jobs.WarmUpAsync(isFirstLoad: true);
            await events.WarmUpAsync(isFirstLoad: true);
            cells.AddRange(new Cell(row.Title, Job, jobs), new Cell(row.Title, Event, events));
        }

        ResultTable rates = run.AddTable("Handled messages/s");
        ResultTable costs = run.AddTable("CPU of all processes, µs per message", (Event, Job));
        for (var round = 0; round < run.Rounds; round++)
        {
            foreach (Cell cell in cells)
            {
                SizedRounds.Result result = await cell.Rounds.MeasureAsync();
                rates.Add(cell.Row, cell.Column, result.PerSecond);
                costs.Add(cell.Row, cell.Column, result.CpuMicroseconds);
            }
        }
    }

    private static async Task PublishAsync(ClientProcess sender, ClientProcess[] subscribers, int count)
    {
        await sender.CallAsync($"{QueueLoad.Event}", count);
        foreach (ClientProcess subscriber in subscribers)
            await subscriber.CallAsync(QueueClient.Expect, count);
        await sender.CallAsync(QueueClient.Receipts);
    }

    private static TimeSpan CpuTimeOf(ClientProcess[] processes) => processes.Aggregate(TimeSpan.Zero, (sum, process) => sum + process.CpuTime);

    private sealed record Row(string Name, string Title, QueueProduct Product);

    private sealed record Cell(string Row, string Column, SizedRounds Rounds);
}
