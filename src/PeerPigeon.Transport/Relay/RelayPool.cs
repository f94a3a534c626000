using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>
/// A peer's relay connections for one network: one for each <see cref="RelayFrame.MaxChannels"/> links, which works with every version of the hub.
/// The limit on links bounds their number. Thread-safe.
/// </summary>
/// <param name="newClient">Creates a client that has no hub yet.</param>
internal sealed class RelayPool(Func<RelayClient> newClient) : IPacketRelay, IDisposable
{
    private readonly List<RelayClient> _clients = [];
    private readonly Lock _gate = new();
    private Uri? _hub;
    private bool _isDisposed;

    /// <summary>Why the first connection, or another one with channels, cannot be used; null if none has failed.</summary>
    public RelayFault? Fault => Clients.Where((client, index) => index == 0 || client.ChannelCount > 0)
        .Select(client => client.Fault).FirstOrDefault(fault => fault is not null);

    /// <summary>Whether the hub has accepted a connection, and refused none.</summary>
    public bool IsConnected => Fault is null && Clients.Any(client => client.IsConnected);

    private RelayClient[] Clients
    {
        get
        {
            lock (_gate)
                return [.. _clients];
        }
    }

    /// <inheritdoc cref="RelayClient.UseHub" />
    public void UseHub(Uri? hub)
    {
        lock (_gate)
        {
            _hub = hub;
            _clients.ForEach(client => client.UseHub(hub));
        }
    }

    /// <inheritdoc cref="RelayClient.Verify" />
    public void Verify(bool hasNetworkChanged) => Array.ForEach(Clients, client => client.Verify(hasNetworkChanged));

    public IRelayChannel Open(UInt128 key, IRelayReceiver receiver)
    {
        lock (_gate)
        {
            RelayClient? client = _clients.Find(one => one.ChannelCount < RelayFrame.MaxChannels);
            if (client is null)
            {
                _clients.Add(client = newClient());
                client.UseHub(_isDisposed ? null : _hub);
            }

            return client.Open(key, receiver);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _clients.ForEach(client => client.Dispose());
        }
    }
}
