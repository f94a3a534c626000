using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>
/// Takes the <c>access_token</c> out of a hub's URL where the URL enters a mesh, and puts it back for each request. No status, event or log line
/// in between can then show it. Thread-safe.
/// </summary>
internal sealed class HubUrlTokens
{
    private const int MaxHubs = 256;

    private readonly OrderedDictionary<Uri, Uri> _complete = [];
    private readonly Lock _gate = new();

    /// <summary>The URL without its token, which is kept in place of an earlier one for the same hub.</summary>
    public Uri Remove(Uri hub)
    {
        Uri bare = HubAddress.WithoutToken(hub);
        if (ReferenceEquals(bare, hub))
            return hub;
        lock (_gate)
        {
            _complete[bare] = hub;
            if (_complete.Count > MaxHubs)
                _complete.RemoveAt(0);
        }

        return bare;
    }

    /// <summary>The URL as it was given.</summary>
    public Uri Restore(Uri hub)
    {
        lock (_gate)
            return _complete.GetValueOrDefault(hub, hub);
    }

    /// <summary>A connector that takes the URLs of <see cref="Remove"/>.</summary>
    public ISignalingConnector RestoreIn(ISignalingConnector connector) => new Connector(connector, this);

    private sealed class Connector(ISignalingConnector inner, HubUrlTokens tokens) : ISignalingConnector, IRelayConnector
    {
        public Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop) =>
            inner.ConnectAsync(tokens.Restore(hub), self, stop);

        public Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop) =>
            inner.ListNetworksAsync(tokens.Restore(hub), stop);

        public Task<SocketChannel> ConnectToRelayAsync(Uri hub, PeerId self, CancellationToken stop) =>
            ((IRelayConnector)inner).ConnectToRelayAsync(tokens.Restore(hub), self, stop);
    }
}
