using Newtonsoft.Json.Linq;
using PeerPigeon.Bench;

namespace PeerPigeon.Benchmarks;

/// <summary>The sections that run a <c>pigeon bench</c> command once per round and report some of its results.</summary>
internal static class CommandBenchmarks
{
    public static Section Gossip { get; } = new(
        "gossip",
        "Broadcasts",
        """
        `pigeon bench gossip --seconds 1`: one of five peer processes sends signed 300-byte messages to the other four over WebSocket links.
        Latency is measured from the sender's standard input to a receiver's standard output. The rate includes that input and output, which the
        microbenchmark `mesh` leaves out.
        """,
        run => RunAsync(
            run,
            ["gossip", "--seconds", "1"],
            new("Full speed: deliveries/s", BenchColumn.DeliveriesPerSecond, one => (int?)one["perSecond"] is null),
            new("Full speed: median latency, ms", BenchColumn.MedianMillis, one => (int?)one["perSecond"] is null),
            new("500 messages/s: median latency, ms", BenchColumn.MedianMillis, one => (int?)one["perSecond"] == 500),
            new("500 messages/s: p99 latency, ms", BenchColumn.P99Millis, one => (int?)one["perSecond"] == 500)));

    public static Section Records { get; } = new(
        "dht",
        "Records",
        """
        `pigeon bench records --quick`: one of three peer processes writes 10,000 signed 200-byte records and reads them back, 32 at a time, after
        a short warm-up. The writer stores them on disk.
        """,
        run => RunAsync(
            run,
            ["records", "--quick"],
            new("Writes/s", BenchColumn.RecordsPerSecond, Operation("put")),
            new("Write: p99 latency, ms", BenchColumn.P99Millis, Operation("put")),
            new("Reads/s", BenchColumn.RecordsPerSecond, Operation("get")),
            new("Read: p99 latency, ms", BenchColumn.P99Millis, Operation("get"))));

    public static Section Hub { get; } = new(
        "signaling",
        "Hub",
        """
        `pigeon bench hub --seconds 1`: clients join one network and wait for their introductions. Then eight pairs exchange 560-byte signaling
        messages, with 64 in flight per pair. Memory is the growth of the hub's working set with 2,000 idle clients.
        """,
        run => RunAsync(
            run,
            ["hub", "--seconds", "1"],
            new("1,000 clients: joins/s", BenchColumn.JoinsPerSecond, one => (int?)one["clients"] == 1_000),
            new("4,000 clients: joins/s", BenchColumn.JoinsPerSecond, one => (int?)one["clients"] == 4_000),
            new("Signaling messages/s", BenchColumn.MessagesPerSecond, one => (string?)one["kind"] == "relays"),
            new("Memory per idle client, bytes", BenchColumn.Rss, one => (string?)one["kind"] == "memory")));

    private static Func<JToken, bool> Operation(string name) => one => (string?)one["operation"] == name && (int?)one["records"] == 10_000;

    private static async Task RunAsync(SectionRun run, string[] arguments, params Metric[] metrics)
    {
        ResultTable table = run.AddTable("Measurement");
        for (var round = 0; round < run.Rounds; round++)
        {
            JToken cases = (await Tool.ResultAsync(["bench", .. arguments], run.Stop))["cases"]!;
            foreach (Metric metric in metrics)
                table.Add(metric.Title, "PeerPigeon", metric.ValueOf(cases.Single(metric.Matches)));
        }
    }
}
