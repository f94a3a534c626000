using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Creates and caches a <see cref="NetworkCipher"/> for each private network of one key. Thread-safe.</summary>
/// <param name="key">The shared network key.</param>
/// <param name="newRandom">Creates cryptographically secure random sources.</param>
/// <param name="time">The clock that selects the current message key.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NetworkCiphers(NetworkKey key, Func<Random> newRandom, TimeProvider time) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NetworkName, NetworkCipher> _ciphers = [];
    private readonly Dictionary<NetworkName, NetworkCipher> _handshakes = [];

    /// <summary>The meeting secret, which survives the rotation of message keys.</summary>
    internal byte[] Meeting => key.Meeting;

    /// <inheritdoc cref="NetworkCipher.Ring" />
    internal IMessageKeys? Ring { private get; init; }

    /// <summary>Maps a user-chosen name to the private network's name.</summary>
    public NetworkName NameOf(NetworkName chosen) => key.NameOf(chosen);

    /// <summary>Returns the cipher of a network; null if the network is not private.</summary>
    /// <param name="network">From <see cref="NameOf"/>.</param>
    public NetworkCipher? Find(NetworkName network)
    {
        if (!network.IsPrivate)
            return null;
        lock (_gate)
        {
            if (!_ciphers.TryGetValue(network, out NetworkCipher? cipher))
                _ciphers[network] = cipher = new(key, network, newRandom(), time) { Ring = Ring };
            return cipher;
        }
    }

    /// <summary>
    /// Like <see cref="Find"/>, but encrypts with the oldest message key, so that members without the latest key file can still complete link
    /// handshakes. Also null if there is only one message key.
    /// </summary>
    public NetworkCipher? FindForHandshakes(NetworkName network)
    {
        if (!network.IsPrivate || (key.MessageKeyCount == 1 && Ring is null))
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
