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
    private Dictionary<PeerIdentity, Announced> _young = [];
    private Dictionary<PeerIdentity, Announced> _old = [];
    private Dictionary<PeerIdentity, Announced> _used = [];
    private Dictionary<PeerIdentity, Announced> _usedBefore = [];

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
            Add(ref _used, ref _usedBefore, peer, key);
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
            Add(ref _young, ref _old, peer, key);
            if (_used.ContainsKey(peer) || _usedBefore.ContainsKey(peer))
                Add(ref _used, ref _usedBefore, peer, key);
        }
    }

    private Announced? FindAny(PeerIdentity peer) =>
        _used.GetValueOrDefault(peer) ?? _young.GetValueOrDefault(peer) ?? _usedBefore.GetValueOrDefault(peer) ?? _old.GetValueOrDefault(peer);

    private static void Add(
        ref Dictionary<PeerIdentity, Announced> young, ref Dictionary<PeerIdentity, Announced> old, PeerIdentity peer, Announced key)
    {
        if (young.Count >= Generation && !young.ContainsKey(peer))
            (old, young) = (young, []);
        young[peer] = key;
    }

    private sealed record Announced(string Key, long At);
}
