using Akka.Actor;
using PeerPigeon.Actors;

namespace Leases;

/// <summary>Asks for the lift every few seconds, and uses it for as long as its lease lasts.</summary>
public sealed class Robot : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    /// <param name="mesh">The robot's mesh.</param>
    /// <param name="time">Only its timestamps are used, because a wall clock can jump.</param>
    /// <param name="lift">The hardware that the lease protects.</param>
    /// <param name="name">Identifies the robot to the server.</param>
    public Robot(IPeerPigeonMesh mesh, TimeProvider time, Lift lift, string name)
    {
        Receive<Tick>(_ =>
        {
            if (lift.Users.Contains(name))
                return;

            // The lease counts from the request, because its answer may be late.
            long askedAt = time.GetTimestamp();
            mesh.AskAsync<bool>(To.Any, LeaseServer.Topic, name)
                .PipeTo(Self, success: isGranted => new Answer(isGranted, askedAt));
        });
        Receive<Answer>(answer =>
        {
            if (answer.IsGranted)
                lift.Use(name, LeaseServer.Term - time.GetElapsedTime(answer.AskedAt));
        });
        Receive<Status.Failure>(_ => { });      // The server is down or out of reach. The next tick tries again.
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Interval);

    private sealed record Tick;

    private sealed record Answer(bool IsGranted, long AskedAt);
}
