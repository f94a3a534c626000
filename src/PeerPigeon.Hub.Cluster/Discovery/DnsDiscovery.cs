using System.Net;
using System.Net.Sockets;
using Akka.Discovery;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Discovers the processes of a hub through DNS. Each address that the name resolves to is one process.</summary>
public sealed class DnsDiscovery : ServiceDiscovery
{
    private readonly IDnsResolver _dns;

    /// <summary>Creates a discovery that uses the system's DNS resolver.</summary>
    public DnsDiscovery()
        : this(new SystemDns())
    {
    }

    internal DnsDiscovery(IDnsResolver dns) => _dns = dns;

    /// <inheritdoc />
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        ArgumentNullException.ThrowIfNull(lookup);
        using CancellationTokenSource timeout = new(resolveTimeout);
        try
        {
            IPAddress[] addresses = await _dns.ResolveAsync(lookup.ServiceName, timeout.Token);
            return new(lookup.ServiceName, addresses.Select(static address => new ResolvedTarget(address.ToString(), port: null, address)));
        }
        catch (OperationCanceledException late) when (timeout.IsCancellationRequested)
        {
            throw new TimeoutException($"no name server has answered within {resolveTimeout.TotalSeconds:0} s", late);
        }
        catch (SocketException fault) when (fault.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData)
        {
            return new(lookup.ServiceName);      // in Kubernetes the name does not exist until the first pod does
        }
    }
}
