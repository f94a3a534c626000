using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The messages that replicate bans and unlisted names between the processes of a clustered hub, and query their networks.</summary>
internal static class HubSyncMessages
{
    /// <summary>A network's name must not be listed.</summary>
    public sealed record Unlisted(NetworkName Network) : IClusterMessage;

    /// <summary>A ban was added.</summary>
    public sealed record Banned(HubBan Ban) : IClusterMessage;

    /// <summary>The bans of the address were lifted, or those of the id if the address is null.</summary>
    public sealed record Unbanned(string? Address, PeerId? Peer) : IClusterMessage;

    /// <summary>Requests the networks of the receiving process.</summary>
    public sealed record GetNetworks : IClusterMessage
    {
        public static readonly GetNetworks Instance = new();
    }

    /// <summary>Reply to <see cref="GetNetworks"/>.</summary>
    /// <param name="Listed">The networks with clients at this process, except unlisted ones.</param>
    /// <param name="Unlisted">Names that no process may list.</param>
    public sealed record Networks(ImmutableArray<NetworkListing> Listed, ImmutableArray<NetworkName> Unlisted) : IClusterMessage;

    /// <summary>Periodic tick: broadcast again the names that local clients want unlisted.</summary>
    public sealed record Renew
    {
        public static readonly Renew Instance = new();
    }

    /// <summary>Requests all bans and unlisted names of the receiving process, which replies with one message for each.</summary>
    public sealed record GetAll : IClusterMessage
    {
        public static readonly GetAll Instance = new();
    }
}
