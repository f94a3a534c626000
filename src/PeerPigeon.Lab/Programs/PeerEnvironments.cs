using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using PeerPigeon.Hocon;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Lab.Programs;

/// <summary>Gives each peer its directories, port and variables, and tracks the changes that steps make to its command and <c>env</c>.</summary>
internal sealed partial class PeerEnvironments
{
    // Below the ephemeral ports of all systems, so that no outgoing connection takes the port while its peer is down.
    private const int FirstPort = 20_000, PortCount = 12_000;
    private const string Section = "PeerPigeon";

    private readonly LabPlan _plan;
    private readonly LabHubs _hubs;
    private readonly LabMachines? _machines;
    private readonly string _directory;
    private readonly ConcurrentDictionary<string, LabProgram> _changed = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _ports;

    /// <param name="plan">Defines the peers.</param>
    /// <param name="hubs">Has the hubs' URLs.</param>
    /// <param name="machines">The virtual machines; null if all processes use loopback.</param>
    public PeerEnvironments(LabPlan plan, LabHubs hubs, LabMachines? machines, string directory)
    {
        _plan = plan;
        _hubs = hubs;
        _machines = machines;
        _directory = directory;

        // The offset keeps concurrent labs apart.
        int offset = Random.Shared.Next(PortCount);
        IEnumerable<int> free = Enumerable.Range(offset, PortCount).Select(number => FirstPort + number % PortCount)
            .Where(port => machines is not null || IsFree(port));
        _ports = plan.Peers.Zip(free).ToDictionary(pair => pair.First.Name, pair => pair.Second, StringComparer.Ordinal);
    }

    /// <summary>The invitations to managed networks, by peer.</summary>
    public Dictionary<string, string> Invitations { get; } = new(StringComparer.Ordinal);

    public bool IsManaged(LabPeer peer) => _plan.ManagedNetworks.Any(network => network.Name == peer.Network);

    public string StatePathOf(string peer) => Path.Combine(_directory, $"{peer}.state");

    /// <summary>A peer's current command and variables.</summary>
    public LabProgram ProgramOf(LabPeer peer) => _changed.GetValueOrDefault(peer.Name, peer.Program);

    /// <summary>Changes a peer's command and variables for the rest of the lab, as a deployment does.</summary>
    public void Change(LabPeer peer, LabProgram change) => _changed[peer.Name] = ProgramOf(peer).With(change);

    /// <summary>The lab's settings, and the address of the process's machine.</summary>
    public HoconValue SettingsOf(string process) => _plan.Settings.MergeWith(HoconValue.Parse(
        _machines is null ? "" : $"peerpigeon.direct.listen = [\"http://{new IPEndPoint(_machines.AddressOf(process), 0)}\"]"));

    /// <summary>The start info for a command on a peer's machine and with its variables, or outside the machines if there is no peer.</summary>
    public ProcessStartInfo Describe(string command, LabPeer? peer)
    {
        Dictionary<string, string> values = PlaceholdersOf(peer);
        ProcessStartInfo start = ShellProcess.Describe(Expand(command, peer), _plan.Directory);
        foreach ((string name, string value) in values)
            start.Environment[$"LAB_{name.ToUpperInvariant()}"] = value;
        if (peer is null)
            return start;
        _machines?.RunInMachine(peer.Name, start);

        // A key or an invitation in the caller's environment belongs to a real network.
        string[] inherited = [.. start.Environment.Keys.Where(name => name.StartsWith($"{Section}__", StringComparison.OrdinalIgnoreCase))];
        foreach (string name in inherited)
            start.Environment.Remove(name);
        start.Environment["ASPNETCORE_URLS"] = $"http://127.0.0.1:{values["port"]}";
        foreach ((string name, string? value) in Flatten(Section, SettingsOf(peer.Name).GetChildObject("peerpigeon")))
            Set(start, name, value);
        foreach ((string name, string? value) in OptionsOf(peer))
            Set(start, $"{Section}__{name}", value);
        AddOwnVariables(peer, start);
        return start;
    }

    /// <summary>Adds a peer's <c>env</c>.</summary>
    public void AddOwnVariables(LabPeer peer, ProcessStartInfo start)
    {
        foreach ((string name, string value) in ProgramOf(peer).Environment)
            Set(start, name, Expand(value, peer));
    }

    // .NET configuration ignores case, and would choose either of two spellings.
    private static void Set(ProcessStartInfo start, string name, string? value)
    {
        if (value is null)
            return;
        if (name.Contains("__", StringComparison.Ordinal)
            && start.Environment.Keys.FirstOrDefault(other => other.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } earlier)
            start.Environment.Remove(earlier);
        start.Environment[name] = value;
    }

    [GeneratedRegex(@"\$?\{[a-z]+\}", RegexOptions.NonBacktracking)]
    private static partial Regex Placeholder();

    // A single value replaces a list in appsettings.json, whereas numbered items merge with it.
    private static IEnumerable<(string Name, string? Value)> Flatten(string name, HoconValue? value) =>
        value?.GetObject() is { } fields ? fields.Items.SelectMany(field => Flatten($"{name}__{PascalCase(field.Key)}", field.Value))
        : value?.IsArray() != true ? [(name, value?.GetString())]
        : value.GetArray() is [var only] ? Flatten(name, only)
        : value.GetArray().SelectMany((item, index) => Flatten($"{name}__{Text(index)}", item));

    private static string PascalCase(string key) =>
        string.Concat(key.Split('-', StringSplitOptions.RemoveEmptyEntries).Select(word => char.ToUpperInvariant(word[0]) + word[1..]));

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static bool IsFree(int port)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    // Other braces belong to the command, as in JSON, awk and ${name}.
    private string Expand(string text, LabPeer? peer)
    {
        Dictionary<string, string> values = PlaceholdersOf(peer);
        string addressed = AddressPlaceholder.Expand(text, name => _machines?.AddressOf(name, peer?.Name) ?? IPAddress.Loopback);
        return Placeholder().Replace(addressed, match => values.GetValueOrDefault(match.Value[1..^1], match.Value));
    }

    private Dictionary<string, string> PlaceholdersOf(LabPeer? peer)
    {
        DirectoryInfo shared = Directory.CreateDirectory(Path.Combine(_directory, "shared"));
        Dictionary<string, string> values = new(StringComparer.Ordinal) { ["shared"] = shared.FullName };
        if (peer is not null)
        {
            values["name"] = peer.Name;
            values["number"] = Text(peer.Number);
            values["port"] = Text(_ports[peer.Name]);
            values["data"] = shared.CreateSubdirectory(peer.Name).FullName;
        }

        return values;
    }

    // Options that the lab file leaves out stay with the program's own configuration.
    private IEnumerable<(string Name, string? Value)> OptionsOf(LabPeer peer)
    {
        string[] hubs = _hubs.HasUrls ? [.. _hubs.UrlsFor(peer)] : [];
        return
        [
            ("SignalingUrl", hubs.FirstOrDefault()),
            .. hubs.Skip(1).Select((url, index) => ($"SignalingUrls__{Text(index)}", url)),
            ("NetworkName", peer.Network.Value),
            ("Name", peer.Name),
            ("StatePath", peer.KeepsState ? StatePathOf(peer.Name) : null),
            ("Invitation", Invitations.GetValueOrDefault(peer.Name)),
            ("RequireManagedNetwork", IsManaged(peer) ? bool.TrueString : null),
            ("AllowGlobalFallback", peer.GivenOptions.HasFlag(LabPeerOptions.Strict) ? $"{!peer.IsStrict}" : null),
            ("MaxPeers", peer.GivenOptions.HasFlag(LabPeerOptions.MaxPeers) ? Text(peer.MaxPeers) : null),
            ("MinPeers", peer.MaxPeers == 1 ? "1" : null),
            ("Links", peer.GivenOptions.HasFlag(LabPeerOptions.Link) ? peer.Link : null),
            ("NodeType", peer.NodeType?.ToString()),
        ];
    }
}
