using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab;

namespace PeerPigeon.Cli.Lab;

/// <summary>Defines the arguments and the help of <c>pigeon lab</c>.</summary>
internal static class LabCommand
{
    private static readonly Argument<FileInfo?> File = CliOptions.FileArgument("FILE", "Scenario file (HOCON); see hocon/lab");
    private static readonly Option<string?> Report = CliOptions.Directory(
        "--report", "New directory for report.html, junit.xml, report.md, result.json and the output of every process");
    private static readonly Option<int?> Seed = CliOptions.Number(
        "--seed", 0, int.MaxValue, unit: null, "Seed for every faults step [default: the seed in the file, or else 1]");
    private static readonly Option<bool> Json = new("--json") { Description = "JSON Lines: a line per step, then a result" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("lab", "Run a scenario with hubs and peers as separate processes on this machine.") { File, Report, Seed, Json };
        verb.Sections =
        [
            ("Examples",
            [
                "pigeon lab hocon/lab/fallback.conf",
                "pigeon lab hocon/lab/chaos.conf --report /tmp/chaos",
                "pigeon lab hocon/lab/records.conf --json",
                "sudo pigeon lab hocon/lab/lossy-wan.conf        machines with delay and packet loss",
                "sudo pigeon lab hocon/lab/routers.conf          peers behind NATs and firewalls",
                "sudo pigeon lab hocon/lab/fleet.conf            an office and ten shops behind NATs",
            ]),
            ("File format",
            [
                "lab {",
                "  description = TEXT",
                "  settings { peerpigeon.… }      overrides for the hub and every peer",
                "  hubs { NAME { count = 1, cluster = off } }    the default is one, called hub; cluster = on clusters the group",
                "  peers { NAME { network = global, count = 1, strict = off, max-peers = 3, link = direct, state = off, node-type = member } }",
                "  peers { NAME { command = TEXT, env { VARIABLE = TEXT } } }    your own program instead of pigeon join",
                "  networks { NETWORK { admin = NAME, policy = FILE } }    a managed network; its peers can have roles = [ROLE, …]",
                "  clients { NAME { count = 1000, networks = 10 } }    hub clients without links, in one process",
                "  machines { NAME { runs = NAMES, delay = 0, jitter = 0, loss = 0 %, behind = ROUTER } }    per direction; needs Linux and root",
                "  machines { NAME { bandwidth = 256 kbit/s } }    per direction; 8 kbit/s to 1 Gbit/s, by default unlimited",
                "  routers { NAME { kind = KIND, ip = 4, behind = ROUTER } }    ip: 4, 6 or both; behind nests it in another router's LAN",
                "  steps = [ { start = [hub, NAME] }, … ]",
                "}",
                $"A group's NAME selects all its processes, NAME-1 the first, {LabPlan.AllPeers} all peers, and a machine's name all that run on it.",
                "With state = on, a restarted peer keeps its key and records. Without machines, all processes use loopback.",
                "A peer with a command has state = on by default; off runs it without a state directory.",
            ]),
            ("Commands",
            [
                "command, run and ready use /bin/sh, or cmd.exe on Windows, in the lab file's directory. Faults also reach their children.",
                "They get PeerPigeon__SignalingUrl, __NetworkName, __Name, __StatePath and, in a managed network, __Invitation.",
                "Commands and env values can contain these placeholders, which are also the variables LAB_NAME, LAB_NUMBER and so on:",
                "{name}, {number}  the peer's name, and its position in its group",
                "{port}            a TCP port for the peer, which ASPNETCORE_URLS also names",
                "{data}, {shared}  a directory for the peer, and its parent, which all peers share; a failed lab keeps both",
                "{address:NAME}    the IP address of a machine, or of the machine that runs a peer or hub; it has no variable",
                "start does not wait for a command's output. Check such a peer with run; steps that send, such as say, need pigeon.",
                "linked, network and path work for any program that uses the library. With room = NAME they check that room of it.",
            ]),
            ("Router kinds",
            [
                "public     forwards everything",
                "home       NAT that preserves ports, without hairpinning; drops unsolicited traffic, also on IPv6",
                "symmetric  like home, with a random port for each IPv4 destination",
                "office     like home, but only TCP to ports 80 and 443 may leave",
                "container  NAT of a container host, whose own address has no firewall",
                "With routers every machine needs behind. A hub runs behind a public router and listens on port 80 of all its",
                "addresses; hubs { NAME { port = N } } changes the port. Routers need nftables, and renumber needs conntrack.",
            ]),
            ("Steps",
            [
                .. LabStepReader.Verbs.Select(known => $"{known.Meaning}{(known.Seconds > 0 ? $" ({known.Seconds} s)" : "")}"),
                "Default timeouts are in parentheses; within = TIME overrides them.",
            ]),
            ("Fault kinds",
            [
                "Crash, Deployment, Pause, HubOutage                             hit processes",
                "Partition, OneWayPartition, LineOutage, SlowLine, PacketLoss    hit machines that run no hub",
                "All is every kind that the lab's machines allow. The step ends when each fault is undone.",
            ]),
            ("Invariants",
            [
                "No peer receives a message twice or outside the network it was sent in.",
                "No process exits unexpectedly.",
            ]),
            ("With --json",
            [
                "Standard output, one object per line:",
                "step    number, step, ok, detail, seconds; for a faults step also seed and faults",
                "result  lab, ok, steps, held, violations, said, heard, seconds, kept (the directory with a failed lab's data and state)",
            ]),
            HelpWithSections.Exits,
        ];
        verb.SetAction((parsed, _) =>
            LabVerb.RunAsync(new(parsed.GetValue(File)!, parsed.GetValue(Report), parsed.GetValue(Json), parsed.GetValue(Seed)), env));
        return verb;
    }
}
