using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>A message to the <see cref="IdRegistryActor"/> that is responsible for a peer id.</summary>
internal interface IIdRegistryMessage : IClusterMessage
{
    PeerId Peer { get; }
}

/// <summary>
/// The messages with which a hub's processes agree on the owner of a peer id. <c>Number</c> identifies the session at the claiming process, which
/// distinguishes two sessions with the same id.
/// </summary>
internal static class IdMessages
{
    /// <summary>To the registry: the sender claims the id.</summary>
    /// <param name="Number">The claiming session.</param>
    /// <param name="IsSettled">Whether the claim is final, so that the current holder must give up the id.</param>
    /// <param name="SentAt">When it was sent, in milliseconds on the sender's clock. A message can be delayed for long while a registry is
    /// unreachable.</param>
    /// <param name="IsRepeated">Whether this answers <see cref="Repeat"/>.</param>
    public sealed record Claim(PeerId Peer, long Number, bool IsSettled, long SentAt, bool IsRepeated) : IIdRegistryMessage;

    /// <summary>From the registry: another process holds the id. The claimant must repeat its final claim if that is still current.</summary>
    public sealed record Repeat(PeerId Peer, long Number, long SentAt) : IClusterMessage;

    /// <summary>To the registry: no session at the sender holds the id any more.</summary>
    public sealed record Release(PeerId Peer) : IIdRegistryMessage;

    /// <summary>From the registry: the receiver owns the id.</summary>
    public sealed record Granted(PeerId Peer, long Number) : IClusterMessage;

    /// <summary>From the registry: another process has taken over the id.</summary>
    public sealed record Lost(PeerId Peer) : IClusterMessage;

    /// <summary>A session at the sender claims an id that the receiver holds.</summary>
    /// <param name="Number">The claiming session.</param>
    /// <param name="IsAsked">Whether all processes are being asked because the registry did not reply. Those that do not hold the id then reply
    /// too.</param>
    public sealed record Contend(PeerId Peer, long Number, bool IsAsked) : IClusterMessage;

    /// <summary>To a claimant that asked all processes: the id is not in use at the sender.</summary>
    public sealed record Unknown(PeerId Peer, long Number) : IClusterMessage;

    /// <summary>To the claimant: its session has won the id.</summary>
    public sealed record Yielded(PeerId Peer, long Number) : IClusterMessage;

    /// <summary>To the claimant: the id is in use, and its session may prove the id's key.</summary>
    public sealed record Challenge(PeerId Peer, long Number, string Nonce) : IClusterMessage;

    /// <summary>To the claimant: its session does not get the id.</summary>
    public sealed record Refused(PeerId Peer, long Number) : IClusterMessage;

    /// <summary>From the claimant: its session has proved the key.</summary>
    public sealed record Proved(PeerId Peer, long Number) : IClusterMessage;

    /// <summary>From the claimant: its session has ended.</summary>
    public sealed record Withdrawn(PeerId Peer, long Number) : IClusterMessage;
}
