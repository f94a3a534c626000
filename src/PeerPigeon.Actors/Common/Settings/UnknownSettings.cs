using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors;

/// <summary>Warns of settings that no mesh reads.</summary>
internal static class UnknownSettings
{
    public static readonly KnownSettings Known = new(MeshSettings.Reference);

    /// <summary>Checks the HOCON of an actor system. A hub checks its own section.</summary>
    public static void Warn(ActorSystem system) => Warn(system, FindIn(system.Settings.Config));

    /// <summary>The texts of the warnings.</summary>
    public static string[] Describe(Config config) => [.. FindIn(config).Select(unknown => unknown.ToString())];

    public static void Warn(ActorSystem system, IEnumerable<UnknownSetting> settings)
    {
        ILoggingAdapter log = Logging.GetLogger(system, typeof(UnknownSettings));
        foreach (UnknownSetting unknown in settings)
            MeshLog.SettingUnknown.To(log, unknown.ToString());
    }

    private static IEnumerable<UnknownSetting> FindIn(Config config) =>
        Known.FindUnknown(config).Where(unknown => !unknown.Path.StartsWith("peerpigeon.hub.", StringComparison.Ordinal));
}
