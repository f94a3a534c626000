using System.Collections.Immutable;
using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Resolves the <c>.local</c> names of remote candidates in the background, and posts the results to the endpoint's thread. If a name does not
/// resolve, the remote peer's connectivity checks still reveal its address.
/// </summary>
/// <param name="resolver">Null if names are not to be resolved.</param>
/// <param name="inbox">The work queue of the endpoint's thread.</param>
/// <param name="counters">Counts unresolved names.</param>
internal sealed class MdnsCandidateResolver(IMdnsResolver? resolver, Inbox inbox, RtcCounters counters) : IDisposable
{
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Starts resolving the pending names of a connection's ICE agent.</summary>
    public void ResolvePending(ConnectionDriver connection, IceAgent ice)
    {
        while (ice.TryTakeName(out string name))
        {
            if (resolver is not null)
                _ = ResolveAsync(resolver, connection, name);
        }
    }

    /// <summary>Cancels all lookups.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        resolver?.Dispose();
    }

    private async Task ResolveAsync(IMdnsResolver mdns, ConnectionDriver connection, string name)
    {
        ImmutableArray<IPAddress> found;
        try
        {
            // Opening sockets and listing interfaces is too slow for the endpoint's thread.
            found = await Task.Run(() => mdns.ResolveAsync(name, _stop.Token), _stop.Token);
        }
        catch (OperationCanceledException)
        {
            return;
        }

        inbox.Post(_ =>
        {
            if (found.IsEmpty)
                counters.UnresolvedNames++;
            foreach (IPAddress address in found)
                connection.OnNameResolved(name, address);
        });
    }
}
