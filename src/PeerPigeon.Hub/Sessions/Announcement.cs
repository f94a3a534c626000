using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>A session's validated announce, with the data to publish to other peers.</summary>
/// <param name="Network">The network to enter.</param>
/// <param name="Home">Its home network; null if it named none.</param>
/// <param name="Unlisted">Whether both names must be kept out of listings.</param>
/// <param name="IsHub">Whether it registered as a hub with a valid <see cref="HubProof"/>.</param>
/// <param name="IsNative">It named its agent or a capability, which 1.1.3 does not.</param>
/// <param name="WantsCounts">Whether the peer declared the capability to receive the counts of its home network.</param>
/// <param name="Public">The data of <c>peer-discovered</c>.</param>
internal sealed record Announcement(
    NetworkName Network, NetworkName? Home, bool Unlisted, bool IsHub, bool IsNative, bool WantsCounts, RawJson Public)
{
    public MemberRole Role { get; init; }

    /// <summary>Whether the peer declared <see cref="Capabilities.CoarseCounts"/>.</summary>
    public bool TakesCoarseCounts { get; init; }
}
