using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Demo;

/// <summary>The parsed arguments of <c>pigeon demo</c>.</summary>
internal sealed record DemoArguments(int? Seconds, int? HttpPort, string? NpmDirectory, FileInfo? Config, bool Json, bool Verbose);

/// <summary>Defines and parses the command line of <c>pigeon demo</c>.</summary>
internal static class DemoCommand
{
    private const int MaxSeconds = 86_400;

    private static readonly Option<int?> Seconds = CliOptions.Number(
        "--seconds", 1, MaxSeconds, "seconds", "Exit after this many seconds, 1 to 86400, once the scenario has finished [default: run until stopped on a terminal; otherwise exit after the scenario]");

    private static readonly Option<int?> Http = CliOptions.Port(
        "--http",
        "Serve the first gaming peer's HTTP API, and the hub, on 127.0.0.1 at this port; 0 picks one [default: only the hub, on a free port]");

    private static readonly Option<string?> Npm = CliOptions.Directory(
        "--npm", "Directory in which `npm install peerpigeon@1.1.3` was run, for the /peer page; the peers then accept WebRTC links too. Needs --http [default: direct links only]");

    private static readonly Option<FileInfo?> Config = CliOptions.File(
        "--config", "HOCON settings that override the built-in reference.conf; see hocon/demo.conf");
    private static readonly Option<bool> Json = new("--json") { Description = "Events of every peer as JSON Lines on standard output" };
    private static readonly Option<bool> Verbose = new("--verbose") { Description = "Write verbose logs to standard error" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("demo", "Run a hub and eleven peers in four networks, chatting over real links on this machine.") { Seconds, Http, Npm, Config, Json, Verbose };
        verb.Sections =
        [
            ("Examples", [
                "pigeon demo", "pigeon demo --seconds 30", "pigeon demo --http 8080", "pigeon demo --http 8080 --npm .", "pigeon demo --json"]),
            ("Scenario",
            [
                "Three peers each join gaming, work and family, and two join global. They chat, and send each other direct messages.",
                "Every broadcast must reach each other member of its network exactly once, and no other peer.",
                "Then two peers leave family. The third falls back to global, chats there, and returns when they rejoin.",
                "If a step fails, the demo reports why and exits with code 3.",
            ]),
            ("With --json",
            [
                "Standard output, one object per line: ready for the hub (listen) and for each peer (name, networkName, http),",
                "each peer's events as in pigeon join --json, and:",
                "step    name (join, chat, direct, fallback, return), held, claim, faults",
                "result  held, steps",
            ]),
            HelpWithSections.Environment("NO_COLOR  disable colours"),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => DemoVerb.RunAsync(Read(parsed), env));
        return verb;
    }

    private static DemoArguments Read(ParseResult parsed)
    {
        DemoArguments arguments = new(
            parsed.GetValue(Seconds), parsed.GetValue(Http), parsed.GetValue(Npm), parsed.GetValue(Config), parsed.GetValue(Json),
            parsed.GetValue(Verbose));
        return arguments is { NpmDirectory: not null, HttpPort: null }
            ? throw Usage.Error("demo", "--npm requires --http PORT, which serves the /peer page")
            : arguments;
    }
}
