using System.Collections.Immutable;
using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>Resolves the <c>.local</c> names with which browsers hide their addresses, using multicast DNS.</summary>
internal interface IMdnsResolver : IDisposable
{
    /// <summary>Queries the local network for a name.</summary>
    /// <param name="name">Ends with <c>.local</c>; case does not matter.</param>
    /// <returns>At most one address of each family; empty on a timeout, or if too many queries are pending.</returns>
    Task<ImmutableArray<IPAddress>> ResolveAsync(string name, CancellationToken cancel);
}
