using System.Runtime.InteropServices;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LabTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-labs-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Lab_runs_its_steps_and_saves_the_output_of_each_process()
    {
        string report = Path.Combine(_directory, "report");
        await using PigeonProcess lab = Start(
            """
            { start = [hub, gamer], within = 90 s }
            { linked = gamer, within = 60 s }
            { say = hello, from = gamer, heard-by = gamer, within = 20 s }
            { dm = psst, from = gamer, to = gamer, count = 5, within = 30 s }
            { put = key, value = text, by = gamer-1, count = 2, within = 30 s }
            { get = key, is = text, by = gamer, count = 2, within = 30 s }
            { talk = gamer-1, every = 20 ms }
            { hush = gamer-1, heard-by = gamer-2, within = 20 s }
            { kill = gamer-1 }
            { start = gamer-1, within = 90 s }
            """,
            "--report", report);

        Assert.True(await lab.ExitAsync(TimeSpan.FromMinutes(5)) == 0, $"{lab.Errors} {string.Join('\n', lab.Lines)}");
        Assert.Equal([.. Enumerable.Range(1, 10)], lab.Events.SkipLast(1).Select(line => (int)line["number"]!));
        JObject result = lab.Events[^1];
        Assert.Equal(("result", true, 10), ((string?)result["event"], (bool)result["ok"]!, (int)result["held"]!));
        Assert.Equal(
            [
                "gamer-1.err", "gamer-1.jsonl", "gamer-2.err", "gamer-2.jsonl", "hub.err", "hub.jsonl", "junit.xml", "lab.merged.log", "report.html",
                "report.md", "result.json",
            ],
            Directory.GetFiles(report).Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.Equal(
            2,
            File.ReadLines(Path.Combine(report, "gamer-1.jsonl")).Count(line => line.StartsWith("""{"event":"ready",""", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("{ linked = everybody }")]
    [InlineData("{ put = key, value = text, by = everybody }")]
    public async Task Step_fails_if_it_needs_a_peer_and_none_is_running(string step)
    {
        await using PigeonProcess lab = Start(step);

        Assert.Equal(3, await lab.ExitAsync(TestTimeouts.Start));
        Assert.Equal("no peer is running; start one first", (string?)lab.Events[0]["detail"]);
    }

    [LinuxTheory("signals and /proc")]
    [InlineData(PosixSignal.SIGINT, 130)]
    [InlineData((PosixSignal)9, 137)]
    public async Task No_process_outlives_the_lab_even_if_it_is_suspended(PosixSignal signal, int exitCode)
    {
        await using PigeonProcess lab = Start(
            """
            { start = [hub, gamer-1], within = 90 s }
            { freeze = gamer-1 }
            { wait = 1 h }
            """);
        await lab.EventAsync("step", step => (int)step["number"]! == 2, TestTimeouts.Start);
        string[] children = await ChildProcesses.OfAsync(lab);
        Assert.True(children.Length >= 2);

        lab.Signal(signal);

        Assert.Equal(exitCode, await lab.ExitAsync(TestTimeouts.Stop));
        await ChildProcesses.EndAsync(children);
    }

    private PigeonProcess Start(string steps, params string[] arguments)
    {
        string file = Path.Combine(_directory, "small.conf");
        File.WriteAllText(file, $"lab {{ peers {{ gamer {{ network = gaming, count = 2 }} }}, steps = [\n{steps}\n] }}");
        return PigeonProcess.Start(["lab", file, "--json", .. arguments]);
    }
}
