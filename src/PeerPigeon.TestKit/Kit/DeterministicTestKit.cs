using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.TestKit;
using PeerPigeon.ActorKernel;
using PeerPigeon.Hocon;

namespace PeerPigeon.TestKit;

/// <summary>
/// Akka.TestKit for xunit, in virtual time. While a test waits, it runs the actor system on its own thread, in an order determined by the seed.
/// Waiting for an hour returns immediately, and advances the clock by exactly an hour. The seed is the setting <c>akka.actor.deterministic.seed</c>.
/// </summary>
/// <remarks>
/// Few members of Akka.TestKit are virtual, so this class hides the ones that wait. Call them on this class or on <see cref="TestProbe"/>. Through
/// <see cref="TestKitBase"/> or <c>Akka.TestKit.TestProbe</c> they wait in real time, and the actor system does not run.
/// </remarks>
public partial class DeterministicTestKit : AkkaTestKit
{
    /// <summary>Creates an actor system whose settings override those of Akka.TestKit.</summary>
    /// <param name="config">HOCON, for example <c>akka.actor.deterministic.seed = 7</c>.</param>
    /// <param name="output">Receives the system's log.</param>
    public DeterministicTestKit(string config = "", ITestOutputHelper? output = null) : this(HoconConfig.Parse(config), actorSystemName: null, output)
    {
    }

    /// <summary>Creates an actor system whose settings override those of Akka.TestKit.</summary>
    /// <param name="config">The settings.</param>
    /// <param name="actorSystemName">The system's name.</param>
    /// <param name="output">Receives the system's log.</param>
    public DeterministicTestKit(Config config, string? actorSystemName = null, ITestOutputHelper? output = null)
        : this(ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config)), actorSystemName, output)
    {
    }

    /// <summary>Creates an actor system from setups.</summary>
    /// <param name="setup">The setups. The settings of a <see cref="BootstrapSetup"/> override those of Akka.TestKit.</param>
    /// <param name="actorSystemName">The system's name.</param>
    /// <param name="output">Receives the system's log.</param>
    public DeterministicTestKit(ActorSystemSetup setup, string? actorSystemName = null, ITestOutputHelper? output = null)
        : base(KitConfig.Of(setup), actorSystemName, output)
    {
        (_clock, _inbox) = Waiting.For(this, Assertions);
        KitOutput.Attach(Sys, output);
    }

    /// <summary>Uses an existing actor system, and terminates it when the test ends.</summary>
    /// <param name="system">A system created with <see cref="DeterministicRuntime.Config"/>.</param>
    /// <param name="output">Receives the system's log.</param>
    public DeterministicTestKit(ActorSystem system, ITestOutputHelper? output = null) : base(system, output)
    {
        (_clock, _inbox) = Waiting.For(this, Assertions);
        KitOutput.Attach(Sys, output);
    }

    /// <summary>The runtime that runs the actors and advances virtual time.</summary>
    public DeterministicRuntime Runtime => DeterministicRuntime.Of(Sys)!;

    /// <summary>Creates a probe that waits in virtual time.</summary>
    public override TestProbe CreateTestProbe(string? name = null) => CreateTestProbe(Sys, name);

    /// <summary>Creates a probe in another actor system. It waits in that system's virtual time.</summary>
    /// <param name="system">A deterministic actor system.</param>
    /// <param name="name">The probe's name under /system, or null to generate one.</param>
    public override TestProbe CreateTestProbe(ActorSystem system, string? name = null) => new(system, Assertions, name);

    /// <summary>Terminates an actor system, and runs it until its last actor has stopped.</summary>
    /// <exception cref="TimeoutException">An actor does not stop. The message lists the remaining actors.</exception>
    protected override void Shutdown(ActorSystem? system, TimeSpan? duration = null, bool verifySystemShutdown = false)
    {
        system ??= Sys;
        try
        {
            DeterministicRuntime.Of(system)!.Terminate();
        }
        catch (TimeoutException stuck)
        {
            throw new TimeoutException($"{stuck.Message}. Remaining actors:\n{((ExtendedActorSystem)system).PrintTree()}", stuck);
        }
    }

    /// <summary>Terminates the actor system, and runs it until its last actor has stopped.</summary>
    /// <exception cref="TimeoutException">An actor does not stop. The message lists the remaining actors.</exception>
    public override void Shutdown(TimeSpan? duration = null, bool verifySystemShutdown = false) => Shutdown(Sys, duration, verifySystemShutdown);

    /// <inheritdoc cref="Shutdown(TimeSpan?, bool)" />
    public override Task ShutdownAsync(TimeSpan? duration = null, bool verifySystemShutdown = false) =>
        ShutdownAsync(Sys, duration, verifySystemShutdown);

    /// <inheritdoc cref="Shutdown(ActorSystem, TimeSpan?, bool)" />
    protected override Task ShutdownAsync(ActorSystem? system, TimeSpan? duration = null, bool verifySystemShutdown = false)
    {
        Shutdown(system, duration, verifySystemShutdown);
        return Task.CompletedTask;
    }

    /// <summary>A probe in virtual time. It hides Akka.TestKit's class of the same name, so existing tests use it without changes.</summary>
    /// <param name="system">A deterministic actor system.</param>
    /// <param name="assertions">The assertions that report failures.</param>
    /// <param name="testProbeName">The probe's name under /system, or null to generate one.</param>
    [SuppressMessage("Design", "CA1034", Justification = "As a nested type it takes precedence over Akka.TestKit's in derived test classes")]
    public sealed class TestProbe(ActorSystem system, ITestKitAssertions assertions, string? testProbeName = null)
        : DeterministicTestProbe(system, assertions, testProbeName);
}
