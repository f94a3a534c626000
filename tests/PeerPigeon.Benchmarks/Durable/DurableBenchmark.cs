using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Bench.Processes;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Hub;

namespace PeerPigeon.Benchmarks;

/// <summary>Durable messages between two processes: their rate beside NATS JetStream, and how a backlog drains.</summary>
internal sealed class DurableBenchmark(SectionRun run) : IAsyncDisposable
{
    private const string Mesh = "PeerPigeon", Flushed = "PeerPigeon, flushed", OnePending = "NATS, 1 pending", Nats = "NATS, default";
    private const string Ordered = "To one addressee, in order", Batched = "The same, with a batch handler", Work = "Work queue";

    private readonly TemporaryDirectory _directory = new();
    private readonly List<ChildProcess> _processes = [];

    public static Section Throughput { get; } = new(
        "durable",
        "Durable messages",
        """
        64 callers in one process enqueue about 100 bytes of JSON each, and wait until the message is stored. The time runs until a second process has
        handled all messages of the round, which takes about 2 s after a warm-up. *PeerPigeon* sets `dht.store.sync = normal`, and JetStream uses file
        storage with its default flush interval of two minutes: both then survive a crash of the process, but not of the machine. *Flushed* is
        PeerPigeon's default, which flushes each commit. An addressee handles one message at a time and commits after each, which corresponds to a
        consumer with `max_ack_pending = 1`. NATS's default allows 1,000 unacknowledged messages, and a work queue 64 for each handler. PeerPigeon
        encrypts, and stores an addressed message on both sides. NATS uses one server, without TLS.
        """,
        run => RunAsync(run, benchmark => benchmark.CompareAsync()));

    public static Section Backlog { get; } = new(
        "backlog",
        "A backlog of durable messages",
        """
        Messages of about 100 bytes are enqueued for an absent addressee, with `dht.store.sync = normal`. It then connects, and the time runs from its
        first message to its last. A round ends when the sender has every receipt. Memory is the managed heap after a collection: the sender's with
        the full backlog, and the addressee's halfway.
        """,
        run => RunAsync(run, benchmark => benchmark.DrainAsync()));

    public async ValueTask DisposeAsync()
    {
        foreach (ChildProcess process in _processes)
            await process.DisposeAsync();
        _directory.Dispose();
    }

    private static async Task RunAsync(SectionRun run, Func<DurableBenchmark, Task> measure)
    {
        await using DurableBenchmark benchmark = new(run);
        await measure(benchmark);
    }

    private async Task CompareAsync()
    {
        await using NatsServer nats = await NatsServer.StartAsync(run, "-js", "-sd", _directory.Path);
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        string natsUrl = await nats.Url.WaitAsync(run.Stop);
        Pair mesh = await StartAsync("normal", hub.Urls[0]), flushed = await StartAsync("full", hub.Urls[0]);
        Pair one = await StartAsync(JetStreamClient.OnePending, natsUrl), many = await StartAsync(JetStreamClient.Default, natsUrl);
        (string Row, string Column, Pair Pair)[] cells =
        [
            (Ordered, Mesh, mesh), (Ordered, Flushed, flushed), (Ordered, OnePending, one), (Ordered, Nats, many),
            (Batched, Mesh, mesh), (Batched, Flushed, flushed), (Batched, Nats, many),
            (Work, Mesh, mesh), (Work, Flushed, flushed), (Work, Nats, many),
        ];
        ResultTable table = run.AddTable("Handled messages/s", (Mesh, OnePending), (Mesh, Nats), (Flushed, Nats));
        double[] rates = [.. cells.Select(_ => 200.0)];
        // The warm-up rounds also find the number of messages that takes each product two seconds.
        for (int round = run.Quick ? 0 : -4; round <= run.Rounds; round++)
        {
            foreach ((int index, (string row, string column, Pair pair)) in cells.Index())
            {
                var count = (int)(2 * rates[index]);
                var watch = Stopwatch.StartNew();
                string command = row switch { Work => QueueClient.SendWork, Batched => QueueClient.SendBatched, _ => QueueClient.Send };
                await CallAsync(pair.Sender, command, count);
                await CallAsync(pair.Receiver, QueueClient.Expect, count);
                rates[index] = count / watch.Elapsed.TotalSeconds;
                if (round > 0)
                    table.Add(row, column, rates[index]);
            }
        }
    }

    private async Task DrainAsync()
    {
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        (ChildProcess sender, ChildProcess receiver) = await StartAsync("normal", hub.Urls[0]);
        int[] sizes = run.Quick ? [1_000, 10_000] : [10_000, 100_000];
        string[] columns = [.. sizes.Select(size => $"{size:N0} messages")];
        ResultTable table = run.AddTable("Measurement", (columns[1], columns[0]));
        await CallAsync(sender, QueueClient.Send, 2 * sizes[0]);
        await CallAsync(receiver, QueueClient.Expect, 2 * sizes[0]);
        await CallAsync(sender, QueueClient.Receipts);
        for (var round = 0; round < run.Rounds; round++)
        {
            foreach ((int size, string column) in sizes.Zip(columns))
            {
                await CallAsync(receiver, QueueClient.Disconnect);
                var watch = Stopwatch.StartNew();
                await CallAsync(sender, QueueClient.Send, size);
                table.Add("Enqueued messages/s", column, size / watch.Elapsed.TotalSeconds);
                double senderHeap = await CallAsync(sender, QueueClient.Heap);
                await CallAsync(receiver, QueueClient.Connect);
                await CallAsync(receiver, QueueClient.Expect, 1);
                watch.Restart();
                await CallAsync(receiver, QueueClient.Expect, size / 2);
                double receiverHeap = await CallAsync(receiver, QueueClient.Heap);
                await CallAsync(receiver, QueueClient.Expect, (size / 2) - 1);
                table.Add("Handled messages/s", column, size / watch.Elapsed.TotalSeconds);
                watch.Restart();
                await CallAsync(sender, QueueClient.Receipts);
                table.Add("From the last message to the last receipt, ms", column, watch.Elapsed.TotalMilliseconds);
                table.Add("Sender's memory, MB", column, senderHeap / 1e6);
                table.Add("Addressee's memory, MB", column, receiverHeap / 1e6);
            }
        }

        int largest = 10 * sizes[1];
        await CallAsync(receiver, QueueClient.Disconnect);
        await CallAsync(sender, QueueClient.Send, largest);
        run.AddTable("One round").Add("Sender's memory, MB", $"{largest:N0} messages", await CallAsync(sender, QueueClient.Heap) / 1e6);
    }

    private async Task<Pair> StartAsync(string product, string url)
    {
        foreach (string side in (string[])[QueueClient.Receiver, QueueClient.Sender])
        {
            string state = Path.Combine(_directory.Path, $"{product}-{side}");
            _processes.Add(new(OwnProgram.With(typeof(QueueClient).Assembly.Location, ["--queue-client", product, url, side, state])));
            await Tool.ReadLineAsync(_processes[^1], run.Stop);
        }
        return new(_processes[^1], _processes[^2]);
    }

    private async Task<double> CallAsync(ChildProcess process, string command, int count = 0)
    {
        process.WriteLine($"{command} {count}");
        return double.Parse(await Tool.ReadLineAsync(process, run.Stop), CultureInfo.InvariantCulture);
    }

    private sealed record Pair(ChildProcess Sender, ChildProcess Receiver);
}
