using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>A bounded cache of the public keys that other peers have announced. Thread-safe.</summary>
/// <remarks>
/// A peer whose encryption key is known never gets clear text. Keys that this peer has used are cached separately, so that a flood of announcements
/// cannot evict them. Each cache has two generations.
/// </remarks>
internal sealed class RecipientKeys
{
    private const int Generation = 16_384;

    private readonly Lock _gate = new();
    private readonly TwoGenerationDictionary<PeerIdentity, Announced> _announced = new(Generation);
    private readonly TwoGenerationDictionary<PeerIdentity, Announced> _used = new(Generation);

    public string? Find(PeerIdentity peer)
    {
        lock (_gate)
            return FindAny(peer)?.Key;
    }

    /// <summary>Returns the peer's key for an outgoing message, and marks it as used.</summary>
    public string? Use(PeerIdentity peer)
    {
        lock (_gate)
        {
            if (FindAny(peer) is not { } key)
                return null;
            _used.Set(peer, key);
            return key.Key;
        }
    }

    /// <summary>Whether this is another key than the known one and was announced later.</summary>
    /// <remarks>The incarnation counts first, because it also grows when the peer restarts with its clock set back.</remarks>
    public bool IsNewer(PeerIdentity peer, string key, (long Incarnation, long Timestamp) announcedAt)
    {
        lock (_gate)
            return FindAny(peer) is not { } known || (known.Key != key && announcedAt.CompareTo(known.At) > 0);
    }

    /// <summary>Stores a key that the peer announced.</summary>
    public void Learn(PeerIdentity peer, string publicKey, (long Incarnation, long Timestamp) announcedAt = default)
    {
        Announced key = new(publicKey, announcedAt);
        lock (_gate)
        {
            _announced.Set(peer, key);
            if (_used.TryGetValue(peer, out _))
                _used.Set(peer, key);
        }
    }

    private Announced? FindAny(PeerIdentity peer) =>
        _used.Young.GetValueOrDefault(peer) ?? _announced.Young.GetValueOrDefault(peer)
        ?? _used.Old.GetValueOrDefault(peer) ?? _announced.Old.GetValueOrDefault(peer);

    private sealed record Announced(string Key, (long Incarnation, long Timestamp) At);
}
