using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Discovery;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Finds processes with Akka.Discovery. A result without a port gets the port of this process.</summary>
/// <param name="discovery">The discovery method.</param>
/// <param name="service">The service name to look up.</param>
internal sealed class ProcessFinder(ServiceDiscovery discovery, string service, Address self) : IProcessFinder
{
    private const int MaxProcesses = 1_000;
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    private readonly IPAddress _own = IPAddress.Parse(self.Host);

    public string Name => $"{discovery.GetType().Name} of '{service}'";

    public async Task<ImmutableArray<Address>> FindAsync()
    {
        ServiceDiscovery.Resolved found = await discovery.Lookup(new Lookup(service), LookupTimeout).WaitAsync(LookupTimeout * 2);
        return [.. found.Addresses.Select(AddressOf).OfType<Address>().Distinct().Take(MaxProcesses)];
    }

    // A machine may have an address of the other family too, at which the process does not listen.
    private Address? AddressOf(ServiceDiscovery.ResolvedTarget target)
    {
        IPAddress? address = target.Address ?? (IPAddress.TryParse(target.Host, out IPAddress? host) ? host : null);
        if (address?.AddressFamily != _own.AddressFamily)
            return null;
        string shown = address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]" : $"{address}";      // the form that Akka.Remote uses
        return self.WithHost(shown).WithPort(target.Port ?? self.Port);
    }
}
