using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// The messages that report each session's active and home network to <see cref="HomeCountsActor"/>. A move is one message, so counts stay exact.
/// </summary>
internal static class HomeCountsProtocol
{
    /// <summary>A session's current networks. Sent for every announce, even if nothing changed.</summary>
    /// <param name="Active">The network that it is in.</param>
    /// <param name="Home">The network that is counted as its home.</param>
    /// <param name="WantsCounts">Whether the peer declared the capability <see cref="Capabilities.Counts"/>.</param>
    /// <param name="TakesCoarseCounts">It declared the capability <see cref="Capabilities.CoarseCounts"/>.</param>
    public sealed record Placed(HubSession Session, NetworkName Active, NetworkName Home, bool WantsCounts, bool TakesCoarseCounts = false)
        : IDeadLetterSuppression;

    /// <summary>Restores many sessions at once, so that no intermediate count is pushed.</summary>
    public sealed record AllPlaced(IReadOnlyCollection<Placed> Places) : IDeadLetterSuppression;

    /// <summary>A peer is no longer in any network.</summary>
    public sealed record Gone(PeerId Peer) : IDeadLetterSuppression;
}
