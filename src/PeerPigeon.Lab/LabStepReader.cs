using System.Collections.Immutable;
using PeerPigeon.Lab.Faults;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Programs;
using PeerPigeon.Lab.Routers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab;

/// <summary>Parses the steps of a lab file. Each step is an object with one verb and that verb's fields.</summary>
/// <param name="names">Resolves names to processes.</param>
/// <param name="routers">Reads the steps that need routers.</param>
/// <param name="lines">Reads the steps that change lines.</param>
/// <param name="faults">Reads the steps that inject faults.</param>
internal sealed class LabStepReader(NameResolver names, RouterStepReader routers, LineReader lines, FaultStepReader faults)
{
    /// <summary>The maximum number of messages or records in one step.</summary>
    public const int MaxCount = 10_000;

    private static readonly TimeSpan MaxDuration = TimeSpan.FromHours(1);
    private static readonly TimeSpan MinRunTime = TimeSpan.FromMilliseconds(100), DefaultRunTime = TimeSpan.FromMinutes(1);

    /// <summary>Each verb with its other fields, its default timeout in seconds (0 if it accepts no <c>within</c>), and its help text.</summary>
    public static readonly ImmutableArray<(string Verb, string[] Fields, int Seconds, string Meaning)> Verbs =
    [
        ("start", ["program", "command", "env"], 60,
            "start = NAMES: start processes, hubs first, and wait until each pigeon is ready; program = PATH runs another build; command and env as in restart"),
        ("restart", ["program", "command", "env", "ready"], 60,
            "restart = NAMES: stop and start one at a time; command = TEXT and env { … } change them from now on; ready = COMMAND must succeed before the next"),
        ("run", ["on", "timeout"], 60,
            "run = COMMAND, on = NAMES: expect exit code 0 on each peer's machine, with its variables; within = TIME repeats it until then; timeout = TIME limits an attempt"),
        ("stop", [], 10, "stop = NAMES: shut down gracefully"),
        ("kill", [], 0, "kill = NAMES: kill them simultaneously (SIGKILL)"),
        ("ends", [], 30, "ends = NAMES: expect them to exit, as a hub process does when cut off from its cluster"),
        ("freeze", [], 0, "freeze = NAMES: suspend them (SIGSTOP)"),
        ("thaw", [], 0, "thaw = NAMES: resume them (SIGCONT)"),
        ("cut", ["from", "direction"], 0,
            "cut = MACHINES, from = MACHINES: drop all packets between them, or only direction = outgoing|incoming; from defaults to all others"),
        ("heal", ["from", "direction"], 0, "heal = MACHINES, from = MACHINES: restore traffic between them; direction as in cut"),
        ("line", LineReader.Fields, 0,
            "line = MACHINES, bandwidth = 64 kbit/s|unlimited, delay = TIME, jitter = TIME, loss = 2 %: change these; omitted fields stay"),
        ("faults", ["for", "seed", "count", "on"], 60,
            "faults = KINDS|All, for = 60 s, seed = 1, count = 8, on = NAMES: inject a seeded schedule of faults; within limits each restart"),
        ("move", ["to"], 0, "move = MACHINE, to = ROUTER: the machine changes to that router's LAN and gets new addresses"),
        ("renumber", [], 0, "renumber = ROUTER: the router gets another external IPv4 address and loses its NAT mappings"),
        ("wait", [], 0, "wait = TIME"),
        ("clustered", [], 60, "clustered = NAMES: expect these hubs to have joined one cluster, with no other reachable member"),
        ("linked", ["in", "room"], 30, "linked = NAMES: expect one connected mesh in their home network, or with in = global during a fallback"),
        ("unbroken", [], 0, "unbroken = NAMES: expect that none of these peers has lost a link since it was ready"),
        ("path", ["between", "and", "lasts", "room"], 30,
            "path = direct|relay, between = NAMES: expect a link on that path between each pair, or with and = NAMES from each to each of those; lasts = TIME requires it to stay"),
        ("connected", [], 5, "connected = NAMES: expect all these clients to be connected to a hub"),
        ("served", [], 5, "served = NAMES: expect all these clients to exchange signals through a hub"),
        ("counted", [], 30, "counted = NAMES: expect all these clients to receive correct member counts"),
        ("network", ["of", "lasts", "room"], 30,
            "network = NETWORK, of = NAMES: expect these peers in that network; lasts = TIME requires them to stay"),
        ("say", ["from", "heard-by"], 10, "say = TEXT, from = NAMES, heard-by = NAMES: broadcast once from each sender, and expect delivery to every receiver"),
        ("talk", ["every"], 0, "talk = NAMES, every = 100 ms: broadcast at this interval until a hush step"),
        ("hush", ["heard-by", "reaches"], 10, "hush = NAMES, heard-by = NAMES: stop talk, and expect each message at every receiver, or with reaches = NAMES at any"),
        ("dm", ["from", "to", "count"], 20, "dm = TEXT, from = NAMES, to = NAMES: send a direct message per pair, or count = N in total, and expect delivery"),
        ("ask", ["from", "to", "count", "forwarded", "by"], 30,
            "ask = TOPIC, from = NAMES, to = NAMES: make count = N requests of 1 kB per pair, and expect replies; forwarded = BYTES, by = NAMES limits what each forwards meanwhile"),
        ("put", ["value", "by", "count"], 10, "put = KEY, value = TEXT, by = NAMES: write a record; count = N writes KEY-1 to KEY-N, round-robin over the peers"),
        ("get", ["is", "by", "count"], 10, "get = KEY, is = TEXT, by = NAMES: expect each peer to read that value, or no record if 'is' is omitted; count as in put"),
    ];

    private static readonly string[] Known = [.. Verbs.Select(known => known.Verb)];

    public LabStep Read(LabFileSection fields)
    {
        string[] verbs = [.. fields.Names.Where(Known.Contains)];
        if (verbs.Length == 0 && fields.Names.FirstOrDefault() is { } first)
            throw fields.Unknown(first, Known);
        if (verbs.Length != 1)
            throw fields.Fault(
                $"must have one verb, and has {(verbs.Length == 0 ? "none" : string.Join(" and ", verbs))}; use one of {string.Join(", ", Known)}");
        (string verb, string[] verbFields, int seconds, _) = Verbs.First(known => known.Verb == verbs[0]);
        fields.RejectUnknown([verb, .. verbFields, .. seconds > 0 ? ["within"] : Array.Empty<string>()]);
        string text = string.Join(", ", fields.Names.OrderBy(name => name == verb ? 0 : 1).Select(name => $"{name} {fields.Format(name)}"));
        return Read(verb, text, fields) with
        {
            Within = Time(fields, "within", TimeSpan.FromSeconds(seconds)),
            Room = fields.OptionalText("room"),
        };
    }

    private LabStep Read(string verb, string text, LabFileSection fields) => verb switch
    {
        "start" => new LabStep.Start(text, Started(fields, verb), PigeonBuild.Read(fields, "program")) { Change = LabProgram.Read(fields) },
        "restart" => new LabStep.Restart(
            text, Started(fields, verb), PigeonBuild.Read(fields, "program"), LabProgram.Read(fields),
            fields.Has("ready") ? fields.Command("ready") : null),
        "run" => ReadRun(text, fields),
        "stop" => new LabStep.Stop(text, names.Read(fields, verb)),
        "kill" => new LabStep.Kill(text, names.Read(fields, verb)),
        "ends" => new LabStep.Ends(text, names.Read(fields, verb)),
        "freeze" => new LabStep.Freeze(text, OnUnix(fields, verb)),
        "thaw" => new LabStep.Thaw(text, OnUnix(fields, verb)),
        "cut" when Sides(fields, verb) is var (these, those) => new LabStep.Cut(text, these, those, Directions(fields)),
        "heal" when Sides(fields, verb) is var (these, those) => new LabStep.Heal(text, these, those, Directions(fields)),
        "line" => lines.Step(text, fields, names.Machines(fields, verb)),
        "faults" => faults.Read(text, fields, fields.Has("on") ? names.AnyPeers(fields, "on") : [LabPlan.AllPeers]),
        "move" => routers.Move(text, fields),
        "renumber" => routers.Renumber(text, fields),
        "wait" => new LabStep.Wait(text, Time(fields, verb, TimeSpan.Zero)),
        "clustered" => new LabStep.Clustered(text, names.Hubs(fields, verb)),
        "linked" => new LabStep.Linked(text, names.AnyPeers(fields, verb), fields.Has("in") ? fields.Network("in", NetworkName.Global) : null),
        "unbroken" => new LabStep.Unbroken(text, names.Peers(fields, verb)),
        "path" => new LabStep.Path(
            text, fields.Choice(verb, [.. LinkPathCheck.Known.Select(path => (path, path))]), LinkEnds(fields), Time(fields, "lasts", TimeSpan.Zero))
        {
            And = fields.Has("and") ? names.AnyPeers(fields, "and") : [],
        },
        "connected" => new LabStep.Connected(text, names.Clients(fields, verb)),
        "served" => new LabStep.Served(text, names.Clients(fields, verb)),
        "counted" => new LabStep.Counted(text, names.Clients(fields, verb)),
        "network" => new LabStep.Network(
            text, fields.Network(verb, NetworkName.Global), names.AnyPeers(fields, "of"), Time(fields, "lasts", TimeSpan.Zero)),
        "say" => new LabStep.Say(text, fields.Text(verb), names.Peers(fields, "from"), names.Peers(fields, "heard-by")),
        "talk" => new LabStep.Talk(
            text, names.Peers(fields, verb), fields.Time("every", TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(5), MaxDuration)),
        "hush" when fields.Has("heard-by") == fields.Has("reaches") => throw fields.Fault(
            "needs one of heard-by and reaches to name the expected receivers"),
        "hush" => new LabStep.Hush(
            text, names.Peers(fields, verb), names.Peers(fields, fields.Has("reaches") ? "reaches" : "heard-by"), fields.Has("reaches")),
        "dm" => new LabStep.Direct(
            text, fields.Text(verb), names.Peers(fields, "from"), names.Peers(fields, "to"), fields.Has("count") ? Count(fields) : null),
        "ask" when fields.Has("forwarded") != fields.Has("by") => throw fields.Fault(
            "needs both of forwarded and by, or neither; write forwarded = BYTES, by = NAMES"),
        "ask" => new LabStep.Ask(
            text, fields.Text(verb), names.Peers(fields, "from"), names.Peers(fields, "to"), Count(fields),
            fields.Number("forwarded", 0, 0, int.MaxValue), fields.Has("by") ? names.Peers(fields, "by") : []),
        "put" => new LabStep.Put(
            text, [.. Numbered(fields, fields.Text(verb)).Zip(Numbered(fields, fields.Text("value")))], names.Peers(fields, "by")),
        _ => new LabStep.Get(
            text,
            [.. Numbered(fields, fields.Text(verb)).Zip(
                fields.Has("is") ? Numbered(fields, fields.Text("is")) : Enumerable.Repeat<string?>(null, MaxCount))],
            names.Peers(fields, "by")),
    };

    private static TimeSpan Time(LabFileSection fields, string name, TimeSpan whenAbsent) =>
        fields.Time(name, whenAbsent, TimeSpan.Zero, MaxDuration);

    private static CutDirections Directions(LabFileSection fields) => fields.Has("direction")
        ? fields.Choice("direction", [("both", CutDirections.Both), ("outgoing", CutDirections.Outgoing), ("incoming", CutDirections.Incoming)])
        : CutDirections.Both;

    private static int Count(LabFileSection fields) => fields.Number("count", 1, 1, MaxCount);

    private static IEnumerable<string> Numbered(LabFileSection fields, string text) =>
        fields.Has("count") ? Enumerable.Range(1, Count(fields)).Select(number => $"{text}-{number}") : [text];

    private ImmutableArray<string> Started(LabFileSection fields, string verb)
    {
        ImmutableArray<string> all = fields.Has("env") || fields.Has("ready") ? names.AnyPeers(fields, verb) : names.Read(fields, verb);
        if (fields.Has("program") && names.FindProgram(all) is { } program)
            throw fields.Fault("program", $"is for another build of pigeon, and {program} runs a command; write command = TEXT");
        if (fields.Has("command") && names.FindPigeon(all) is { } pigeon)
            throw fields.Fault("command", $"replaces a peer's command, and {pigeon} has none; name only peers that have one in lab.peers");
        return all;
    }

    private LabStep.Run ReadRun(string text, LabFileSection fields)
    {
        TimeSpan within = fields.Time("within", DefaultRunTime, MinRunTime, MaxDuration);
        return new(
            text, fields.Command("run"), fields.Has("on") ? names.AnyPeers(fields, "on") : [], Repeats: fields.Has("within"),
            fields.Time("timeout", within, MinRunTime, fields.Has("within") ? within : MaxDuration));
    }

    private ImmutableArray<string> LinkEnds(LabFileSection fields)
    {
        ImmutableArray<string> peers = names.AnyPeers(fields, "between");
        return peers is [not LabPlan.AllPeers] && !fields.Has("and")
            ? throw fields.Fault("between", $"names only {peers[0]}, and a link needs two peers; write between = [A, B]")
            : peers;
    }

    private ImmutableArray<string> OnUnix(LabFileSection fields, string verb) =>
        OperatingSystem.IsWindows()
            ? throw fields.Fault(verb, "needs Linux or macOS, where a process can be suspended")
            : names.Read(fields, verb);

    private (ImmutableArray<string> These, ImmutableArray<string> Those) Sides(LabFileSection fields, string verb)
    {
        ImmutableArray<string> these = names.Machines(fields, verb);
        ImmutableArray<string> those = fields.Has("from") ? names.Machines(fields, "from") : names.Others(these);
        return those.Except(these, StringComparer.Ordinal).Any() ? (these, those) : throw fields.Fault("names every machine; name those on one side");
    }
}
