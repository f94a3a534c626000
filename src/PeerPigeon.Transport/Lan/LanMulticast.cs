using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>The mDNS sockets of LAN discovery, which follow the interfaces of this machine. Thread-safe.</summary>
internal sealed class LanMulticast : IDisposable
{
    // Linux reports no event when a cable is plugged into an interface that keeps its address.
    private static readonly TimeSpan OfflinePoll = TimeSpan.FromSeconds(2), OnlinePoll = TimeSpan.FromSeconds(30);

    private readonly Lock _refreshing = new();
    private readonly ImmutableArray<string> _names;
    private readonly NetworkMonitor _monitor;
    private readonly ILanReceiver _receiver;
    private readonly Func<LocalNetwork> _list;
    private readonly ITimer _timer;
    private volatile Link[]? _links;
    private volatile bool _isRefreshDue;
    private volatile bool _isDisposed;

    /// <param name="names">The interfaces to use; empty for all that support multicast.</param>
    /// <param name="monitor">Reports changes of the interfaces.</param>
    /// <param name="time">Moves the listing of interfaces, which can take a while, off the caller's thread.</param>
    /// <param name="receiver">Receives the interfaces and the datagrams.</param>
    public LanMulticast(ImmutableArray<string> names, NetworkMonitor monitor, TimeProvider time, ILanReceiver receiver, Func<LocalNetwork> list)
    {
        _names = names;
        _monitor = monitor;
        _receiver = receiver;
        _list = list;
        _timer = time.CreateTimer(_ => Update(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        monitor.Notified += Refresh;
        Refresh();
    }

    /// <inheritdoc cref="SocketLan.FailedSendsUntilWarning" />
    public required int FailedSendsUntilWarning { get; init; }

    /// <summary>Chooses the interfaces. Loopback is used only by a machine that has no other, so that its own peers still meet.</summary>
    public static IEnumerable<LocalInterface> Select(LocalNetwork network, ImmutableArray<string> names)
    {
        IEnumerable<LocalInterface> chosen = names.IsEmpty
            ? network.Interfaces.Where(nic => nic is { SupportsMulticast: true, Rank: not InterfaceRank.Loopback })
            : network.Interfaces.Where(nic => names.Contains(nic.Name, StringComparer.OrdinalIgnoreCase));

        // Each container adds a port to its bridge. The port has only a link-local address, and the bridge carries its traffic.
        if (names.IsEmpty && !chosen.All(IsBridgePort))
            chosen = chosen.Where(nic => !IsBridgePort(nic));
        if (names.IsEmpty && !chosen.Any())
            chosen = network.Interfaces.Where(nic => nic.Rank == InterfaceRank.Loopback);
        return chosen.Take(MdnsSocket.MaxInterfaces);

        static bool IsBridgePort(LocalInterface nic) => nic.Rank == InterfaceRank.Virtual && nic.Addresses.All(own => own.Address.IsIPv6LinkLocal);
    }

    /// <summary>Whether a connection from <paramref name="remote"/> to this machine's address <paramref name="local"/> comes from a LAN.</summary>
    public bool IsOnLink(IPAddress remote, IPAddress local) => (_links ?? []).Select(link => link.Interface).Any(
        nic => nic.OnLink(remote) is not null || (nic.IsAcrossLinkLocal(remote) && nic.HasAddress(local)));

    /// <inheritdoc cref="ILanEndpoint.Refresh" />
    public void Refresh()
    {
        _isRefreshDue = true;
        _timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    /// <inheritdoc cref="ILanEndpoint.Send" />
    public void Send(LanInterface nic, ReadOnlySpan<byte> datagram, IPEndPoint? to)
    {
        foreach (MdnsSocket socket in _links?.FirstOrDefault(link => link.Interface.Name == nic.Name)?.Sockets ?? [])
        {
            if ((to is null || to.AddressFamily == socket.Family) && socket.Send(datagram, to) is { } fault
                && socket.FailedSends == FailedSendsUntilWarning)
            {
                Report(nic, socket.Family, "send", fault);
            }
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _monitor.Notified -= Refresh;
        _timer.Dispose();
        Close(_links ?? []);
    }

    private static void Close(IEnumerable<Link> links)
    {
        foreach (MdnsSocket socket in links.SelectMany(link => link.Sockets))
            socket.Dispose();
    }

    private void Update()
    {
        lock (_refreshing)
        {
            _isRefreshDue = false;
            LocalNetwork network = _list();
            Link[]? before = _links;
            LocalInterface[] chosen = [.. Select(network, _names)];
            Link[] now = [.. chosen.Select(nic => Keep(before ?? [], nic) ?? Open(nic))];
            _links = now;
            Close(before?.Except(now) ?? []);
            TimeSpan poll = chosen.Any(nic => nic.Rank < InterfaceRank.Virtual) ? OnlinePoll : OfflinePoll;
            _timer.Change(_isRefreshDue ? TimeSpan.Zero : poll, Timeout.InfiniteTimeSpan);
            if (_isDisposed)
            {
                Close(now);
                return;
            }

            if (before is not null && before.Length == now.Length && now.All(link => before.Any(old => old.IsSame(link))))
                return;
            if (network.Failure is { } failure)
                _receiver.OnTrouble(ExplainUnlisted(failure));
            else if (now.Length == 0)
                _receiver.OnTrouble(ExplainNoneUp(network));
            _receiver.OnInterfaces([.. now.Select(link => link.Interface)]);
        }
    }

    private static Diagnosis ExplainUnlisted(string failure) =>
        new($"the interfaces cannot be listed: {failure}", "in a systemd unit, add AF_NETLINK to RestrictAddressFamilies");

    private static Diagnosis ExplainNoneUp(LocalNetwork network) =>
        new("none of the interfaces in lan.interfaces is up", $"name one of {string.Join(", ", network.Interfaces.Select(nic => nic.Name))}");

    private static LanInterface Describe(LocalInterface nic) =>
        new(nic.Name, [.. nic.Addresses.Select(own => (own.Address, own.PrefixLength))]) { IsVirtual = nic.Rank >= InterfaceRank.Virtual };

    // An adapter that is plugged in again keeps its name and addresses, but gets another index.
    private static Link? Keep(Link[] links, LocalInterface nic) => Array.Find(
        links,
        link => link.Sockets.Length == MdnsSocket.FamiliesOf(nic).Count() && link.Index == (nic.IPv4Index ?? nic.IPv6Index)
            && link.Interface.IsSame(Describe(nic)));

    private Link Open(LocalInterface local)
    {
        LanInterface nic = Describe(local);
        List<MdnsSocket> sockets = [];
        foreach ((AddressFamily family, int index) in MdnsSocket.FamiliesOf(local))
        {
            try
            {
                sockets.Add(MdnsSocket.Open(family, index, joinsGroup: true, (from, datagram) => _receiver.OnDatagram(nic, from, datagram)));
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
            {
                _receiver.OnTrouble(new(
                    $"UDP port {MdnsSocket.Port} cannot be used on '{nic.Name}': {e.Message}",
                    "let the machine's mDNS responder share it (in Avahi, disallow-other-stacks=no)"));
            }
            catch (SocketException e)
            {
                Report(nic, family, "open a socket", e);
            }
        }

        return new(nic, local.IPv4Index ?? local.IPv6Index, [.. sockets]);
    }

    private void Report(LanInterface nic, AddressFamily family, string action, SocketException fault)
    {
        // Loopback and many bridges have an IPv6 address, but no route for its multicast.
        if (family == AddressFamily.InterNetworkV6 && nic.IsVirtual)
            return;
        _receiver.OnTrouble(new(
            $"mDNS cannot {action} over {(family == AddressFamily.InterNetwork ? "IPv4" : "IPv6")} on '{nic.Name}': {fault.Message}",
            "allow this program to use multicast (in the firewall, and under Local Network on macOS), or name other interfaces in lan.interfaces"));
    }

    private sealed record Link(LanInterface Interface, int? Index, ImmutableArray<MdnsSocket> Sockets)
    {
        public bool IsSame(Link other) => Index == other.Index && Sockets.Length == other.Sockets.Length && Interface.IsSame(other.Interface);
    }
}
