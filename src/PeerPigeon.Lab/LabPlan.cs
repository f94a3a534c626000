using System.Collections.Immutable;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Lab.Clients;
using PeerPigeon.Lab.Faults;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Managed;
using PeerPigeon.Lab.Programs;
using PeerPigeon.Lab.Routers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab;

/// <summary>The validated content of a lab file.</summary>
/// <param name="Name">The file name without its extension.</param>
/// <param name="Description">Free text for the report.</param>
/// <param name="Settings">Overrides of the default settings, for every hub and peer.</param>
/// <param name="Peers">The peers, with groups expanded.</param>
/// <param name="Steps">The steps, in order.</param>
internal sealed record LabPlan(string Name, string Description, HoconValue Settings, ImmutableArray<LabPeer> Peers, ImmutableArray<LabStep> Steps)
{
    /// <summary>The name of the hub, where the file names none.</summary>
    public const string Hub = "hub";

    /// <summary>The name for all peers or, in steps that need running peers, for all running ones.</summary>
    public const string AllPeers = "everybody";

    /// <summary>The hubs, with groups expanded.</summary>
    public ImmutableArray<LabHub> Hubs { get; init; } = [new(Hub)];

    /// <summary>The client groups; each is one process.</summary>
    public ImmutableArray<LabClients> Clients { get; init; } = [];

    /// <summary>The virtual machines; empty if all processes use loopback.</summary>
    public ImmutableArray<LabMachine> Machines { get; init; } = [];

    /// <summary>The routers that the machines are behind; if there are none, all machines are in one LAN.</summary>
    public ImmutableArray<LabRouter> Routers { get; init; } = [];

    /// <summary>The managed networks.</summary>
    public ImmutableArray<LabNetwork> ManagedNetworks { get; init; } = [];

    /// <summary>The lab file's directory, in which commands run.</summary>
    public string Directory { get; init; } = ".";

    /// <summary>The machines whose lines change during the run.</summary>
    public ImmutableArray<string> ChangingLines => [.. Steps.SelectMany(step => step.ChangedLines).Distinct(StringComparer.Ordinal)];

    /// <summary>Whether waiting messages may move to another network with their peer.</summary>
    public bool CarriesOver => new HoconSettings(Settings).GetBoolean("peerpigeon.fallback.carry-over");

    /// <summary>Whether a process that this step starts is ended by an <c>ends</c> step.</summary>
    /// <param name="step">The step's number, from 1.</param>
    public bool AwaitsExit(string name, int step) =>
        Steps.Skip(step).FirstOrDefault(later => EndedBy(later).Any(named => named == name || named == AllPeers)) is LabStep.Ends;

    /// <summary>The names of the processes that exit in a step.</summary>
    public static ImmutableArray<string> EndedBy(LabStep step) => step switch
    {
        LabStep.Stop stop => stop.Names,
        LabStep.Kill kill => kill.Names,
        LabStep.Ends ends => ends.Names,
        LabStep.Restart restart => restart.Names,
        _ => [],
    };
}

/// <summary>A hub process in the plan.</summary>
/// <param name="Name">Its name: that of its group, with a number where the group has several.</param>
/// <param name="Cluster">The group with which it forms a cluster; null for a standalone hub.</param>
/// <param name="Port">The port that it listens on; null: the lab chooses one.</param>
internal sealed record LabHub(string Name, string? Cluster = null, int? Port = null);

/// <summary>A peer process in the plan.</summary>
/// <param name="Name">Its name: that of its group, with a number where the group has several.</param>
/// <param name="IsStrict">Whether fallback is disabled.</param>
/// <param name="MaxPeers">The maximum number of links.</param>
/// <param name="Link">The kind of link that it offers.</param>
/// <param name="KeepsState">Whether its key and its records survive a restart.</param>
internal sealed record LabPeer(string Name, NetworkName Network, bool IsStrict, int MaxPeers, string Link, bool KeepsState)
{
    /// <summary>Its node type; null leaves that to the settings, and works with builds that have no node types.</summary>
    public NodeType? NodeType { get; init; }

    /// <summary>Its position in its group, from 1.</summary>
    public int Number { get; init; } = 1;

    /// <summary>Its first command and variables. Without a command it runs <c>pigeon join</c>.</summary>
    public LabProgram Program { get; init; } = LabProgram.None;

    /// <summary>Its roles in a managed network.</summary>
    public IReadOnlyList<string> Roles { get; init; } = [];

    /// <summary>The options that the file gives explicitly. A command keeps its own defaults for the others.</summary>
    public LabPeerOptions GivenOptions { get; init; }
}

/// <summary>The options of a peer that have a default.</summary>
[Flags]
internal enum LabPeerOptions
{
    None = 0,
    Strict = 1,
    MaxPeers = 2,
    Link = 4,
}

/// <summary>One step of a lab: an action or an expectation. The subtypes are named after the verbs of the lab file.</summary>
/// <param name="Text">The step as written in the file, on one line.</param>
internal abstract record LabStep(string Text)
{
    /// <summary>The timeout for the action, or for the expectation to become true.</summary>
    public TimeSpan Within { get; init; }

    /// <summary>For a step that checks meshes: the room of each program; null for its only mesh, or the one in its network.</summary>
    public string? Room { get; init; }

    /// <summary>The machines whose lines it changes.</summary>
    public virtual IEnumerable<string> ChangedLines => [];

    /// <summary>Starts processes and waits until they are ready.</summary>
    public sealed record Start(string Text, ImmutableArray<string> Names, PigeonBuild? Build = null) : LabStep(Text)
    {
        /// <summary>The command and variables that the peers have from this step on.</summary>
        public LabProgram Change { get; init; } = LabProgram.None;
    }

    /// <summary>Stops and starts one process at a time. The command <paramref name="Ready"/> must succeed on each before the next stops.</summary>
    public sealed record Restart(string Text, ImmutableArray<string> Names, PigeonBuild? Build, LabProgram Change, string? Ready) : LabStep(Text);

    /// <summary>Expects a command to exit with 0 on each peer, or outside the machines if there is none. The timeout is for one attempt.</summary>
    public sealed record Run(string Text, string Command, ImmutableArray<string> On, bool Repeats, TimeSpan Timeout) : LabStep(Text);

    /// <summary>Stops processes gracefully.</summary>
    public sealed record Stop(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Kills processes at the same moment (SIGKILL).</summary>
    public sealed record Kill(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Expects processes to exit on their own.</summary>
    public sealed record Ends(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Suspends processes (SIGSTOP); their sockets stay open.</summary>
    public sealed record Freeze(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Resumes suspended processes (SIGCONT).</summary>
    public sealed record Thaw(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Drops all packets between two sets of machines.</summary>
    public sealed record Cut(string Text, ImmutableArray<string> Machines, ImmutableArray<string> From, CutDirections Directions) : LabStep(Text);

    /// <summary>Removes a cut between two sets of machines.</summary>
    public sealed record Heal(string Text, ImmutableArray<string> Machines, ImmutableArray<string> From, CutDirections Directions) : LabStep(Text);

    /// <summary>Gives machines other lines.</summary>
    public sealed record ChangeLine(string Text, ImmutableArray<(string Machine, NetworkImpairment Line)> Lines) : LabStep(Text)
    {
        public override IEnumerable<string> ChangedLines => Lines.Select(change => change.Machine);
    }

    /// <summary>Injects a schedule of faults, and undoes each of them.</summary>
    public sealed record InjectFaults(string Text, int Seed, TimeSpan Duration, ImmutableArray<LabFault> Faults) : LabStep(Text)
    {
        public override IEnumerable<string> ChangedLines =>
            Faults.Where(fault => LabFault.OfLines.HasFlag(fault.Kind)).SelectMany(fault => fault.Subjects);
    }

    /// <summary>A machine moves to the LAN of another router.</summary>
    public sealed record Move(string Text, LabMachine Machine, LabRouter To) : LabStep(Text);

    /// <summary>A router gets another external IPv4 address and loses its NAT mappings.</summary>
    public sealed record Renumber(string Text, LabRouter Router) : LabStep(Text);

    /// <summary>Waits for a fixed time.</summary>
    public sealed record Wait(string Text, TimeSpan Time) : LabStep(Text);

    /// <summary>Expects the hubs to be the reachable members of one cluster. A hub is ready earlier, as soon as it listens.</summary>
    public sealed record Clustered(string Text, ImmutableArray<string> Hubs) : LabStep(Text);

    /// <summary>Expects the peers to form a connected graph in their home network, or in the given one.</summary>
    public sealed record Linked(string Text, ImmutableArray<string> Peers, NetworkName? In = null) : LabStep(Text);

    /// <summary>None of these peers has lost a link since it was ready.</summary>
    public sealed record Unbroken(string Text, ImmutableArray<string> Peers) : LabStep(Text);

    /// <summary>Every two of these peers have a link on this path, and it stays on that path.</summary>
    public sealed record Path(string Text, string Name, ImmutableArray<string> Between, TimeSpan Lasts) : LabStep(Text)
    {
        /// <summary>If not empty, only the links from <see cref="Between"/> to these peers are expected.</summary>
        public ImmutableArray<string> And { get; init; } = [];
    }

    /// <summary>Expects all clients to be connected to a hub.</summary>
    public sealed record Connected(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Expects all clients to be connected, and to receive signals sent after the step began.</summary>
    public sealed record Served(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Expects all clients to have the right member count of their network.</summary>
    public sealed record Counted(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Expects peers to be in a network, and to stay there.</summary>
    public sealed record Network(string Text, NetworkName Name, ImmutableArray<string> Of, TimeSpan Lasts) : LabStep(Text);

    /// <summary>Broadcasts one message from each sender, and expects every listed receiver to get them all.</summary>
    public sealed record Say(string Text, string Line, ImmutableArray<string> From, ImmutableArray<string> Receivers) : LabStep(Text);

    /// <summary>Makes peers start to broadcast at an interval.</summary>
    public sealed record Talk(string Text, ImmutableArray<string> Peers, TimeSpan Every) : LabStep(Text);

    /// <summary>Ends a <see cref="Talk"/>, and expects each message to have reached all listed receivers, or at least one of them.</summary>
    public sealed record Hush(string Text, ImmutableArray<string> Peers, ImmutableArray<string> Receivers, bool IsByAny) : LabStep(Text);

    /// <summary>
    /// Sends direct messages round-robin over all pairs, by default one per pair, and expects each to be acknowledged and delivered.
    /// </summary>
    public sealed record Direct(string Text, string Line, ImmutableArray<string> From, ImmutableArray<string> To, int? Count) : LabStep(Text);

    /// <summary>
    /// Each sender makes <paramref name="Count"/> requests to each addressee, and expects the replies. Meanwhile none of <paramref name="By"/> may
    /// forward more than <paramref name="Forwarded"/> bytes.
    /// </summary>
    public sealed record Ask(
        string Text, string Topic, ImmutableArray<string> From, ImmutableArray<string> To, int Count, int Forwarded, ImmutableArray<string> By)
        : LabStep(Text);

    /// <summary>Writes records, round-robin over the listed peers.</summary>
    public sealed record Put(string Text, ImmutableArray<(string Key, string Value)> Records, ImmutableArray<string> By) : LabStep(Text);

    /// <summary>Expects each listed peer to find each record. A null value expects the record to be absent.</summary>
    public sealed record Get(string Text, ImmutableArray<(string Key, string? Value)> Records, ImmutableArray<string> By) : LabStep(Text);
}
