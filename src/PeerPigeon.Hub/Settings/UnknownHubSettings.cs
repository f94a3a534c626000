using Akka.Actor;
using Akka.Event;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub;

/// <summary>Warns of settings that are meant for the hub, and that it does not read.</summary>
internal static class UnknownHubSettings
{
    public static readonly KnownSettings Known = new(HubConfig.Reference);

    /// <summary>Checks the HOCON of an actor system. A setting outside the hub's section may be a mesh's, unless it resembles the hub's.</summary>
    public static void Warn(ActorSystem system)
    {
        ILoggingAdapter log = Logging.GetLogger(system, typeof(UnknownHubSettings));
        foreach (UnknownSetting unknown in Known.FindUnknown(system.Settings.Config))
        {
            if (unknown.Suggestion is not null || unknown.Path.StartsWith("peerpigeon.hub.", StringComparison.Ordinal))
                HubLog.SettingUnknown(log, unknown);
        }
    }
}
