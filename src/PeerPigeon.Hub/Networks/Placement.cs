using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>A session's active network and home network, according to its latest announce.</summary>
/// <param name="Announcement">Its latest announce.</param>
/// <param name="Home">The network that is counted as its home.</param>
/// <param name="AnnouncedAt">The time of that announce.</param>
internal sealed record Placement(HubSession Session, Announcement Announcement, NetworkName Home, DateTimeOffset AnnouncedAt)
{
    /// <summary>The network that it is in.</summary>
    public NetworkName Active => Announcement.Network;

    /// <summary>The names that it asks to keep unlisted.</summary>
    public ImmutableArray<NetworkName> Unlisted { get; } =
        !Announcement.Unlisted ? [] : Home == Announcement.Network ? [Home] : [Home, Announcement.Network];
}
