namespace PeerPigeon.Transport;

/// <summary>Why a direct handshake was refused.</summary>
internal enum DirectRefusal
{
    /// <summary>The request was not a WebSocket upgrade.</summary>
    NotWebSocket,

    /// <summary>The URL names no handshake that is waiting: never made, or expired.</summary>
    UnknownHandshake,

    /// <summary>Too many inbound connections had not sent a hello yet.</summary>
    TooManyHalfOpen,

    /// <summary>No hello in time.</summary>
    HelloTimeout,

    /// <summary>The caller hung up before its hello was read.</summary>
    HungUp,

    /// <summary>The first frame was binary.</summary>
    BinaryHello,

    /// <summary>The first frame exceeded the largest hello.</summary>
    HelloTooLarge,

    /// <summary>The first frame was not a hello.</summary>
    MalformedHello,

    /// <summary>The token is not this handshake's.</summary>
    WrongToken,

    /// <summary>The token was already used.</summary>
    UsedToken,

    /// <summary>The ids are not this handshake's.</summary>
    WrongPeer,

    /// <summary>The network is not this handshake's.</summary>
    WrongNetwork,

    /// <summary>The signature is invalid, or its key does not match the id.</summary>
    WrongProof,

    /// <summary>A proof was required and none was given.</summary>
    MissingProof,

    /// <summary>The network is private, and the other side does not prove that it has its key.</summary>
    NoMember,
}
