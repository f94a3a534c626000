using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Implements <see cref="IActorClock"/> on Akka.NET timers. Each callback reaches the actor as a <see cref="Due"/> message, which the actor must
/// invoke.
/// </summary>
internal sealed class ActorClock(IWithTimers actor, MeshClock clock) : IActorClock
{
    private readonly IActorRef _self =
        ActorCell.GetCurrentSelfOrNoSender() ?? throw new InvalidOperationException("an ActorClock must be created inside its actor");

    public MonotonicTime Now => clock.Now;

    public DateTimeOffset UtcNow => clock.UtcNow;

    public void Once(object key, TimeSpan delay, Action then) =>
        actor.Timers.StartSingleTimer(key, new Due(then), delay > TimeSpan.Zero ? delay : TimeSpan.Zero);

    public void Every(object key, TimeSpan interval, Action then) => actor.Timers.StartPeriodicTimer(key, new Due(then), interval);

    public void Next(Action then) => _self.Tell(new Due(then), ActorRefs.NoSender);

    public bool IsRunning(object key) => actor.Timers.IsTimerActive(key);

    public void Cancel(object key) => actor.Timers.Cancel(key);

    /// <summary>The message that carries a timer's callback or a deferred action to the actor.</summary>
    public sealed class Due(Action then) : Akka.Event.IDeadLetterSuppression
    {
        public void Call() => then();
    }
}
