using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The private networks of one key: a cipher for each name. Safe for use from any thread.</summary>
/// <param name="key">What their members share.</param>
/// <param name="newRandom">Makes sources that nobody can guess.</param>
/// <param name="time">Says which message key is used.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NetworkCiphers(NetworkKey key, Func<Random> newRandom, TimeProvider time) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NetworkName, NetworkCipher> _ciphers = [];
    private readonly Dictionary<NetworkName, NetworkCipher> _handshakes = [];

    /// <summary>The network that people call by this name.</summary>
    public NetworkName NameOf(NetworkName chosen) => key.NameOf(chosen);

    /// <summary>Encrypts for the members of a network; null: it is not private.</summary>
    /// <param name="network">From <see cref="NameOf"/>.</param>
    public NetworkCipher? Find(NetworkName network)
    {
        if (!network.IsPrivate)
            return null;
        lock (_gate)
        {
            if (!_ciphers.TryGetValue(network, out NetworkCipher? cipher))
                _ciphers[network] = cipher = new(key, network, newRandom(), time);
            return cipher;
        }
    }

    /// <summary>
    /// The same with the oldest message key, for what is said to make a link: members who do not have the latest file yet understand that. Null also
    /// where there is one message key alone.
    /// </summary>
    public NetworkCipher? FindForHandshakes(NetworkName network)
    {
        if (!network.IsPrivate || key.MessageKeyCount == 1)
            return null;
        lock (_gate)
        {
            if (!_handshakes.TryGetValue(network, out NetworkCipher? cipher))
                _handshakes[network] = cipher = new(key.ForHandshakes(), network, newRandom(), time);
            return cipher;
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (NetworkCipher cipher in _ciphers.Values.Concat(_handshakes.Values))
                cipher.Dispose();
        }
    }
}
