using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The only source of time for a mesh, so that a test which sets a peer's clock changes what a real correction changes.</summary>
/// <remarks>It has no state and is thread-safe. All clocks of one actor system have the same monotonic time.</remarks>
/// <param name="scheduler">The clock of the actor system, which is virtual in simulations.</param>
/// <param name="wallClock">Replaces the scheduler's date.</param>
[SuppressMessage("ApiDesign", "RS0030", Justification = "Other clocks are banned in favour of this one.")]
internal sealed class MeshClock(ITimeProvider scheduler, Func<DateTimeOffset>? wallClock) : IMeshClock
{
    /// <summary>The date for work on a state directory whose mesh is not running.</summary>
    public static DateTimeOffset SystemUtcNow => TimeProvider.System.GetUtcNow();

    public MonotonicTime Now => MonotonicTime.Start + scheduler.HighResMonotonicClock;

    public DateTimeOffset UtcNow => wallClock?.Invoke() ?? scheduler.Now;
}
