using System.Net;
using System.Net.Sockets;
using PeerPigeon.Transport;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Finds dead addresses of a name whose other addresses work. Peers connect anyway, so nothing else reports them.</summary>
internal static class AddressCheck
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Checks the host that a connection to <paramref name="hub"/> goes to: the hub, or the proxy.</summary>
    public static async Task<IReadOnlyList<Finding>> RunAsync(Uri hub, TimeProvider time, CancellationToken stop)
    {
        Uri target = new OutboundProxy().GetProxy(hub) ?? hub;
        try
        {
            // Most local servers listen on only one of the addresses of localhost.
            return OutboundProxy.IsThisMachine(target) || target.Port < 0
                ? []
                : await RunAsync(target.IdnHost, await TcpDialer.ResolveAsync(target.IdnHost, target.Port, stop), time, stop);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];      // the other checks report a name that does not resolve
        }
    }

    internal static async Task<IReadOnlyList<Finding>> RunAsync(string host, IPEndPoint[] addresses, TimeProvider time, CancellationToken stop)
    {
        if (addresses.Length < 2)
            return [];
        (IPEndPoint Address, SocketException? Fault)[] results =
            await Task.WhenAll(TcpDialer.Interleave(addresses).Select(async address => (address, await TryAsync(address, time, stop))));
        string[] dead =
        [
            .. results.Where(result => result.Fault is { } fault && !TcpDialer.IsUnroutable(fault))
                .Select(result => $"{result.Address} ({result.Fault!.Message})"),
        ];
        return dead.Length > 0 && results.FirstOrDefault(result => result.Fault is null).Address is { } working
            ? [Finding.Warning(
                "hub", $"{host} answers at {working}, but not at {string.Join(", ", dead)}; connecting can take longer, and older peers may fail",
                "check the route and firewalls for that address, and that the server listens on it; otherwise remove it from DNS")]
            : [];
    }

    private static async Task<SocketException?> TryAsync(IPEndPoint address, TimeProvider time, CancellationToken stop)
    {
        using CancellationTokenSource timeout = new(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            using Socket socket = await TcpDialer.ConnectAsync([address], either.Token);
            return null;
        }
        catch (SocketException fault)
        {
            return fault;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return new((int)SocketError.TimedOut, $"no answer within {Timeout.TotalSeconds:0} s");
        }
    }
}
