using System.Collections.Immutable;
using PeerPigeon.Hocon;
using PeerPigeon.Lab.Clients;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Routers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab;

/// <summary>What a lab file asks for.</summary>
/// <param name="Name">The file's name without its ending.</param>
/// <param name="Description">For people.</param>
/// <param name="Settings">Over the built-in ones, for every hub and peer.</param>
/// <param name="Peers">The peers, each by itself.</param>
/// <param name="Steps">What happens, in order.</param>
internal sealed record LabPlan(string Name, string Description, HoconValue Settings, ImmutableArray<LabPeer> Peers, ImmutableArray<LabStep> Steps)
{
    /// <summary>The name of the hub, where the file names none.</summary>
    public const string Hub = "hub";

    /// <summary>Means all peers; where they have to run, all that do.</summary>
    public const string Everybody = "everybody";

    /// <summary>The hubs, each by itself.</summary>
    public ImmutableArray<LabHub> Hubs { get; init; } = [new(Hub)];

    /// <summary>Many clients of the hubs, each group a process.</summary>
    public ImmutableArray<LabClients> Clients { get; init; } = [];

    /// <summary>Where they run; none: all on this machine, at its loopback address.</summary>
    public ImmutableArray<LabMachine> Machines { get; init; } = [];

    /// <summary>The routers that the machines are behind; if there are none, all machines are in one LAN.</summary>
    public ImmutableArray<LabRouter> Routers { get; init; } = [];

    /// <summary>The homes of the peers, and "global", where each may go that is not strict.</summary>
    public ImmutableArray<string> Networks => [
        .. Peers.Select(peer => peer.Network.Value)
            .Concat(Peers.Any(peer => !peer.IsStrict) ? [NetworkName.Global.Value] : Array.Empty<string>())
            .Distinct(StringComparer.Ordinal)];

    /// <summary>Whether waiting messages may move to another network with their peer.</summary>
    public bool CarriesOver => new HoconSettings(Settings).GetBoolean("peerpigeon.fallback.carry-over");
}

/// <summary>A hub, a process of its own.</summary>
/// <param name="Name">Its name: that of its group, with a number where the group has several.</param>
/// <param name="Cluster">The group whose members are one hub together; null: it is a hub by itself.</param>
/// <param name="Port">The port that it listens on; null: the lab chooses one.</param>
internal sealed record LabHub(string Name, string? Cluster = null, int? Port = null);

/// <summary>A peer, a process of its own.</summary>
/// <param name="Name">Its name: that of its group, with a number where the group has several.</param>
/// <param name="Network">Its home.</param>
/// <param name="IsStrict">Whether it never leaves home.</param>
/// <param name="MaxPeers">Links at most.</param>
/// <param name="Link">The kind of link that it offers.</param>
/// <param name="KeepsState">Whether its key and its records live on when it is started again.</param>
internal sealed record LabPeer(string Name, NetworkName Network, bool IsStrict, int MaxPeers, string Link, bool KeepsState);

/// <summary>One step: something is done, or expected.</summary>
/// <param name="Text">As the file says it, on one line.</param>
internal abstract record LabStep(string Text)
{
    /// <summary>How long it may take, or until when it has to be true.</summary>
    public TimeSpan Within { get; init; }

    /// <summary>Processes are started, and ready.</summary>
    public sealed record Start(string Text, ImmutableArray<string> Names, LabBuild? Build = null) : LabStep(Text);

    /// <summary>Processes end on purpose, with goodbye.</summary>
    public sealed record Stop(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Processes end in one instant, without a word (SIGKILL).</summary>
    public sealed record Kill(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Processes end by themselves.</summary>
    public sealed record Ends(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Processes stand still; their sockets stay open (SIGSTOP).</summary>
    public sealed record Freeze(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>They go on (SIGCONT).</summary>
    public sealed record Thaw(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Packets between these machines and those get lost.</summary>
    public sealed record Cut(string Text, ImmutableArray<string> Machines, ImmutableArray<string> From) : LabStep(Text);

    /// <summary>They arrive again.</summary>
    public sealed record Heal(string Text, ImmutableArray<string> Machines, ImmutableArray<string> From) : LabStep(Text);

    /// <summary>A machine moves to the LAN of another router.</summary>
    public sealed record Move(string Text, LabMachine Machine, LabRouter To) : LabStep(Text);

    /// <summary>A router gets another external IPv4 address and loses its NAT mappings.</summary>
    public sealed record Renumber(string Text, LabRouter Router) : LabStep(Text);

    /// <summary>Time passes.</summary>
    public sealed record Wait(string Text, TimeSpan Time) : LabStep(Text);

    /// <summary>Peers are all in one network, and in one piece by their open links.</summary>
    public sealed record Linked(string Text, ImmutableArray<string> Peers) : LabStep(Text);

    /// <summary>None of these peers has lost a link since it was ready.</summary>
    public sealed record Unbroken(string Text, ImmutableArray<string> Peers) : LabStep(Text);

    /// <summary>Every two of these peers have a link on this path, and it stays on that path.</summary>
    public sealed record Path(string Text, string Name, ImmutableArray<string> Between, TimeSpan Lasts) : LabStep(Text);

    /// <summary>Clients are connected.</summary>
    public sealed record Connected(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Clients are connected, and get signals that are sent from now on.</summary>
    public sealed record Served(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Clients are told how many members their networks have.</summary>
    public sealed record Counted(string Text, ImmutableArray<string> Names) : LabStep(Text);

    /// <summary>Peers are in a network, and stay there.</summary>
    public sealed record Network(string Text, NetworkName Name, ImmutableArray<string> Of, TimeSpan Lasts) : LabStep(Text);

    /// <summary>Peers say a line each; those named hear each of them.</summary>
    public sealed record Say(string Text, string Line, ImmutableArray<string> From, ImmutableArray<string> HeardBy) : LabStep(Text);

    /// <summary>Peers begin to say a line every so often.</summary>
    public sealed record Talk(string Text, ImmutableArray<string> Peers, TimeSpan Every) : LabStep(Text);

    /// <summary>They end it; each of those named, or at least one of them, has heard each line.</summary>
    public sealed record Hush(string Text, ImmutableArray<string> Peers, ImmutableArray<string> Hearers, bool IsByAny) : LabStep(Text);

    /// <summary>So many direct messages, from pair to pair in turn; each is acknowledged, and arrives. Without a number, one for each pair.</summary>
    public sealed record Direct(string Text, string Line, ImmutableArray<string> From, ImmutableArray<string> To, int? Count) : LabStep(Text);

    /// <summary>Records are written, by these in turn.</summary>
    public sealed record Put(string Text, ImmutableArray<(string Key, string Value)> Records, ImmutableArray<string> By) : LabStep(Text);

    /// <summary>Each of these finds each record; one without a value is not there.</summary>
    public sealed record Get(string Text, ImmutableArray<(string Key, string? Value)> Records, ImmutableArray<string> By) : LabStep(Text);
}
