using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Lab.Clients;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Lab;

/// <summary>Builds the command line of each hub, and the hub URLs for peers and clients. A restarted hub keeps its address.</summary>
internal sealed class LabHubs
{
    // Fixed ports are safe, because each machine is a new network namespace.
    private const int FirstPort = 3000, HttpPort = 80, FirstClusterPort = 4053;

    private readonly LabPlan _plan;
    private readonly LabMachines? _machines;
    private readonly LabCertificates? _certificates;
    private readonly ConcurrentDictionary<string, string> _urls = new(StringComparer.Ordinal);      // used without machines

    /// <param name="plan">Defines the hubs.</param>
    /// <param name="machines">The virtual machines; null if the hubs use loopback.</param>
    /// <param name="directory">For certificates.</param>
    public LabHubs(LabPlan plan, LabMachines? machines, string directory)
    {
        _plan = plan;
        _machines = machines;
        if (machines is not null && plan.Hubs.Any(hub => hub.Cluster is not null))
            _certificates = new(directory, plan.Hubs.Select(hub => (hub.Name, machines.AddressOf(hub.Name).ToString())));
    }

    /// <summary>Whether a hub's URL is known. Without machines, a hub chooses its port at its first start.</summary>
    public bool HasUrls => _machines is not null || !_urls.IsEmpty;

    /// <summary>The port of a hub on its machine. With routers the default is 80, which an office router lets out.</summary>
    public static int PortOf(LabHub hub, ImmutableArray<LabHub> all, LabMachine machine) =>
        hub.Port ?? (machine.Router is null ? FirstPort + all.IndexOf(hub) : HttpPort);

    /// <summary>The verb and its arguments.</summary>
    public IEnumerable<string> Arguments(LabHub hub) =>
    [
        "hub", "--listen",
        _machines is null ? _urls.GetValueOrDefault(hub.Name, "http://127.0.0.1:0") : Url(hub, _machines.ListenAddressOf(hub.Name)),
        .. hub.Cluster is null ? [] : Cluster(hub),
    ];

    /// <summary>Records the URL that a started hub listens on.</summary>
    public void SetUrl(LabHub hub, string url) => _urls[hub.Name] = url;

    /// <summary>The URLs of all known hubs, for a group of clients.</summary>
    /// <exception cref="LabException">No hub has been started yet.</exception>
    public IEnumerable<string> UrlsFor(LabClients clients) => UrlsFor(clients.Name, first: 0);

    /// <summary>The URLs of all known hubs, for a peer. With a cluster the list is rotated, so that peers spread over its processes.</summary>
    /// <exception cref="LabException">No hub has been started yet.</exception>
    public IEnumerable<string> UrlsFor(LabPeer peer) =>
        UrlsFor(peer.Name, _plan.Hubs.Any(hub => hub.Cluster is not null) ? _plan.Peers.IndexOf(peer) % _plan.Hubs.Length : 0);

    private string[] UrlsFor(string process, int first)
    {
        string[] urls = [.. _plan.Hubs.Skip(first).Concat(_plan.Hubs.Take(first)).SelectMany(hub => UrlsOf(hub, process))];
        return urls.Length > 0 ? urls : throw new LabException("the hub was never started; start it before the peers, or in the same step");
    }

    private IEnumerable<string> UrlsOf(LabHub hub, string client) =>
        _machines?.AddressesOf(hub.Name, client).Select(address => Url(hub, address)) ?? (_urls.TryGetValue(hub.Name, out string? url) ? [url] : []);

    private string Url(LabHub hub, IPAddress address) =>
        $"http://{new IPEndPoint(address, PortOf(hub, _plan.Hubs, _plan.Machines.First(machine => machine.Runs.Contains(hub.Name))))}";

    private IEnumerable<string> Cluster(LabHub hub) =>
    [
        "--cluster", ClusterAddressOf(hub),
        .. _plan.Hubs.Where(other => other.Cluster == hub.Cluster).SelectMany(other => new[] { "--cluster-member", ClusterAddressOf(other) }),
        "--cluster-certificate", _certificates!.Of(hub.Name), "--cluster-ca", _certificates.Authority,
    ];

    private string ClusterAddressOf(LabHub hub) =>
        new IPEndPoint(_machines!.AddressOf(hub.Name), FirstClusterPort + _plan.Hubs.IndexOf(hub)).ToString();
}
