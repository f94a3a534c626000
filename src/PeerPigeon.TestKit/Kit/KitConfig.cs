using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using PeerPigeon.ActorKernel;
using PeerPigeon.Hocon;

namespace PeerPigeon.TestKit;

/// <summary>Builds the setup of a test kit's actor system: the test's settings, with the deterministic configuration as fallback.</summary>
internal static class KitConfig
{
    private static readonly Config Logger = HoconConfig.Parse($"akka.stdout-logger-class = \"{typeof(KitLogger).AssemblyQualifiedName}\"");

    /// <exception cref="ConfigurationException">A setting is not supported in virtual time.</exception>
    public static ActorSystemSetup Of(ActorSystemSetup setup)
    {
        ArgumentNullException.ThrowIfNull(setup);
        BootstrapSetup bootstrap = setup.Get<BootstrapSetup>().GetOrElse(BootstrapSetup.Create());
        Config own = bootstrap.Config.GetOrElse(Config.Empty);
        HoconSettings settings = HoconSettings.Of(own, "akka");
        if (!settings.GetBoolean("akka.actor.deterministic.enabled", otherwise: true))
            throw new ConfigurationException(
                $"akka.actor.deterministic.enabled is off; to test on real threads, derive from {typeof(AkkaTestKit)} instead");
        if (settings.GetStringList("akka.loggers").FirstOrDefault(IsActor) is { } actor)
        {
            throw new ConfigurationException(
                $"akka.loggers names {actor}, which is an actor and would block the startup of a deterministic system; "
                + "omit it, and subscribe to Sys.EventStream in the test");
        }

        return setup.WithSetup(bootstrap.WithConfig(own.WithFallback(Logger).WithFallback(DeterministicRuntime.Config(seed: 0))));
    }

    private static bool IsActor(string logger) => Type.GetType(logger) is not { } type || !typeof(MinimalLogger).IsAssignableFrom(type);
}
