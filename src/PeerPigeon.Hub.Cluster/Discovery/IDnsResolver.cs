using System.Net;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Resolves DNS names. Replaced in tests.</summary>
internal interface IDnsResolver
{
    /// <summary>All addresses of a name.</summary>
    Task<IPAddress[]> ResolveAsync(string name, CancellationToken stop);
}

/// <summary>Resolves names with the system's DNS resolver.</summary>
internal sealed class SystemDns : IDnsResolver
{
    public Task<IPAddress[]> ResolveAsync(string name, CancellationToken stop) => Dns.GetHostAddressesAsync(name, stop);
}
