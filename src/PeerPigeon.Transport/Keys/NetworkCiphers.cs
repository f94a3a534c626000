using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Creates and caches a <see cref="NetworkCipher"/> for each private network of one key. Thread-safe.</summary>
/// <param name="key">The shared network key.</param>
/// <param name="newRandom">Creates cryptographically secure random sources.</param>
/// <param name="time">The clock that selects the current message key.</param>
internal sealed class NetworkCiphers(NetworkKey key, Func<Random> newRandom, TimeProvider time) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NetworkName, NetworkCipher> _ciphers = [];
    private readonly Dictionary<NetworkName, NetworkCipher> _handshakes = [];
    private volatile NetworkKey _key = key;

    /// <summary>Raised after <see cref="Rekey"/>, with whether a message key has been dropped.</summary>
    internal event Action<bool>? Rekeyed;

    /// <summary>The meeting secret, which survives the rotation of message keys.</summary>
    internal byte[] Meeting => _key.Meeting;

    /// <inheritdoc cref="NetworkCipher.Ring" />
    internal IMessageKeys? Ring { private get; init; }

    /// <summary>Maps a user-chosen name to the private network's name.</summary>
    public NetworkName NameOf(NetworkName chosen) => _key.NameOf(chosen);

    /// <summary>Returns the cipher of a network; null if the network is not private.</summary>
    /// <param name="network">From <see cref="NameOf"/>.</param>
    public NetworkCipher? Find(NetworkName network)
    {
        if (!network.IsPrivate)
            return null;
        lock (_gate)
        {
            if (!_ciphers.TryGetValue(network, out NetworkCipher? cipher))
                _ciphers[network] = cipher = new(_key, network, newRandom(), time) { Ring = Ring };
            return cipher;
        }
    }

    /// <summary>
    /// Like <see cref="Find"/>, but encrypts with the oldest message key, so that members without the latest key file can still complete link
    /// handshakes. Also null if there is only one message key.
    /// </summary>
    public NetworkCipher? FindForHandshakes(NetworkName network)
    {
        if (!network.IsPrivate || (_key.MessageKeyCount == 1 && Ring is null))
            return null;
        lock (_gate)
        {
            if (!_handshakes.TryGetValue(network, out NetworkCipher? cipher))
                _handshakes[network] = cipher = new(_key.ForHandshakes(), network, newRandom(), time);
            return cipher;
        }
    }

    /// <summary>Replaces the message keys of all ciphers, including those that are in use. The same key changes nothing.</summary>
    /// <returns>False, without a change, if the key belongs to another network.</returns>
    internal bool Rekey(NetworkKey rotated)
    {
        bool hasDropped;
        lock (_gate)
        {
            if (!rotated.HasSameNetworks(_key))
                return false;
            if (rotated.ToText() == _key.ToText())
                return true;

            hasDropped = !_key.Messages.All(rotated.Has);
            _key = rotated;
            foreach (NetworkCipher cipher in _ciphers.Values)
                cipher.Rekey(rotated);
            foreach (NetworkCipher cipher in _handshakes.Values)
                cipher.Rekey(rotated.ForHandshakes());
        }

        Rekeyed?.Invoke(hasDropped);
        return true;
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
