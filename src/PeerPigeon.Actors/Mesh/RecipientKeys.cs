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
    private Dictionary<PeerIdentity, string> _young = [];
    private Dictionary<PeerIdentity, string> _old = [];
    private Dictionary<PeerIdentity, string> _used = [];
    private Dictionary<PeerIdentity, string> _usedBefore = [];

    public string? Find(PeerIdentity peer)
    {
        lock (_gate)
            return FindAny(peer);
    }

    /// <summary>The key for a message of ours to the peer.</summary>
    public string? Use(PeerIdentity peer)
    {
        lock (_gate)
        {
            if (FindAny(peer) is not { } key)
                return null;
            Add(ref _used, ref _usedBefore, peer, key);
            return key;
        }
    }

    /// <summary>The peer announced a key, and signed that.</summary>
    public void Learn(PeerIdentity peer, string key)
    {
        lock (_gate)
        {
            Add(ref _young, ref _old, peer, key);
            if (_used.ContainsKey(peer) || _usedBefore.ContainsKey(peer))
                Add(ref _used, ref _usedBefore, peer, key);
        }
    }

    private string? FindAny(PeerIdentity peer) =>
        _used.GetValueOrDefault(peer) ?? _young.GetValueOrDefault(peer) ?? _usedBefore.GetValueOrDefault(peer) ?? _old.GetValueOrDefault(peer);

    private static void Add(ref Dictionary<PeerIdentity, string> young, ref Dictionary<PeerIdentity, string> old, PeerIdentity peer, string key)
    {
        if (young.Count >= Generation && !young.ContainsKey(peer))
            (old, young) = (young, []);
        young[peer] = key;
    }
}
