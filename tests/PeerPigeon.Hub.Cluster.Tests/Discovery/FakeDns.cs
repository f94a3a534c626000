using System.Collections.Concurrent;
using System.Net;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>A DNS resolver that resolves one name.</summary>
internal sealed class FakeDns(params IPAddress[] addresses) : IDnsResolver
{
    public ConcurrentQueue<string> Asked { get; } = [];

    public Task<IPAddress[]> ResolveAsync(string name, CancellationToken stop)
    {
        Asked.Enqueue(name);
        return Task.FromResult(addresses);
    }
}
