using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub;

/// <summary>The hub's own configuration file, embedded in this assembly.</summary>
internal static class HubConfig
{
    /// <summary>The file <c>reference.conf</c>: every key below <c>peerpigeon.hub</c> with its default, unit and effect.</summary>
    public static Config Reference { get; } = HoconConfig.FromResource("PeerPigeon.Hub.reference.conf", typeof(HubConfig).Assembly);
}
