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
    [InlineData("{ get = key, by = everybody }")]
    [InlineData("{ network = gaming, of = everybody }")]
    [InlineData("{ unbroken = everybody }")]
    [InlineData("{ say = hello, from = everybody, heard-by = everybody }")]
    public async Task Step_fails_if_it_needs_a_peer_and_none_is_running(string step)
    {
        await using PigeonProcess lab = Start(step);

        Assert.Equal(3, await lab.ExitAsync(TestTimeouts.Start));
        Assert.Equal("no peer is running; start one first", (string?)lab.Events[0]["detail"]);
    }

    [LinuxTheory("signals")]
    [InlineData("{ linked = gamer, within = 60 s }, { freeze = gamer }, { linked = gamer, within = 1 s }", "gamer-1 is frozen")]
    [InlineData(
        "{ linked = gamer, within = 60 s }, { stop = gamer-2 }, { network = global, of = gamer-1, within = 90 s }, { linked = gamer-1, within = 1 s }",
        "gamer-1 is in global instead of gaming")]
    public async Task Frozen_or_fallen_back_peer_is_not_linked(string steps, string fault)
    {
        await using PigeonProcess lab = Start($"{{ start = [hub, gamer], within = 90 s }}, {steps}");

        Assert.Equal(3, await lab.ExitAsync(TimeSpan.FromMinutes(5)));
        Assert.StartsWith(fault, (string?)lab.Events[^2]["detail"], StringComparison.Ordinal);
    }

    [LinuxTheory("signals")]
    [InlineData(0, 0)]
    [InlineData(70, 3)]
    public async Task Program_without_state_gets_an_address_and_its_last_exit_decides(int programCode, int labCode)
    {
        await using PigeonProcess lab = StartLab($$"""
            peers.shop {
              state = off, env.Database = "{address:hub}"
              command = "trap 'exit {{programCode}}' TERM; while :; do sleep 0.1; done"
            }
            steps = [
              { start = [hub, shop], within = 90 s }
              { run = "test -z \"$PeerPigeon__StatePath\" && test $Database = 127.0.0.1", on = shop }
            ]
            """);

        Assert.Equal(labCode, await lab.ExitAsync(TimeSpan.FromMinutes(5)));
        Assert.Equal(2, (int)lab.Events[^1]["held"]!);
        Assert.Equal(labCode != 0, $"{lab.Events[^1]["violations"]}".Contains("shop exited with code 70", StringComparison.Ordinal));
    }

    [LinuxFact("signals")]
    public async Task Interrupted_lab_writes_its_report()
    {
        string report = Path.Combine(_directory, "report");
        await using PigeonProcess lab = Start("{ start = hub, within = 90 s }, { wait = 1 h }", "--report", report);
        await lab.EventAsync("step", step => (int)step["number"]! == 1, TestTimeouts.Start);

        lab.Signal(PosixSignal.SIGINT);

        Assert.Equal(130, await lab.ExitAsync(TestTimeouts.Stop));
        var result = JObject.Parse(await File.ReadAllTextAsync(Path.Combine(report, "result.json")));
        Assert.Equal("the lab was interrupted", (string?)result["outcomes"]![1]!["detail"]);
        Assert.False((bool)result["ok"]!);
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

    private PigeonProcess Start(string steps, params string[] arguments) =>
        StartLab($"peers {{ gamer {{ network = gaming, count = 2 }} }}, steps = [\n{steps}\n]", arguments);

    private PigeonProcess StartLab(string content, params string[] arguments)
    {
        string file = Path.Combine(_directory, "small.conf");
        File.WriteAllText(file, $"lab {{ {content} }}");
        return PigeonProcess.Start(["lab", file, "--json", .. arguments]);
    }
}
