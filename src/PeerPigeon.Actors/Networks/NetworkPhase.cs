namespace PeerPigeon.Actors.Networks;

/// <summary>The phases of a <see cref="NetworkActor"/>. It makes offers only while joined, but answers them in every phase.</summary>
/// <remarks>
/// <code>
/// Joined ──RestNetwork──▶ Suspended ──JoinNetwork──▶ Joined
/// Joined or Suspended ──LeaveNetwork──▶ Leaving ──no link is left, or link.leave-timeout──▶ stopped
/// </code>
/// </remarks>
internal enum NetworkPhase
{
    Joined,

    /// <summary>The home network during a fallback. Its links have closed or are closing, and its router escalates.</summary>
    Suspended,

    /// <summary>Final: to join the network again, the <see cref="NetworksActor"/> waits for the stop, and starts a new actor.</summary>
    Leaving,
}
