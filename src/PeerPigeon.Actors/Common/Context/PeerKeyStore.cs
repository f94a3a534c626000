using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The keys that other peers have presented, in any network of the mesh. Thread-safe.</summary>
/// <remarks>
/// Actors read this store directly instead of receiving copies: once one actor has seen a key, no other may accept an unsigned frame from
/// that peer or send it clear text (docs/internals/decisions/0019-what-actors-share.md).
/// </remarks>
internal sealed class PeerKeyStore
{
    // A proof never expires, so the cache rotates only by size.
    private readonly RecentPeers _provenOnLink = new(16_384, TimeSpan.MaxValue, now: default);
    private readonly Lock _gate = new();

    /// <summary>The keys with which direct messages and records are encrypted for each peer.</summary>
    public RecipientKeys Encryption { get; } = new();

    /// <summary>The public keys from which the peers' ids are derived.</summary>
    public RecipientKeys Identity { get; } = new();

    /// <summary>Records that the peer proved its id in a link handshake.</summary>
    public void AddProvenOnLink(PeerIdentity peer)
    {
        lock (_gate)
            _provenOnLink.Add(peer.Id, now: default);
    }

    /// <summary>Whether the peer has proved its id. From then on, nothing is accepted in its name without its signature.</summary>
    public bool IsProven(PeerIdentity peer)
    {
        lock (_gate)
            return _provenOnLink.Contains(peer.Id, now: default) || Identity.Find(peer) is not null;
    }
}
