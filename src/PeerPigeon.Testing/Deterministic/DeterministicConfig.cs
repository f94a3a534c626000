using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.TestKit;

/// <summary>The settings of a deterministic actor system.</summary>
internal static class DeterministicConfig
{
    /// <summary>HOCON path of the seed.</summary>
    public const string Seed = "akka.actor.deterministic.seed";

    /// <summary>HOCON path of the virtual clock's start time.</summary>
    public const string Start = "akka.actor.deterministic.start";

    /// <summary>HOCON path of the maximum number of work items that may run without time advancing.</summary>
    public const string MaxSteps = "akka.actor.deterministic.steps-at-once";

    /// <summary>HOCON path of the settings of peers and hubs.</summary>
    public const string Mesh = "peerpigeon";

    // The standard-output logger is not an actor. With a logger actor, ActorSystem.Create would wait for its reply before the system can be driven.
    // The CLR shutdown hook is off because it runs on another thread.
    // The keys of Akka.Persistence apply only if the test references it. An actor that crashes during its recovery never returns its permit.
    private static readonly Config Common = HoconConfig.Parse($$"""
        akka {
          loggers = ["Akka.Event.StandardOutLogger"]
          stdout-logger-class = "{{typeof(VirtualTimeLogger).AssemblyQualifiedName}}"
          loggers-dispatcher = akka.actor.default-dispatcher
          log-dead-letters = off
          scheduler.implementation = "{{typeof(VirtualScheduler).AssemblyQualifiedName}}"
          coordinated-shutdown { run-by-actor-system-terminate = off, run-by-clr-shutdown-hook = off }
          actor {
            ask-timeout = infinite
            deterministic.steps-at-once = 5000000
            default-dispatcher.type = "{{typeof(SeededDispatcherConfigurator).AssemblyQualifiedName}}"
            internal-dispatcher.type = "{{typeof(SeededDispatcherConfigurator).AssemblyQualifiedName}}"
            default-mailbox.mailbox-type = "{{typeof(SeededMailbox).AssemblyQualifiedName}}"
            mailbox {
              unbounded-queue-based.mailbox-type = "{{typeof(SeededMailbox).AssemblyQualifiedName}}"
              unbounded-deque-based.mailbox-type = "{{typeof(SeededMailbox).AssemblyQualifiedName}}"
            }
          }
          persistence {
            snapshot-store.plugin = "akka.persistence.snapshot-store.inmem"
            max-concurrent-recoveries = 1000000
            dispatchers {
              default-plugin-dispatcher.type = "{{typeof(SeededDispatcherConfigurator).AssemblyQualifiedName}}"
              default-replay-dispatcher.type = "{{typeof(SeededDispatcherConfigurator).AssemblyQualifiedName}}"
              default-stream-dispatcher.type = "{{typeof(SeededDispatcherConfigurator).AssemblyQualifiedName}}"
            }
          }
        }
        """);

    public static Config Of(ulong seed, DateTimeOffset start) =>
        HoconConfig.Parse(string.Create(CultureInfo.InvariantCulture, $"{Seed} = {seed}, {Start} = \"{start:O}\"")).WithFallback(Common);

    /// <summary>The settings that tie the actor system of a host to a world, which also prints its log.</summary>
    public static Config OfHostIn(ActorSystem world) => HoconConfig.Parse($$"""
        akka {
          loglevel = {{world.Settings.LogLevel}}
          loggers = []
          stdout-loglevel = OFF
          log-config-on-start = off
          scheduler.implementation = "{{typeof(HostScheduler).AssemblyQualifiedName}}"
        }
        """).WithFallback(Common);

    public static Config MeshSettingsOf(ActorSystem world) =>
        HoconConfig.Parse($"{Mesh} {{\n{world.Settings.Config.GetConfig(Mesh).Root}\n}}");
}
