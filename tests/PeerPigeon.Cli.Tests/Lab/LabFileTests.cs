using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class LabFileTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    // Windows refuses a lab that freezes a process.
    private static string[] ShippedLabs => [.. Directory.GetFiles(Repository.PathOf("hocon/lab"), "*.conf")
        .Where(file => !OperatingSystem.IsWindows() || !File.ReadAllText(file).Contains("{ freeze", StringComparison.Ordinal))];

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void Shipped_lab_files_are_valid_and_mention_their_own_name()
    {
        Environment.SetEnvironmentVariable("PIGEON_PREVIOUS", Path.Combine(AppContext.BaseDirectory, "pigeon.dll"));
        string[] files = ShippedLabs;
        Assert.NotEmpty(files);
        Assert.All(files, file => Assert.Equal(Path.GetFileNameWithoutExtension(file), LabFile.Read(new(file)).Name));
        Assert.All(
            files,
            file => Assert.EndsWith($": pigeon lab hocon/lab/{Path.GetFileName(file)}", File.ReadLines(file).First(), StringComparison.Ordinal));
    }

    [Fact]
    public void Shipped_labs_allow_a_slow_machine_a_minute_for_each_step()
    {
        Environment.SetEnvironmentVariable("PIGEON_PREVIOUS", Path.Combine(AppContext.BaseDirectory, "pigeon.dll"));
        IEnumerable<LabStep> steps = ShippedLabs.SelectMany(file => LabFile.Read(new(file)).Steps);
        Assert.DoesNotContain(steps, step => step.Within > TimeSpan.Zero && step.Within < TimeSpan.FromMinutes(1));
    }

    [Fact]
    public void Group_expands_to_its_count_and_its_name_resolves_to_all_members()
    {
        LabPlan plan = Read("peers { gamer { network = gaming, count = 2, state = on }, loner { strict = on } }, steps = [ { kill = [gamer, hub, gamer-2], }, { linked = everybody } ]");

        NetworkName gaming = NetworkName.Parse("gaming");
        Assert.Equal<LabPeer>(
            [
                new("gamer-1", gaming, IsStrict: false, 3, "direct", KeepsState: true),
                new("gamer-2", gaming, IsStrict: false, 3, "direct", KeepsState: true) { Number = 2 },
                new("loner", NetworkName.Global, IsStrict: true, 3, "direct", KeepsState: false) { GivenOptions = LabPeerOptions.Strict },
            ],
            plan.Peers);
        Assert.Equal<string>(["gamer-1", "gamer-2", "hub"], Assert.IsType<LabStep.Kill>(plan.Steps[0]).Names);
        Assert.Equal<string>([LabPlan.AllPeers], Assert.IsType<LabStep.Linked>(plan.Steps[1]).Peers);
    }

    [Fact]
    public void Counted_records_are_numbered_and_absent_records_have_no_value()
    {
        LabPlan plan = Read("peers { p {} }, steps = [ { put = key, value = text, by = p, count = 2 }, { get = key, by = p, within = 3 s } ]");

        Assert.Equal<(string, string)>([("key-1", "text-1"), ("key-2", "text-2")], Assert.IsType<LabStep.Put>(plan.Steps[0]).Records);
        Assert.Equal<(string, string?)>([("key", null)], Assert.IsType<LabStep.Get>(plan.Steps[1]).Records);
        Assert.Equal([10, 3], plan.Steps.Select(step => step.Within.TotalSeconds));
    }

    [Fact]
    public void Machine_has_delay_and_loss_and_its_name_resolves_to_its_processes()
    {
        LabPlan plan = Read(
            """
            hubs { hub { count = 2 } }, peers { p { count = 2 } }
            machines { far { runs = [hub-1, everybody], delay = 40 ms, jitter = 5 ms, loss = 1.5 % }, near { runs = hub-2 } }
            steps = [ { kill = far }, { cut = near } ]
            """);

        Assert.Equal(["hub-1", "hub-2"], plan.Hubs.Select(hub => hub.Name));
        Assert.Equal("40 ms ± 5 ms, 1.5 % loss", plan.Machines[0].Impairment.ToString());
        Assert.Equal<string>(["hub-1", "p-1", "p-2"], Assert.IsType<LabStep.Kill>(plan.Steps[0]).Names);
        Assert.Equal<string>(["far"], Assert.IsType<LabStep.Cut>(plan.Steps[1]).From);
    }

    [Fact]
    public void Line_step_keeps_the_fields_that_it_omits()
    {
        LabPlan plan = Read(
            """
            peers { p {} }, machines { a { runs = [hub, p], bandwidth = 256 kbit/s, delay = 40 ms } }
            steps = [ { line = a, loss = 2 % }, { line = a, bandwidth = 1.5 Mbit/s }, { line = a, bandwidth = unlimited, delay = 0 ms } ]
            """);

        Assert.Equal(
            ["256 kbit/s, 40 ms, 2 % loss", "1.5 Mbit/s, 40 ms, 2 % loss", "2 % loss"],
            plan.Steps.Cast<LabStep.ChangeLine>().Select(step => $"{step.Lines.Single().Line}"));
    }

    [Theory]
    [InlineData("line = a, bandwidth = 256", "bandwidth '256' must be from 8 kbit/s to 1 Gbit/s; write a number with kbit/s")]
    [InlineData("line = a, bandwidth = 32 kB/s", "bandwidth '32 kB/s' must be from 8 kbit/s")]
    [InlineData("line = a, bandwidth = 0 kbit/s", "bandwidth '0 kbit/s' must be from 8 kbit/s")]
    [InlineData("line = a, delay = 1 ms", "delay '1 ms' is less than the line's jitter of 5 ms; set jitter too")]
    [InlineData("line = a", "changes nothing; add at least one of bandwidth, delay, jitter, loss")]
    [InlineData("cut = a, direction = up", "direction 'up' is unknown; write one of both, outgoing, incoming")]
    public void Invalid_step_on_a_machine_is_reported_with_a_remedy(string step, string named) =>
        Invalid_file_is_reported_with_the_field_and_a_remedy(
            $$"""peers { p {} }, machines { a { runs = p, delay = 9 ms, jitter = 5 ms }, b { runs = hub } }, steps = [ { {{step}} } ]""", named);

    [Theory]
    [InlineData("", "lab.peers defines 0 peers; there must be 1 to 200")]
    [InlineData("peers { p {} }", "lab.steps must hold 1 to 1000 steps")]
    [InlineData("peers { p {} }, stpes = 3", "lab.stpes is unknown; did you mean steps?")]
    [InlineData("peers { p { count = 0 } }", "lab.peers.p.count '0' must be a whole number from 1 to 200")]
    [InlineData("peers { p { count = 150 }, q { count = 60 } }", "lab.peers defines 210 peers; there must be 1 to 200")]
    [InlineData("peers { p { node-type = edge } }", "lab.peers.p.node-type 'edge' is unknown; write one of member, server, leaf")]
    [InlineData("peers { p {}, q {} }, steps = [ { ask = x, from = p, to = q, forwarded = 0 } ]", "needs both of forwarded and by")]
    [InlineData("peers { p { count = 2 }, p-1 {} }", "lab.peers.p-1 defines 'p-1' a second time; choose another name")]
    [InlineData("peers { hub {} }", "lab.peers.hub defines 'hub' a second time")]
    [InlineData("peers { \"a b\" {} }", "lab.peers.a b is not a name: use 1 to 40 letters, digits and -")]
    [InlineData("peers { p { strict = perhaps } }", "lab.peers.p strict is \"perhaps\"; expected true, on, yes, false, off or no")]
    [InlineData("peers { p { link = carrier } }", "lab.peers.p.link 'carrier' is not a link type; use direct or webrtc")]
    [InlineData("peers { p {} }, steps = [ { strat = hub } ]", "lab.steps[1].strat is unknown; did you mean start?")]
    [InlineData("peers { p {} }, steps = [ { start = hub }, { start = p, kill = p } ]", "lab.steps[2] must have one verb, and has start and kill")]
    [InlineData("peers { gamer {} }, steps = [ { kill = gamre } ]", "lab.steps[1].kill 'gamre' is unknown; did you mean gamer?")]
    [InlineData("peers { p {} }, steps = [ { linked = hub } ]", "lab.steps[1].linked names hub, a hub and not a peer")]
    [InlineData("peers { p {} }, steps = [ { kill = p, within = 3 s } ]", "lab.steps[1].within is unknown; use one of kill")]
    [InlineData("peers { p {} }, steps = [ { wait = 2 h } ]", "lab.steps[1].wait '2 h' must be from 0 s to 3600 s")]
    [InlineData("peers { p {} }, steps = [ { hush = p } ]", "lab.steps[1] needs one of heard-by and reaches")]
    [InlineData(
        "peers { p {} }, steps = [ { wait = 1 s } ], settings.peerpigeon.fallback.dealy = 2 s",
        "lab.settings has peerpigeon.fallback.dealy, which is not a setting")]
    [InlineData("peers { p {} }, steps = [ { wait = 1 s } ], settings.peerpigeon.fallback.delay = soon", "peerpigeon.fallback.delay is \"soon\"")]
    [InlineData("peers { p {} ", "cannot be used: line ")]
    [InlineData("peers { p {} }, steps = [ { start = p, program = nowhere } ]", "lab.steps[1].program 'nowhere' is not a file; specify the pigeon.dll")]
    [InlineData("hubs { hub { cluster = on } }, peers { p {} }", "lab.hubs puts hub in a cluster, which needs machines")]
    [InlineData("hubs {}, peers { p {} }", "lab.hubs defines 0 hubs; there must be 1 to 9")]
    [InlineData("peers { p {} }, machines { a { runs = hub } }", "lab.machines do not run p; add it to 'runs' of one machine")]
    [InlineData("peers { p {} }, machines { a { runs = [hub, p] }, b { runs = p } }", "lab.machines run p twice, on a and b")]
    [InlineData("peers { p {} }, machines { p { runs = [hub, p] } }", "lab.machines.p defines 'p' a second time")]
    [InlineData("peers { p {} }, machines { a { runs = p, loss = 1 } }", "lab.machines.a.loss '1' must be from 0 % to 100 %, including the % sign")]
    [InlineData("peers { p {} }, machines { a { runs = p, delay = 5 ms, jitter = 6 ms } }", "lab.machines.a.jitter '6 ms' must be from 0 s to 0.005 s")]
    [InlineData("peers { p {} }, steps = [ { cut = a } ]", "lab.steps[1].cut needs machines; describe them in lab.machines")]
    [InlineData("peers { p {} }, machines { a { runs = [hub, p] } }, steps = [ { cut = a } ]", "lab.steps[1] names every machine")]
    [InlineData("peers { p { command = [a, b] } }", "lab.peers.p.command must be a shell command in quotes")]
    [InlineData("peers { p {} }, steps = [{ wait = 60 }]", "lab.steps[1].wait '60' has no unit")]
    [InlineData("peers { p {} }, steps = [{ network = global, of = p, lasts = 120 }]", "lab.steps[1].lasts '120' has no unit")]
    [InlineData("peers { p { network = gaming } }, steps = [{ network = gamign, of = p }]", "is gamign, but the network of p is gaming")]
    [InlineData(
        "peers { a { network = gaming }, b { network = gamign } }, steps = [{ start = everybody }, { linked = everybody }]",
        "names a of the network gaming and b of gamign")]
    [InlineData("peers { db { command = a, env.Host = \"{address:bd}\" } }, steps = [{ start = db }]", "lab.peers.db.env.Host 'bd' is unknown")]
    [InlineData("peers { p { command = a, env { A-B = 1 } } }", "lab.peers.p.env.A-B is not the name of a variable")]
    [InlineData("peers { p { command = a, env { A.B = 1 } } }", "lab.peers.p.env.A must be a single value without NUL; write a nested key as A__KEY")]
    [InlineData("peers { p { command = a } }, steps = [ { unbroken = p } ]", "and check p with { run = COMMAND, on = p }")]
    [InlineData("peers { p { command = a }, q {} }, steps = [ { say = x, from = q, heard-by = everybody } ]", "heard-by includes p, which runs a command")]
    [InlineData("peers { p { command = a } }, steps = [ { start = p, program = b } ]", "p runs a command; write command = TEXT")]
    [InlineData("peers { p { command = a }, q {} }, steps = [ { restart = everybody, command = b } ]", "replaces a peer's command, and q has none")]
    [InlineData("peers { p {} }, steps = [ { run = a, on = hub } ]", "lab.steps[1].on names hub, a hub and not a peer")]
    [InlineData("peers { p {} }, steps = [ { run = a, within = 5 s, timeout = 6 s } ]", "lab.steps[1].timeout '6 s' must be from 0.1 s to 5 s")]
    [InlineData("peers { p { network = n, roles = shop } }", "lab.peers.p.roles need a managed network, and n is not one")]
    [InlineData("networks.n.admin = p, peers { p { network = n, count = 2 } }", "lab.networks.n.admin must name one peer")]
    [InlineData("networks.n.admin = p, peers { p {} }", "lab.networks.n.admin names p, whose network is global; give it network = n")]
    [InlineData("networks.global.admin = p, peers { p {} }", "lab.networks.global is public")]
    [InlineData("networks.n { admin = p, policy = nowhere }, peers { p { network = n } }", "lab.networks.n.policy cannot be read")]
    public void Invalid_file_is_reported_with_the_field_and_a_remedy(string text, string named)
    {
        var refused = Assert.Throws<CliException>(() => Read(text));

        Assert.Equal(ExitCodes.UsageError, refused.ExitCode);
        Assert.StartsWith($"pigeon lab: {Path.GetFileName(_file)}: ", refused.Message, StringComparison.Ordinal);
        Assert.Contains(named, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\r\n")]
    [InlineData("\r")]
    public void Command_of_several_lines_does_not_depend_on_the_line_ends(string lineEnd)
    {
        LabPlan plan = Read($"peers.p {{}}, steps = [ {{ run = \"\"\"if grep -q ERROR log{lineEnd}then exit 1; fi\"\"\" }} ]");

        Assert.Equal("if grep -q ERROR log\nthen exit 1; fi", Assert.IsType<LabStep.Run>(Assert.Single(plan.Steps)).Command);
    }

    private LabPlan Read(string text)
    {
        File.WriteAllText(_file, $"lab {{ {text} }}");
        return LabFile.Read(new(_file));
    }
}
