using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using PeerPigeon.Cli.Output;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Checks that mDNS works, and that the listeners which peers of any network advertise in the LAN can be reached.</summary>
internal sealed class LanCheck : ILanReceiver
{
    private const string Name = "lan";
    private const string FirewallRemedy =
        "allow that port in the machine's firewall (--lan-port makes it fixed), and turn off client isolation in the access point";

    private const int Queries = 2, MaxListeners = 64;

    private static readonly TimeSpan QueryInterval = TimeSpan.FromSeconds(1.25), ConnectTimeout = TimeSpan.FromSeconds(3);

    private readonly TaskCompletionSource<ImmutableArray<LanInterface>> _interfaces = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, ImmutableArray<IPEndPoint>> _listeners = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentQueue<Diagnosis> _troubles = [];

    public static async Task<IReadOnlyList<Finding>> RunAsync(TimeProvider time, CancellationToken stop)
    {
        using NetworkMonitor monitor = new(time);
        LanCheck check = new();
        using ILanEndpoint sockets = new SocketLan(port: 0, interfaceNames: [], monitor, time) { FailedSendsUntilWarning = Queries }
            .Open(lastPort: 0, check);
        ImmutableArray<LanInterface> interfaces = await check._interfaces.Task.WaitAsync(stop);
        for (var i = 0; i < Queries; i++)
        {
            foreach (LanInterface nic in interfaces)
                sockets.Send(nic, LanService.Query(known: [])[0]);
            await Task.Delay(QueryInterval, time, stop);
        }

        ImmutableArray<IPEndPoint>[] listeners = [.. check._listeners.Values];
        bool[] answers = await Task.WhenAll(listeners.Select(addresses => AnswersAsync(sockets, addresses, time, stop)));
        return
        [
            .. check._troubles.Distinct().Select(trouble => Finding.Warning(Name, trouble.Detail, trouble.Remedy!)),
            .. Describe(interfaces, listeners.Length, [.. listeners.Where((_, i) => !answers[i])]),
        ];
    }

    internal static IEnumerable<Finding> Describe(ImmutableArray<LanInterface> interfaces, int found, ImmutableArray<IPEndPoint>[] silent)
    {
        string names = interfaces.IsEmpty ? "any interface" : string.Join(", ", interfaces.Select(nic => nic.Name));
        if (found == 0)
        {
            string remedy = interfaces is [{ IsLinkLocalOnly: true } best, ..]
                ? $"check DHCP, because {best.Name} has only link-local addresses, and then that the LAN passes multicast to UDP port 5353"
                : "allow UDP port 5353 in both firewalls, and multicast in the access point";
            return [Finding.Warning(Name, $"no peer answers mDNS on {names}", $"start another peer with --lan; if one runs, {remedy}")];
        }

        return silent
            .GroupBy(addresses => LanInterface.RemedyFor(addresses.Select(one => one.Address), interfaces), StringComparer.Ordinal)
            .Select(group => Finding.Warning(
                Name, $"of {Counted.Of(found, "peer")} in the LAN, no TCP connection opens to {string.Join(", ", group.Select(one => one[0]))}",
                group.Key ?? FirewallRemedy))
            .DefaultIfEmpty(Finding.Ok(Name, $"{Counted.Of(found, "peer")} of any network found and reached on {names}"));
    }

    void ILanReceiver.OnInterfaces(ImmutableArray<LanInterface> interfaces) => _interfaces.TrySetResult(interfaces);

    void ILanReceiver.OnDatagram(LanInterface nic, IPEndPoint from, ReadOnlyMemory<byte> datagram)
    {
        foreach ((string name, ImmutableArray<IPEndPoint> addresses) in LanService.AllListeners(nic, datagram.Span))
        {
            if (_listeners.Count < MaxListeners)
                _listeners.TryAdd(name, addresses);
        }
    }

    void ILanReceiver.OnAccepted(LanConnection connection) => connection.Messages.Close("");

    void ILanReceiver.OnTrouble(Diagnosis trouble) => _troubles.Enqueue(trouble);

    private static async Task<bool> AnswersAsync(
        ILanEndpoint sockets, ImmutableArray<IPEndPoint> addresses, TimeProvider time, CancellationToken stop)
    {
        using CancellationTokenSource timeout = new(ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            (await sockets.ConnectAsync(addresses, either.Token)).Messages.Close("");
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            return false;
        }
    }
}
