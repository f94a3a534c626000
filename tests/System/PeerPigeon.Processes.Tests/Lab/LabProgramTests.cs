using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LabProgramTests : IDisposable
{
    private const string Shell = "a POSIX shell";

    // Records its own id and that of a grandchild, whose parent has exited. Both ignore SIGTERM.
    private const string Stubborn = """trap '' TERM; (sleep 3600 & echo $! >>ids); echo $$ >>ids; touch "$LAB_DATA/up"; sleep 3600""";

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon labs ").FullName;

    private string Report => Path.Combine(_directory, "report");

    private string Temporary => Path.Combine(_directory, "tmp");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [UnixFact(Shell)]
    public async Task Programs_get_their_variables_and_are_deployed_one_at_a_time()
    {
        // The stop takes a while, and outlives the wrapper script.
        Write("my wrapper.sh", """sh "my shop.sh" "$1" >/dev/null; echo unreachable""");
        Write("my shop.sh", """
            trap 'sleep 0.3; echo "$LAB_NAME stops" >>events; exit' TERM
            mkdir -p "$PeerPigeon__StatePath"
            echo "$LAB_NAME $1 $TILL $KEPT" | tee -a events "$PeerPigeon__StatePath/runs" >"$LAB_DATA/up"
            while :; do sleep 0.1; done
            """);
        Write("check.sh", """
            set -ex
            case $PeerPigeon__SignalingUrl in http://127.0.0.1:*) ;; *) exit 1 ;; esac
            test "$PeerPigeon__NetworkName $PeerPigeon__Name $PeerPigeon__Links $PeerPigeon__Fallback__ReturnDwell" = "chain shop-$LAB_NUMBER webrtc 7 s"
            test -z "$PeerPigeon__Invitation$PeerPigeon__MaxPeers"
            test "$ASPNETCORE_URLS $LAB_DATA" = "http://127.0.0.1:$1 $LAB_SHARED/$LAB_NAME"
            test "$(cut -d' ' -f2 "$PeerPigeon__StatePath/runs" | xargs)" = "v1 v2${2-}"
            echo "$1" >>ports
            """);
        await using PigeonProcess lab = Start(""""
            settings.peerpigeon.fallback.return-dwell = 7 s
            peers.shop { count = 2, network = chain, link = webrtc, command = """sh "my wrapper.sh" v1""", env { TILL = "till-{number}", KEPT = "{a}" } }
            steps = [
              { start = [hub, shop], within = 90 s }
              { run = "grep v1 \"{data}/up\"", on = shop, within = 60 s }
              { restart = shop, command = "sh 'my wrapper.sh' v2", env { TILL = new }, ready = "grep v2 \"{data}/up\"" }
              { run = "sh check.sh {port}", on = shop }
              { kill = shop-1 }
              { start = shop-1 }
              { run = "sh check.sh {port} ' v2'", on = shop-1, within = 60 s }
            ]
            """");

        await AssertExitAsync(lab, 0);
        Assert.Equal(["shop-1 v1 till-1 {a}", "shop-2 v1 till-2 {a}"], Read("events").Take(2).Order(StringComparer.Ordinal));
        Assert.Equal(["shop-1 stops", "shop-1 v2 new {a}", "shop-2 stops", "shop-2 v2 new {a}", "shop-1 v2 new {a}"], Read("events")[2..7]);
        Assert.Equal(2, Read("ports").Distinct(StringComparer.Ordinal).Count());
    }

    [UnixTheory(Shell)]
    [InlineData("{ run = \"echo one; echo two >&2; exit 7\", on = shop }", "^the command on shop exited with code 7; its output:\none\ntwo$")]
    [InlineData("{ run = \"cat; exit 1\", within = 3 s, timeout = 3 s }", "the command (exited with code 1|was killed after 3 s) in attempt")]
    [InlineData("{ run = \"sleep 3600\", timeout = 1 s }", "^the command was killed after 1 s, without output$")]
    [InlineData("{ start = hub }, { start = shop, command = ./missing }, { ends = shop }", "^shop cannot be started .exit code 127.*\n.*missing")]
    [InlineData("{ start = [hub, shop] }, { run = \"sleep 3600\", timeout = 1 h }", "^shop exited unexpectedly with code 0; its output:\ndone$")]
    public async Task Failure_shows_the_output_and_exits_with_3(string steps, string detail)
    {
        await using PigeonProcess lab = Start($$"""peers.shop.command = "echo done", steps = [ {{steps}} ]""");

        await AssertExitAsync(lab, 3);
        Assert.Matches(detail, (string?)lab.Events[^2]["detail"]);
    }

    [Fact]
    public async Task Program_may_exit_before_its_ends_step()
    {
        await using PigeonProcess lab = Start("""
            peers.job.command = "echo {name}> \"a b.txt\""
            steps = [ { start = [hub, job], within = 90 s }, { wait = 1 s }, { ends = job } ]
            """);

        await AssertExitAsync(lab, 0);
        Assert.Equal(["job"], Read("a b.txt"));
        Assert.Null((string?)lab.Events[^1]["kept"]);
        Assert.Empty(Directory.GetDirectories(Temporary, "pigeon-lab-*"));
    }

    [UnixFact(Shell)]
    [UnsupportedOSPlatform("windows")]
    public async Task Failed_lab_keeps_data_and_state_privately_and_its_logs_mark_the_kill()
    {
        Write("shop.sh", """
            mkdir -p "$PeerPigeon__StatePath"; echo secret >"$PeerPigeon__StatePath/key"
            chmod 755 "$LAB_SHARED/.."
            echo open; echo sale >>"$LAB_DATA/sales"; exec sleep 3600
            """);
        await using PigeonProcess lab = Start("""
            peers.shop.command = "exec sh shop.sh"
            steps = [
              { start = [hub, shop], within = 90 s }
              { run = "test -s \"{data}/sales\"", on = shop, within = 60 s }
              { kill = shop }
              { start = shop }
              { run = "test $(wc -l <\"{data}/sales\") = 2", on = shop, within = 60 s }
              { run = "echo wrong; exit 1" }
            ]
            """);

        await AssertExitAsync(lab, 3);
        var kept = (string)lab.Events[^1]["kept"]!;
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(kept));
        Assert.Equal(["sale", "sale"], Read(Path.Combine(kept, "shared/shop/sales")));
        Assert.Equal(["secret"], Read(Path.Combine(kept, "shop.state/key")));
        Assert.Equal(["open", "open"], Read("report/shop.log"));
        string[] timed = Read("report/shop.timed.log");
        Assert.All(timed, line => Assert.Matches(@"^ +\d+\.\d{3} ", line));
        Assert.Equal(["* started", "| open", "* killed", "* restarted", "| open"], timed.Take(5).Select(line => line[10..]));
        Assert.Matches(
            @"(?s)shop \| open.*step 3: kill shop.*shop \* killed.*step\.6 \| wrong.*step 6 failed",
            string.Join('\n', Read("report/lab.merged.log")));
    }

    [LinuxTheory("signals and /proc")]
    [InlineData(PosixSignal.SIGINT, 130)]
    [InlineData((PosixSignal)9, 137)]
    public async Task Faults_reach_descendants_and_none_outlives_the_lab(PosixSignal signal, int exitCode)
    {
        Write("stubborn.sh", Stubborn);
        Write("states.sh", """test "$(for id in $(cat ids); do cut -d' ' -f3 /proc/$id/stat; done | tr -d 'Z\n')" = "$1" """);
        await using PigeonProcess lab = Start("""
            peers.shop { count = 2, command = "sh stubborn.sh" }
            steps = [
              { start = [hub, shop], within = 90 s }
              { run = "rm \"{data}/up\"", on = shop, within = 60 s }
              { freeze = shop }
              { run = "sh states.sh TTTT", within = 60 s }
              { thaw = shop }
              { kill = shop-1 }
              { run = "sh states.sh SS", within = 60 s }
              { start = shop-1 }
              { freeze = shop-2 }
              { run = "sh stubborn.sh", on = shop-2, timeout = 1 h }
            ]
            """);
        await lab.EventAsync("step", step => (int)step["number"]! == 9, TestTimeouts.Start);
        await Polling.UntilAsync(() => Read("ids").Length == 8, TestTimeouts.Start, "ids of all processes");

        lab.Signal(signal);

        await AssertExitAsync(lab, exitCode);
        await ChildProcesses.EndAsync(Read("ids"));
    }

    [LinuxFact("/proc")]
    public async Task Kill_reaches_a_child_that_has_its_own_process_group()
    {
        await using PigeonProcess lab = Start("""
            peers.shop.command = "timeout 1h sh -c 'echo $$ >ids; exec sleep 3600'"
            steps = [ { start = [hub, shop], within = 90 s }, { run = "test -s ids", within = 60 s }, { kill = shop } ]
            """);

        await AssertExitAsync(lab, 0);
        await ChildProcesses.EndAsync(Read("ids"));
    }

    [LinuxFact("/proc")]
    public async Task Freeze_and_stop_reach_a_child_that_has_its_own_process_group()
    {
        await using PigeonProcess lab = Start("""
            peers.shop.command = "timeout 1h sh -c 'echo $$ >ids; exec sleep 3600'"
            steps = [
              { start = [hub, shop], within = 90 s }
              { run = "test -s ids", within = 60 s }
              { freeze = shop }
              { run = "grep -q '(stopped)' /proc/$(cat ids)/status", within = 60 s }
              { stop = shop, within = 60 s }
            ]
            """);

        await AssertExitAsync(lab, 0);
    }

    [UnixFact(Shell)]
    public async Task Broken_deployment_fails_the_lab_also_in_its_last_step()
    {
        await using PigeonProcess lab = Start("""
            peers.shop.command = "sleep 3600"
            steps = [ { start = [hub, shop], within = 90 s }, { restart = shop, command = "sleep 0.5; exit 1" } ]
            """);

        await AssertExitAsync(lab, 3);
        Assert.StartsWith("shop exited unexpectedly with code 1", (string?)lab.Events[^2]["detail"], StringComparison.Ordinal);
    }

    [UnixFact(Shell)]
    public async Task Managed_network_admits_programs_and_pigeons_and_reports_have_no_invitation()
    {
        Write("policy.json", """{ "roles": { "shop": { "use": ["broadcast"] }, "office": { "serve": ["stock"] } } }""");
        Write("office.sh", $$"""
            while sleep 1; do echo '{"id":1,"cmd":"roster"}'; done |
              dotnet "{{Path.Combine(AppContext.BaseDirectory, "pigeon.dll")}}" join "$PeerPigeon__SignalingUrl" --state "$PeerPigeon__StatePath" --json >out
            """);
        await using PigeonProcess lab = Start("""
            networks.chain { admin = office, policy = "policy.json" }
            peers {
              office { network = chain, roles = office, command = "sh office.sh" }
              shop { count = 2, network = chain, roles = shop, link = webrtc }
            }
            steps = [
              { start = [hub, everybody], within = 90 s }
              { run = "grep '\"office\".*\"admin\",\"office\"' out | grep '\"shop-2\",\"roles\":..shop.,*.,\"admittedBy' | grep -q stock", within = 90 s }
              { linked = shop, within = 60 s }
              { say = hello, from = shop-1, heard-by = shop-2, within = 60 s }
              { run = "echo $PeerPigeon__Invitation; exit 1", on = shop-1 }
            ]
            """);

        await AssertExitAsync(lab, 3);
        Assert.Equal("the command on shop-1 exited with code 1; its output:\n[invitation]", (string?)lab.Events[^2]["detail"]);
        Assert.All(Directory.GetFiles(Report), file => Assert.DoesNotContain("pigeon-invitation", File.ReadAllText(file), StringComparison.Ordinal));
    }

    [UnixFact(Shell)]
    public async Task Program_reports_its_links_its_path_and_its_fallback()
    {
        string pigeon = Path.Combine(AppContext.BaseDirectory, "pigeon.dll");
        Write("shop.sh", $"""exec dotnet "{pigeon}" join "$PeerPigeon__SignalingUrl" --network "$PeerPigeon__NetworkName" --json""");
        await using PigeonProcess lab = Start("""
            peers { shop { network = chain, command = "sh shop.sh" }, office { network = chain, link = webrtc } }
            steps = [
              { start = [hub, everybody], within = 90 s }
              { linked = everybody, within = 90 s }
              { path = direct, between = [shop, office], room = chain, within = 60 s }
              { stop = office, within = 60 s }
              { network = global, of = shop, within = 120 s }
              { linked = shop, room = other, within = 1 s }
            ]
            """);

        await AssertExitAsync(lab, 3);
        Assert.Equal("shop has no room 'other'; it has chain", (string?)lab.Events[^2]["detail"]);
    }

    [MachinesFact]
    public async Task Faults_of_every_kind_are_injected_listed_and_undone()
    {
        await using PigeonProcess lab = Start("""
            peers { gamer { count = 2, network = gaming, strict = on }, shop { count = 2, network = chain, command = "exec sleep 3600" } }
            machines { server { runs = hub }, north { runs = [gamer-1, shop-1] }, south { runs = [gamer-2, shop-2] } }
            steps = [
              { start = [hub, everybody], within = 90 s }
              { faults = Crash, for = 2 s, count = 1, on = gamer, within = 90 s }
              { faults = Deployment, for = 2 s, count = 1, on = shop }
              { faults = Pause, for = 2 s, count = 1 }
              { faults = HubOutage, for = 2 s, count = 1, within = 90 s }
              { faults = OneWayPartition, for = 2 s, count = 1 }
              { faults = [Partition, LineOutage, SlowLine, PacketLoss], for = 5 s, count = 20, seed = 5 }
              { linked = gamer, within = 120 s }
              { say = hello, from = gamer, heard-by = gamer, within = 60 s }
              { stop = everybody, within = 60 s }
            ]
            """);

        await AssertExitAsync(lab, 0);
        string[] kinds = [.. lab.Events.SelectMany(line => line["faults"] ?? Enumerable.Empty<JToken>()).Select(fault => (string)fault["kind"]!)];
        Assert.Equal(9, kinds.Distinct(StringComparer.Ordinal).Count());
        Assert.Equal(5, (int)lab.Events[6]["seed"]!);
        Assert.Contains("--seed 5 repeats this schedule", string.Concat(Read("report/report.html")), StringComparison.Ordinal);
        string[] merged = Read("report/lab.merged.log");
        Assert.All(
            ["* killed", "* restarted", "* suspended", "* resumed", "(outgoing)", "kbit/s", "% loss"],
            mark => Assert.Contains(merged, line => line.Contains(mark, StringComparison.Ordinal)));
        Assert.All(["north", "south"], machine => Assert.EndsWith("no longer cut off", Last(machine, "cut off"), StringComparison.Ordinal));
        Assert.All(["north", "south"], machine => Assert.EndsWith("no limits", Last(machine, "line:"), StringComparison.Ordinal));

        string Last(string source, string text) =>
            merged.Last(line => line[10..].StartsWith(source, StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal));
    }

    [UnixFact(Shell)]
    public async Task Program_that_does_not_survive_a_crash_fails_the_faults_step()
    {
        await using PigeonProcess lab = Start("""
            peers.shop.command = "mkdir \"{data}/lock\" && touch up && sleep 3600"
            steps = [ { start = [hub, shop], within = 90 s }, { run = "test -e up", within = 60 s }, { faults = Crash, for = 2 s, count = 1 } ]
            """);

        await AssertExitAsync(lab, 3);
        Assert.StartsWith("shop exited unexpectedly with code 1", (string?)lab.Events[^2]["detail"], StringComparison.Ordinal);
        Assert.Equal("Crash", (string?)Assert.Single(lab.Events[^2]["faults"]!)["kind"]);
    }

    [UnixTheory(Shell)]
    [InlineData("""{ run = "kill -9 $(cat pid); while kill -0 $(cat pid); do sleep 0.1; done" }, { network = chain, of = shop""", "shop reports no mesh")]
    [InlineData("{ freeze = shop }, { network = chain, of = shop", "shop is frozen")]
    [InlineData("{ start = office, within = 90 s }, { linked = office, room = chain", "room = chain applies only to peers with a command")]
    public async Task Check_does_not_pass_without_a_running_mesh(string steps, string failure)
    {
        string pigeon = Path.Combine(AppContext.BaseDirectory, "pigeon.dll");
        Write("shop.sh", $"""
            exec 3<&0
            dotnet "{pigeon}" join "$PeerPigeon__SignalingUrl" --network chain --no-fallback --json <&3 &
            echo $! >pid
            wait
            sleep 600
            """);
        await using PigeonProcess lab = Start($$"""
            peers { shop { network = chain, command = "sh shop.sh" }, office { network = chain } }
            steps = [ { start = [hub, shop], within = 90 s }, { network = chain, of = shop, within = 90 s }, {{steps}}, within = 1 s } ]
            """);

        await AssertExitAsync(lab, 3);
        Assert.Equal(4, (int?)lab.Events[^2]["number"]);
        Assert.StartsWith(failure, (string?)lab.Events[^2]["detail"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_policy_is_reported_before_the_first_step()
    {
        Write("policy.json", """{ "roles": { "shop": { "pubish": [] } } }""");
        await using PigeonProcess lab = Start("""networks.n { admin = p, policy = "policy.json" }, peers.p.network = n, steps = [ { start = hub } ]""");

        await AssertExitAsync(lab, 2);
        Assert.Matches("lab.networks.n cannot be created with the policy: .*pubish", lab.Errors);
        Assert.Empty(lab.Events);
    }

    private static async Task AssertExitAsync(PigeonProcess lab, int code) =>
        Assert.True(await lab.ExitAsync(TimeSpan.FromMinutes(5)) == code, $"{lab.Errors} {string.Join('\n', lab.Lines)}");

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_directory, name), $"{text}\n");

    private string[] Read(string name) => File.ReadAllLines(Path.Combine(_directory, name));

    private PigeonProcess Start(string content)
    {
        Write("lab.conf", $"lab {{\n{content}\n}}");
        // A failed lab leaves its directory behind.
        string temporary = Directory.CreateDirectory(Temporary).FullName;
        return PigeonProcess.Start(
            [("TMPDIR", temporary), ("TMP", temporary)], "lab", Path.Combine(_directory, "lab.conf"), "--json", "--report", Report);
    }
}
