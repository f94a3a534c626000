using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The external dependencies of a mesh: sockets and a CSPRNG in production, and fakes derived from one seed in a simulation.</summary>
internal sealed record MeshPorts
{
    /// <summary>Opens hub connections.</summary>
    public required ISignalingConnector Signaling { get; init; }

    /// <summary>The kinds of links, the preferred one first.</summary>
    public required ImmutableArray<ILinkTransport> Links { get; init; }

    /// <summary>The key from which the peer's id is derived; null if the id was configured and cannot be proved.</summary>
    public IPeerKey? Key { get; init; }

    /// <summary>Encrypts direct messages, and opens those for this peer; null: they are sent and read in clear.</summary>
    public MessageCipher? Cipher { get; init; }

    /// <summary>The ciphers derived from the network key; null if there is no key, and any peer that knows a network's name can join it.</summary>
    public NetworkCiphers? Networks { get; init; }

    /// <summary>The roster and keys of the home network; null unless that is managed.</summary>
    internal ManagedNetwork? Managed { get; init; }

    /// <summary>Checks the signatures of others.</summary>
    public required ISignatureVerifier Verifier { get; init; }

    /// <summary>The date, for timestamps and expiry but not for timeouts. If null, the actor system's clock is used.</summary>
    public Func<DateTimeOffset>? WallClock { get; init; }

    /// <summary>Where the records of the DHT are kept; in memory unless the mesh has a state directory.</summary>
    public IRecordStorage Records { get; init; } = new MemoryRecordStorage();

    /// <summary>Where documents are kept; in memory unless the mesh has a state directory.</summary>
    public IDocumentStorage Documents { get; init; } = new MemoryDocumentStorage();

    /// <summary>Cancelled before the host closes <see cref="Documents"/>, which happens while the mesh's actors still run.</summary>
    internal CancellationToken DocumentsClosing { get; init; }

    /// <summary>Where the keys of other peers are kept.</summary>
    internal PeerKeyStore PeerKeys { get; } = new();

    /// <summary>Applies the STUN servers and the relay of the hub to WebRTC links; null in simulations.</summary>
    internal NatTraversal? Traversal { get; init; }

    /// <summary>The sockets of LAN discovery; null if that is off.</summary>
    internal ILanPort? Lan { get; init; }

    /// <summary>The addresses that LAN discovery learned in earlier runs.</summary>
    internal LanMemory LanMemory { get; init; } = new();

    /// <summary>The members that this peer has seen, also in earlier runs.</summary>
    internal MemberTable Members { get; init; } = new();

    /// <summary>Null in simulations, and in a process with ample memory.</summary>
    internal HeapGuard? Heap { get; init; }

    /// <summary>What a room draws from the budget of its process. Null for a declared mesh, and in simulations.</summary>
    internal RoomMemory? Memory { get; init; }

    /// <summary>Null except in a simulation.</summary>
    internal IMessageTap? Tap { get; init; }

    /// <summary>Creates a random number generator. Each actor of the mesh gets its own.</summary>
    public required Func<Random> NewRandom { get; init; }
}
