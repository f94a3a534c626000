using static PeerPigeon.Benchmarks.QueueProduct;

namespace PeerPigeon.Benchmarks;

/// <summary>The rate and the CPU time of durable messages between two processes, beside NATS JetStream.</summary>
internal static class DurableBenchmark
{
    private const string Ours = "PeerPigeon", OursFlushed = "PeerPigeon, flushed";
    private const string Nats = "NATS, default", NatsSerial = "NATS, 1 pending", NatsMatched = "NATS, matched";

    private static readonly Row[] Rows =
    [
        new("ordered", "To one addressee, in order", QueueLoad.Ordered, [Unflushed, Flushed, JetStreamOnePending]),
        new("batch", "With a batch handler", QueueLoad.Batched, [Unflushed, Flushed, JetStream, JetStreamMatched]),
        new("one-caller", "Batch handler, one caller", QueueLoad.OneCaller, [Unflushed, Flushed, JetStream]),
        new("lists", "Batch handler, one caller, lists of 100", QueueLoad.Lists, [Unflushed, Flushed]),
        new("keys", "Batch handler, deduplication keys", QueueLoad.Keyed, [Unflushed, Flushed, JetStream]),
        new("custodian", "Batch handler, a custodian and 100 buckets", QueueLoad.Batched, [WithCustodian, JetStream]),
        new("outbox", "EF Core outbox and inbox", QueueLoad.Ordered, [EntityFramework]),
        new("outbox-batch", "EF Core outbox and inbox, batch handler", QueueLoad.Batched, [EntityFramework]),
    ];

    public static Section Section { get; } = new(
        "durable",
        "Durable messages",
        """
        64 callers in one process enqueue about 100 bytes of JSON each, and wait until the message is stored. A round takes about 2 s, and ends when a
        second process has handled every message and all receipts or acknowledgements are in. *PeerPigeon* sets `dht.store.sync = normal`, and
        JetStream flushes its files every two minutes: both then survive a crash of the process, but not of the machine. *Flushed* is PeerPigeon's
        default. An ordinary handler commits after each message, like a consumer with `max_ack_pending = 1`. NATS's default allows 1,000, and has no
        TLS. *Matched* has TLS, PeerPigeon's serializer, and one acknowledgement for each batch. NATS's server shares the cores, and counts in the CPU
        time. The outbox has one caller, which saves 100 messages at a time to SQLite, and polls every 50 ms.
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
            foreach (QueueProduct product in row.Products)
            {
                QueueLab.Pair pair = await lab.GetPairAsync(product);
                SizedRounds rounds = new(run, count => pair.DeliverAsync(row.Load, count), () => pair.CpuTime);
                await rounds.WarmUpAsync(isFirstLoad: !cells.Exists(cell => cell.Product == product));
                cells.Add(new Cell(row.Title, product, rounds));
            }
        }

        ResultTable rates = run.AddTable("Handled messages/s", (Ours, NatsSerial), (Ours, Nats), (OursFlushed, Nats), (Ours, NatsMatched));
        ResultTable costs = run.AddTable("CPU of all processes, µs per message");
        for (var round = 0; round < run.Rounds; round++)
        {
            foreach (Cell cell in cells)
            {
                SizedRounds.Result result = await cell.Rounds.MeasureAsync();
                rates.Add(cell.Row, ColumnOf(cell.Product), result.PerSecond);
                costs.Add(cell.Row, ColumnOf(cell.Product), result.CpuMicroseconds);
            }
        }
    }

    private static string ColumnOf(QueueProduct product) => product switch
    {
        Unflushed or WithCustodian => Ours,
        Flushed or EntityFramework => OursFlushed,
        JetStreamOnePending => NatsSerial,
        JetStreamMatched => NatsMatched,
        _ => Nats,
    };

    private sealed record Row(string Name, string Title, QueueLoad Load, QueueProduct[] Products);

    private sealed record Cell(string Row, QueueProduct Product, SizedRounds Rounds);
}
