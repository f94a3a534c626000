using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>With which key messages to each peer are encrypted, in whatever network the peer announced it. Safe for use from any thread.</summary>
/// <remarks>
/// Whoever has shown a key once gets no clear text again. The last 16,384 peers are remembered, and as many before them; those that we write to
/// apart from the others, so that a flood of strangers does not push them out.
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

    /// <summary>The key for a message of ours to the peer.</summary>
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

    /// <summary>Whether this is another key than the known one and was announced later, by the peer's own clock.</summary>
    public bool IsNewer(PeerIdentity peer, string key, long announcedAt)
    {
        lock (_gate)
            return FindAny(peer) is not { } known || (known.Key != key && announcedAt > known.At);
    }

    /// <summary>The peer announced a key, and signed that.</summary>
    public void Learn(PeerIdentity peer, string publicKey, long announcedAt = 0)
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

    private sealed record Announced(string Key, long At);
}
