using System.Collections.Immutable;
using Akka.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Lab.Clients;
using PeerPigeon.Lab.Faults;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Managed;
using PeerPigeon.Lab.Programs;
using PeerPigeon.Lab.Routers;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Lab;

/// <summary>Parses a lab file into a <see cref="LabPlan"/>, validating all of it before any process starts.</summary>
internal static class LabFile
{
    /// <summary>The maximum number of peers; each needs about 20 MB of private memory.</summary>
    public const int MaxPeers = 200;

    /// <summary>The maximum number of steps.</summary>
    public const int MaxSteps = 1000;

    /// <summary>The maximum number of hubs.</summary>
    public const int MaxHubs = 9;

    /// <summary>The maximum number of clients per process; each needs a file descriptor.</summary>
    public const int MaxClients = 10_000;

    /// <param name="seed">Replaces the seed of every <c>faults</c> step; null to use those in the file.</param>
    /// <exception cref="CliException">The file cannot be read or is invalid.</exception>
    public static LabPlan Read(FileInfo file, int? seed = null)
    {
        try
        {
            return Read(file.Name, file.DirectoryName!, HoconValue.ParseFile(file.FullName), seed);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException or ConfigurationException)
        {
            throw LabFileSection.Fault(file.Name, "", $"cannot be used: {refused.Message}");
        }
    }

    private static LabPlan Read(string file, string directory, HoconValue text, int? seed)
    {
        LabFileSection root = new(
            file, "lab", text.GetChildObject("lab") ?? throw LabFileSection.Fault(file, "lab", "is missing; a lab file holds one object of that name"));
        root.RejectUnknown("description", "settings", "hubs", "networks", "peers", "clients", "routers", "machines", "steps");

        NameResolver names = new();
        ImmutableArray<LabHub> hubs = root.Has("hubs")
            ? [.. root.Objects("hubs").SelectMany(group => ReadHubs(group.Name, group.Fields, names))]
            : [.. names.Group(LabPlan.Hub, 1, root, isHubs: true).Select(name => new LabHub(name))];
        if (hubs.Length is 0 or > MaxHubs)
            throw root.Fault("hubs", $"defines {hubs.Length} hubs; there must be 1 to {MaxHubs}");
        ImmutableArray<LabPeer> peers = [.. root.Objects("peers").SelectMany(group => ReadPeers(group.Name, group.Fields, names, root))];
        if (peers.Length is 0 or > MaxPeers)
            throw root.Fault("peers", $"defines {peers.Length} peers; there must be 1 to {MaxPeers}");
        ImmutableArray<LabNetwork> networks = LabNetwork.Read(root, names, peers, directory);
        ImmutableArray<LabClients> clients = root.Has("clients")
            ? [.. root.Objects("clients").Select(group => ReadClients(group.Name, group.Fields, names))]
            : [];
        string[] peerNames = [.. peers.Select(peer => peer.Name)];
        ImmutableArray<LabRouter> routers = LabRouterReader.Read(root);
        ImmutableArray<LabMachine> machines = LabMachineReader.Read(
            root, names, peerNames, [.. hubs.Select(hub => hub.Name), .. peerNames, .. clients.Select(group => group.Name)], routers);
        if (machines.IsEmpty && hubs.FirstOrDefault(hub => hub.Cluster is not null) is { } clustered)
            throw root.Fault("hubs", $"puts {clustered.Name} in a cluster, which needs machines; describe them in lab.machines");
        if (machines.IsEmpty && hubs.FirstOrDefault(hub => hub.Port is not null) is { } pinned)
            throw root.Fault("hubs", $"gives {pinned.Name} port {pinned.Port}, which needs machines; describe them in lab.machines");
        HubPlacement placement = new(hubs, machines);
        placement.Check(root);

        LabStepReader reader = new(names, new(placement, machines, routers), new(machines), new FaultStepReader(new(hubs, peers, machines), seed));
        ImmutableArray<LabStep> steps = [.. root.List("steps").Take(MaxSteps + 1).Select(reader.Read)];
        if (steps.Length is 0 or > MaxSteps)
            throw root.Fault("steps", $"must hold 1 to {MaxSteps} steps");
        NetworkCheck.Run(peers, steps.Zip(root.List("steps")));
        AddressPlaceholder.Check(root, [.. peerNames, .. hubs.Select(hub => hub.Name), .. machines.Select(machine => machine.Name)]);
        if (seed is not null && !steps.OfType<LabStep.InjectFaults>().Any())
            throw root.Fault("steps", $"has no faults step that could use --seed {seed}; add one, or omit --seed");
        return new(Path.GetFileNameWithoutExtension(file), root.OptionalText("description") ?? "", ReadSettings(root), peers, steps)
        {
            Hubs = hubs, Clients = clients, Machines = machines, Routers = routers, ManagedNetworks = networks, Directory = directory
        };
    }

    private static IEnumerable<LabHub> ReadHubs(string name, LabFileSection fields, NameResolver names)
    {
        fields.RejectUnknown("count", "cluster", "port");
        string? cluster = fields.Flag("cluster") ? name : null;
        int? port = fields.Has("port") ? fields.Number("port", 0, 1, ushort.MaxValue) : null;
        return names.Group(name, fields.Number("count", 1, 1, MaxHubs), fields, isHubs: true).Select(member => new LabHub(member, cluster, port));
    }

    private static LabClients ReadClients(string name, LabFileSection fields, NameResolver names)
    {
        fields.RejectUnknown("count", "networks");
        names.ClientGroup(name, fields);
        return new(name, fields.Number("count", 1_000, 2, MaxClients), fields.Number("networks", 10, 1, MaxClients / 2));
    }

    private static IEnumerable<LabPeer> ReadPeers(string name, LabFileSection fields, NameResolver names, LabFileSection root)
    {
        fields.RejectUnknown("network", "count", "strict", "max-peers", "link", "state", "node-type", "command", "env", "roles");
        ImmutableArray<string> members = names.Group(name, fields.Number("count", 1, 1, MaxPeers), fields);
        string link = fields.OptionalText("link") ?? DirectLinkTransport.KindName;
        if (link is not (DirectLinkTransport.KindName or WebRtcLinkTransport.KindName))
            throw fields.Fault("link", $"'{Printable.Input(link)}' is not a link type; use direct or webrtc");
        NetworkName network = fields.Network("network", NetworkName.Global);
        bool isManaged = root.Objects("networks").Any(one => NetworkName.TryParse(one.Name, out NetworkName managed, out _) && managed == network);
        if (fields.Has("roles") && !isManaged)
            throw fields.Fault("roles", $"need a managed network, and {network} is not one; describe it in lab.networks");
        var program = LabProgram.Read(fields);
        bool keepsState = fields.Has("state") ? fields.Flag("state") : isManaged || program.Command is not null;
        if (isManaged && !keepsState)
            throw fields.Fault("state", "cannot be off in a managed network; omit it");
        if (program.Command is not null)
            names.Programs(members);
        bool isStrict = fields.Has("strict") ? fields.Flag("strict") : isManaged;
        LabPeer peer = new(name, network, isStrict, fields.Number("max-peers", 3, 1, 50), link, keepsState)
        {
            Program = program,
            Roles = fields.Has("roles") ? fields.Texts("roles") : Array.Empty<string>(),
            GivenOptions = Given("strict", LabPeerOptions.Strict) | Given("max-peers", LabPeerOptions.MaxPeers) | Given("link", LabPeerOptions.Link),
            NodeType = fields.Has("node-type")
                ? fields.Choice("node-type", [.. Enum.GetValues<NodeType>().Select(type => (type.ToText(), type))])
                : null,
        };
        return members.Select((member, index) => peer with { Name = member, Number = index + 1 });

        LabPeerOptions Given(string field, LabPeerOptions option) => fields.Has(field) ? option : LabPeerOptions.None;
    }

    // An unknown setting would be ignored, and the lab would not test what its file says.
    private static HoconValue ReadSettings(LabFileSection root)
    {
        HoconValue settings = root.Settings("settings") ?? HoconValue.Parse("");
        if (ProgramSettings.Known.FindUnknown(settings).FirstOrDefault() is { } unknown)
            throw root.Fault("settings", $"has {unknown.Path}, which is not a setting; see docs/reference/settings.md");
        Config config = settings.ToConfig();
        MeshSettings.Parse(config, new());
        HubSettings.From(config);
        return settings;
    }
}
