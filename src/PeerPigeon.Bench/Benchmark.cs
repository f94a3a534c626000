using PeerPigeon.Bench.Gossip;
using PeerPigeon.Bench.Hub;
using PeerPigeon.Bench.Records;
using PeerPigeon.Bench.WebRtc;

namespace PeerPigeon.Bench;

/// <summary>A benchmark that <c>pigeon bench</c> can run; <see cref="All"/> lists them.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Subject">What is measured, capitalized to start a sentence.</param>
/// <param name="Summary">What it does, for <c>--list</c>.</param>
/// <param name="Options">The benchmark-specific options that it accepts.</param>
/// <param name="RunAsync">Runs the benchmark and adds each result to the view.</param>
internal sealed record Benchmark(
    string Name, string Subject, string Summary, IReadOnlyList<string> Options, Func<BenchArguments, BenchView, CancellationToken, Task> RunAsync)
{
    public const string SecondsOption = "--seconds";
    public const string SocketsOption = "--sockets";
    public const string NoChromiumOption = "--no-chromium";
    public const string ProcessesOption = "--processes";

    public static readonly IReadOnlyList<Benchmark> All =
    [
        new(
            "gossip", "Gossip", "one peer broadcasts to four others: delivery rate, latency, CPU time and lost messages",
            [SecondsOption], (arguments, view, stop) => new GossipBenchmark(arguments, view, stop).RunAsync()),
        new(
            "records", "Records", "one of three peers writes and reads records: throughput, latency, CPU time and errors",
            [], (arguments, view, stop) => new RecordsBenchmark(arguments, view, stop).RunAsync()),
        new(
            "hub", "Hub", "synthetic clients load a hub: join rate, signalling throughput and memory per idle connection",
            [SecondsOption, ProcessesOption], (arguments, view, stop) => new HubBenchmark(arguments, view, stop).RunAsync()),
        new(
            "webrtc", "WebRTC", "WebRTC data channels: .NET to .NET, .NET to and from Chromium, and Chromium to Chromium as a baseline",
            [SecondsOption, SocketsOption, NoChromiumOption], WebRtcBenchmark.RunAsync),
    ];

    /// <summary>The names of all benchmarks, for error messages.</summary>
    public static string Names => string.Join(", ", All.Select(benchmark => benchmark.Name));
}
