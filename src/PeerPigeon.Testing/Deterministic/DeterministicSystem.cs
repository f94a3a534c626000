using Akka.Actor;
using Akka.Configuration;

namespace PeerPigeon.TestKit;

/// <summary>Validates that a system with the seeded dispatcher or mailbox also has the virtual scheduler, which both depend on.</summary>
internal static class DeterministicSystem
{
    /// <exception cref="ConfigurationException">The scheduler is not the virtual one.</exception>
    public static VirtualScheduler Scheduler(IScheduler scheduler) => (scheduler as HostScheduler)?.World ?? scheduler as VirtualScheduler
        ?? throw new ConfigurationException(
            $"akka.scheduler.implementation is {scheduler.GetType()}; a deterministic system needs all of DeterministicRuntime.Config(seed)");
}
