using Akka.Actor;
using Akka.Event;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors;

/// <summary>Warns of settings that no mesh reads.</summary>
internal static class UnknownSettings
{
    public static readonly KnownSettings Known = new(MeshSettings.Reference);

    /// <summary>Checks the HOCON of an actor system. A hub checks its own section.</summary>
    public static void Warn(ActorSystem system) => Warn(
        system, Known.FindUnknown(system.Settings.Config).Where(unknown => !unknown.Path.StartsWith("peerpigeon.hub.", StringComparison.Ordinal)));

    public static void Warn(ActorSystem system, IEnumerable<UnknownSetting> settings)
    {
        ILoggingAdapter log = Logging.GetLogger(system, typeof(UnknownSettings));
        foreach (UnknownSetting unknown in settings)
            MeshLog.SettingUnknown.To(log, unknown.ToString());
    }
}
