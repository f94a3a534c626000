using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Everything outside the actors that one mesh touches. In production sockets and a CSPRNG; in simulation all from one seed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MeshPorts
{
    /// <summary>The way to a hub.</summary>
    public required ISignalingConnector Signaling { get; init; }

    /// <summary>The kinds of links, the preferred one first.</summary>
    public required ImmutableArray<ILinkTransport> Links { get; init; }

    /// <summary>The key behind the peer's id; null when the id was given and proves nothing.</summary>
    public IPeerKey? Key { get; init; }

    /// <summary>Encrypts direct messages, and opens those for this peer; null: they are sent and read in clear.</summary>
    public MessageCipher? Cipher { get; init; }

    /// <summary>The networks of the mesh's key; null: it has none, and its networks are open to everybody who knows their names.</summary>
    public NetworkCiphers? Networks { get; init; }

    /// <summary>Checks the signatures of others.</summary>
    public required ISignatureVerifier Verifier { get; init; }

    /// <summary>The peer's own clock: stamped on what it says, deciding nothing. Null: the clock of the actor system.</summary>
    public Func<DateTimeOffset>? WallClock { get; init; }

    /// <summary>Where the records of the DHT are kept; in memory unless the mesh has a state directory.</summary>
    public IRecordStorage Records { get; init; } = new MemoryRecordStorage();

    /// <summary>Where documents are kept; in memory unless the mesh has a state directory.</summary>
    public IDocumentStorage Documents { get; init; } = new MemoryDocumentStorage();

    /// <summary>Where the keys of other peers are kept.</summary>
    internal PeerKeyStore PeerKeys { get; } = new();

    /// <summary>Applies the STUN servers and the relay of the hub to WebRTC links; null in simulations.</summary>
    internal NatTraversal? Traversal { get; init; }

    /// <summary>Chance for one mesh; each of its actors gets a source of its own from it.</summary>
    public required Func<Random> NewRandom { get; init; }
}
