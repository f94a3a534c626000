using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.TestKit;

namespace PeerPigeon.TestKit;

/// <summary>A test probe that waits for messages in virtual time.</summary>
[SuppressMessage("Design", "CA1036", Justification = "Akka.NET's references have no relational operators")]
public partial class DeterministicTestProbe : TestProbe
{
    /// <summary>Creates a probe.</summary>
    /// <param name="system">A deterministic actor system.</param>
    /// <param name="assertions">The assertions that report failures.</param>
    /// <param name="testProbeName">The probe's name under /system, or null to generate one.</param>
    public DeterministicTestProbe(
        ActorSystem system, ITestKitAssertions assertions, string? testProbeName = null) : base(system, assertions, testProbeName) =>
        (_clock, _inbox) = Waiting.For(this, assertions);
}
