using System.Runtime.InteropServices;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class BenchTests
{
    private static readonly string[] Figures = ["PerSecond", "Micros", "Millis", "PerMegabyte", "samples", "threads"];

    [Fact]
    public async Task Quick_WebRTC_run_measures_every_case_with_both_socket_types()
    {
        await using PigeonProcess bench = PigeonProcess.Start("bench", "webrtc", "--quick", "--no-chromium", "--json");
        Assert.True(await bench.ExitAsync(TestTimeouts.Start) == 0, bench.Errors);

        JObject[] cases = [.. bench.Events.Where(line => (string?)line["event"] == "case")];
        JObject result = bench.Events[^1];
        Assert.Equal(("result", cases.Length), ((string?)result["event"], result["cases"]!.Count()));
        foreach (string sockets in (string[])(WebRtc.Platform.UsesLinuxFeatures ? ["segmented", "plain"] : ["plain"]))
        {
            JObject[] own = [.. cases.Where(one => (string?)one["sockets"] == sockets)];
            Assert.Equal(
                [200, 1_000, 16_384, 65_536, 262_144],
                own.Where(one => (string?)one["kind"] == "throughput").Select(one => (int)one["messageBytes"]!));
            Assert.Equal(
                ["connect", "idle", "memory", "memory", "round-trip", "round-trip", "round-trip"],
                own.Select(one => (string)one["kind"]!).Where(kind => kind != "throughput").Order(StringComparer.Ordinal));
        }

        foreach (JProperty figure in cases.SelectMany(one => one.Properties()).Where(
            field => field.Value.Type is JTokenType.Float or JTokenType.Integer))
            Assert.True(
                !Figures.Any(part => figure.Name.Contains(part, StringComparison.Ordinal)) || (double)figure.Value > 0,
                $"{figure.Path} is {figure.Value}");
    }

    [Theory]
    [InlineData("gossip", "gossip gossip", "deliveriesPerSecond")]
    [InlineData("records", "records records records records", "recordsPerSecond")]
    [InlineData("hub", "joins joins relays memory", "joinsPerSecond", "messagesPerSecond", "rssBytesPerConnection")]
    public async Task A_quick_run_of_real_processes_loses_nothing_and_measures_every_case(string name, string kinds, params string[] rates)
    {
        await using PigeonProcess bench = PigeonProcess.Start("bench", name, "--quick", "--json");
        Assert.True(await bench.ExitAsync(TestTimeouts.Benchmark) == 0, bench.Errors);

        JObject result = bench.Events[^1];
        JToken[] cases = [.. result["cases"]!];
        Assert.Equal(kinds, string.Join(' ', cases.Select(one => (string?)one["kind"])));
        Assert.Empty(result["notes"]!);
        Assert.All(rates, rate => Assert.Contains(cases, one => one[rate] is not null));
        Assert.All(
            cases.Cast<JObject>().SelectMany(one => one.Properties()).Where(field => field.Value.Type == JTokenType.Float),
            figure => Assert.True(
                figure.Name is "lost" or "doubled" or "errors" ? (double)figure.Value == 0 : (double)figure.Value > 0, figure.ToString()));
    }

    [LinuxTheory("signals and /proc")]
    [InlineData(1, "webrtc", "--no-chromium")]
    [InlineData(6, "gossip")]
    public async Task An_interrupted_benchmark_ends_at_once_and_leaves_no_process_behind(int processes, params string[] arguments)
    {
        await using PigeonProcess bench = PigeonProcess.Start(["bench", .. arguments, "--seconds", "1", "--json"]);
        await bench.EventAsync("case", within: TestTimeouts.Benchmark);
        string[] children = await ChildProcesses.OfAsync(bench);
        Assert.Equal(processes, children.Length);

        bench.Signal(PosixSignal.SIGINT);

        Assert.Equal(130, await bench.ExitAsync(TestTimeouts.Stop));
        await ChildProcesses.EndAsync(children);
    }
}
