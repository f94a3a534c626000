using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Extension methods that start Akka.NET timers at an absolute time.</summary>
internal static class TimerExtensions
{
    /// <summary>Tells the actor <paramref name="message"/> at <paramref name="due"/>, or at once if that has passed.</summary>
    /// <remarks>Time passes between a decision and the start of its timer, so the due time may already be in the past.</remarks>
    public static void StartTimerAt(this ITimerScheduler timers, object key, object message, MonotonicTime due, MonotonicTime now) =>
        timers.StartSingleTimer(key, message, due > now ? due - now : TimeSpan.Zero);
}
