using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Networks;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Join;

/// <summary>Runs interactive input: a plain line is broadcast, and a line that begins with a slash is a command.</summary>
internal sealed class TextCommands
{
    private static readonly (string Usage, string Meaning)[] Usages =
    [
        ("/dm ID TEXT", "send to one peer, by name or id prefix"),
        ("/peers", "list linked peers"),
        ("/members [WORDS]", "list members, or search by name, tags, path or id"),
        ("/status", "show this peer's status"),
        ("/network NAME", "change the home network while disconnected"),
        ("/fallback on|off", "allow or forbid fallback to the global network"),
        ("/connect [URL]", "connect to the current hub or another one"),
        ("/disconnect", "disconnect without exiting"),
        ("/file ID PATH", "send a file to a member"),
        ("/networks", "list the hub's networks and peer counts"),
        ("/dht put K V", "store a record: JSON or text"),
        ("/dht get K", "read a record"),
        ("/dht delete K", "delete a record"),
        .. TextDocuments.Usages,
        ("/help", "show this list"),
        ("/quit", "finish file transfers, disconnect and exit"),
    ];

    private readonly IPeerPigeonMesh _mesh;
    private readonly MeshCommands _commands;
    private readonly Action<string> _show;
    private readonly FileSender _files;
    private readonly AnsiColors _colors;

    public TextCommands(IPeerPigeonMesh mesh, MeshCommands commands, Action<string> show, Transfers transfers, AnsiColors colors)
    {
        _mesh = mesh;
        _commands = commands;
        _show = show;
        _files = new(mesh, transfers, show, colors);
        _colors = colors;
    }

    /// <summary>The help text, one line per command.</summary>
    public static IReadOnlyList<string> Help { get; } = [.. Usages.Select(usage => $"{usage.Usage,-18}{usage.Meaning}")];

    /// <summary>The first words of the commands.</summary>
    internal static IEnumerable<string> Names => Usages.Select(usage => usage.Usage.Split(' ')[0]);

    /// <summary>Whether the line is the quit command.</summary>
    public static bool IsQuit(string line) => line.Trim() == "/quit";

    /// <summary>Whether the line sends a file.</summary>
    public static bool IsFile(string line) => line.StartsWith("/file ", StringComparison.Ordinal);

    /// <summary>Runs one line and displays any error. Several lines may run concurrently.</summary>
    public async Task RunAsync(string line, CancellationToken stop)
    {
        try
        {
            // A command after a stray space must not be broadcast, least of all a direct message.
            if (line.StartsWith('/') || Names.Contains(Split(line.TrimStart()).Word, StringComparer.Ordinal))
                await RunCommandAsync(line.Trim(), stop);
            else if (!string.IsNullOrWhiteSpace(line))
                await _commands.SendAsync(line, requireEncryption: false, stop);
        }
        catch (OperationCanceledException)
        {
            // The peer is shutting down.
        }
        catch (Exception fault)
        {
            (_, string message) = Faults.Describe(fault);
            _show(_colors.Fault($"! {Printable.Of(message)}"));
        }
    }

    private async Task RunCommandAsync(string line, CancellationToken stop)
    {
        (string name, string rest) = Split(line);
        switch (name)
        {
            case "/dm":
                await SendDirectAsync(rest, stop);
                break;
            case "/peers":
                ShowPeers();
                break;
            case "/members":
                ShowMembers(rest);
                break;
            case "/status":
                ShowStatus();
                break;
            case "/network" when rest.Length > 0:
                await _commands.SetNetworkAsync(rest, stop);
                ShowStatus();
                break;
            case "/fallback" when rest is "on" or "off":
                await _commands.SetFallbackAsync(rest == "on", stop);
                _show($"fallback to the global network is {(rest == "on" ? "allowed" : "forbidden")}");
                break;
            case "/connect":
                await ConnectAsync(rest, stop);
                break;
            case "/disconnect":
                await _commands.DisconnectAsync(stop);
                break;
            case "/file":
                await SendFileAsync(rest, stop);
                break;
            case "/networks" when rest.Length == 0:
                await ShowNetworksAsync(stop);
                break;
            case "/dht":
                await UseDhtAsync(rest, stop);
                break;
            case "/store":
                if (!await new TextDocuments(_commands.Storage, _show).TryRunAsync(rest, stop))
                    Refuse($"/store {Split(rest).Word}".TrimEnd());
                break;
            case "/help":
                foreach (string usage in Help)
                    _show(usage);
                break;
            default:
                Refuse(name);
                break;
        }
    }

    private void Refuse(string name)
    {
        (string usage, _) = Usages.FirstOrDefault(known => $"{known.Usage} ".StartsWith($"{name} ", StringComparison.Ordinal));
        if (usage is not null)
            _show(_colors.Fault($"! use {usage}"));
        else
            _show(
                _colors.Fault($"! no command {CliOptions.Shown(name)}{(NearName.Of(name, Names) is { } near ? $"; did you mean {near}?" : "")} (/help)"));
    }

    private async Task SendDirectAsync(string rest, CancellationToken stop)
    {
        (string who, string text) = Split(rest);
        if (who.Length == 0 || text.Length == 0)
        {
            Refuse("/dm");
            return;
        }

        PeerId to = Find(who);
        SentDirectMessage sent = await _commands.SendDirectAsync(to, new JValue(text), requireEncryption: false, stop);
        _show($"→ {Label(to)}  {(sent.Acknowledged ? "delivered" : "sent; that peer cannot confirm")}");
    }

    private async Task UseDhtAsync(string rest, CancellationToken stop)
    {
        (string what, string more) = Split(rest);
        (string key, string text) = Split(more);
        switch (what)
        {
            case "put" when text.Length > 0:
                RecordKeptBody put = await _commands.DhtPutAsync(key, TypedValue.ReadInteractive(text), DhtPutOptions.Default, stop);
                _show($"{Printable.Of(key)} stored in {Printable.Of(put.NetworkName)} by {Counted.Of(put.Owners, "other member")}"
                    + (put.Shortfall is { } why ? $": {Printable.Of(why)}" : ""));
                break;
            case "get" when key.Length > 0:
                RecordBody? found = await _commands.DhtGetAsync(key, DhtGetOptions.Default, stop);
                _show(found is null
                    ? $"no record {Printable.Of(key)}"
                    : $"{Printable.Of(key)} = {Printable.Of(JsonText.Of(found.Value!.Token))}  "
                        + $"(by {found.Publisher[..8]} in {Printable.Of(found.NetworkName)})");
                break;
            case "delete" when key.Length > 0:
                await _commands.DhtDeleteAsync(key, CommandFields.Of(new JObject()), stop);
                _show($"{Printable.Of(key)} deleted");
                break;
            default:
                Refuse(what is "get" or "delete" ? $"/dht {what}" : "/dht");
                break;
        }
    }

    private async Task SendFileAsync(string rest, CancellationToken stop)
    {
        (string who, string path) = Split(rest);
        if (who.Length == 0 || path.Length == 0)
        {
            Refuse("/file");
            return;
        }

        await _files.SendAsync(Find(who), UserPath.Of(path), stop);
    }

    private async Task ShowNetworksAsync(CancellationToken stop)
    {
        NetworkBody[] networks = await _commands.NetworksAsync(stop);
        if (networks.Length == 0)
            _show(NetworksCommand.NoneListed);
        foreach (NetworkBody network in networks)
            _show($"{Printable.Of(network.Name),-12}  peers: {network.Peers}, active: {network.Active}, in fallback: {network.Fallback}");
        _show(NetworksCommand.UnlistedNote);
    }

    // A full id may name any peer, but a name or a prefix must match exactly one known peer.
    private PeerId Find(string text)
    {
        if (PeerId.TryParse(text, out PeerId whole))
            return whole;
        MeshMembers known = _mesh.GetMembers();
        IEnumerable<PeerId> ids = _mesh.GetPeers().Select(peer => peer.PeerId).Concat(known.Members.Select(member => member.PeerId));
        bool areNamesUsed = _mesh.GetStatus().Name is not null || known.Members.Any(member => member.Name is not null);
        return IdPrefix.Resolve(text, _mesh.FindPeer(text) is { } named ? [named] : [], ids.Where(id => id != _mesh.PeerId), areNamesUsed)
            ?? throw new MeshException(
                MeshErrors.UnknownPeer,
                $"no known peer has the name or id prefix '{CliOptions.Shown(text)}'; give the full id, or see /peers and /members");
    }

    private async Task ConnectAsync(string rest, CancellationToken stop)
    {
        Uri? hub = null;
        if (rest.Length > 0 && !HubUrl.TryParse(rest, out hub, out string? error))
            throw new MeshException(MeshErrors.BadCommand, error);
        await _commands.ConnectAsync(hub, stop);
    }

    private string Label(PeerId peer) => _colors.Name(peer, _mesh.NameOf(peer));

    private void ShowPeers()
    {
        IReadOnlyList<MeshPeer> peers = _mesh.GetPeers();
        if (peers.Count == 0)
            _show("no links yet");
        foreach (MeshPeer peer in peers)
        {
            _show(
                $"{Label(peer.PeerId)}  {Printable.Of(peer.NetworkName.Value),-12}  {peer.Link,-7}  {peer.Direction,-8}  {peer.Status}"
                + $"  {peer.Path,-6}  {ProgressText.RoundTrip(peer.RttMs),7}"
                + (peer.Agent is { } agent ? $"  {Printable.Of(agent)}" : ""));
            if (peer.PathFault is { } fault)
                _show($"  {fault}; {peer.PathRemedy}");
        }
    }

    private void ShowMembers(string search)
    {
        MeshMembers known = _mesh.GetMembers();
        _show($"{(known.Members.Length < known.Estimate - 1 ? "about " : "")}{known.Estimate} in {Printable.Of(known.NetworkName.Value)}, this peer included");
        ListedMember[] listed = ListedMember.Search(_mesh, search);
        if (listed.Length == 0 && search.Length > 0)
            _show($"no member matches '{CliOptions.Shown(search)}'");
        foreach (ListedMember row in listed)
        {
            MeshMember member = row.Member;
            string seen = member.LastSeen is { } at ? string.Create(CultureInfo.InvariantCulture, $"  seen {at.ToLocalTime():HH:mm:ss}") : "";
            string tags = Printable.Of(string.Concat(row.Tags.Select(tag => $"  {tag}")));
            string proof = member.Verified ? "" : "  unverified";
            string agent = member.Agent is { } name ? $"  {Printable.Of(name)}" : "";
            _show($"{Label(member.PeerId)}  {(member.IsSuspected ? "may be offline" : "online")}{proof}{agent}  {row.Path}{seen}{tags}");
        }
    }

    private void ShowStatus()
    {
        MeshStatus status = _mesh.GetStatus();
        string hub = status.Connected ? "connected to" : status.Hub.IsOwnAddress ? "waiting for others at" : status.IsActive ? "connecting to" : "disconnected from";
        string links = status.NodeType == NodeType.Member
            ? $"{status.ConnectedCount} of {status.MinPeers} to {status.MaxPeers} links"
            : $"a {status.NodeType.ToText()} with {Counted.Of(status.ConnectedCount, "link")}";
        hub = status.IsLanOnly ? status.IsActive ? "LAN only" : "disconnected" : $"{hub} {Printable.Of(status.SignalingUrl?.OriginalString ?? "no hub")}";
        _show($"{_mesh.LabelOf(status.PeerId)} in {Printable.Of(status.NetworkName.Value)}, {hub}, "
            + $"{links}{(status.OnDemandLinkCount > 0 ? $", {status.OnDemandLinkCount} more on demand" : "")}, peers known: {status.DiscoveredCount}"
            + (status.LanPeerCount is { } lanPeers ? $", found in the LAN: {lanPeers}" : ""));
        foreach ((string network, int waiting) in status.WaitingInOtherNetworks)
            _show($"waiting for a return to {Printable.Of(network)}: {Counted.Of(waiting, "durable message")}");
        foreach (string loss in status.StorageLosses)
            _show($"damaged storage: {Printable.Of(loss)}");
        if (status.Tags.Count > 0)
            _show($"Tags: {string.Join(", ", ListedMember.Format(status.Tags))}");
        _show($"The network is {status.Privacy}.");
        _show($"Sent and received: own {Both(status.Traffic.Own)}; forwarding {Both(status.Traffic.Forwarding)}; upkeep {Both(status.Traffic.Upkeep)}");
        foreach (UnreachablePeer peer in status.UnreachablePeers.DistinctBy(peer => peer.PeerId))
            _show($"{Label(peer.PeerId)} cannot be reached: {Printable.Of(peer.Cause)}. To fix it, {peer.Remedy}.");
    }

    private static string Both(TrafficBytes bytes) => $"{ProgressText.Bytes(bytes.Sent)}, {ProgressText.Bytes(bytes.Received)}";

    /// <summary>Splits a line into its first word and the remainder.</summary>
    internal static (string Word, string Remainder) Split(string line)
    {
        int space = line.IndexOf(' ', StringComparison.Ordinal);
        return space < 0 ? (line, "") : (line[..space], line[(space + 1)..].Trim());
    }
}
