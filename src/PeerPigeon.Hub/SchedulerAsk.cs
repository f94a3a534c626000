using Akka.Actor;

namespace PeerPigeon.Hub;

/// <summary>
/// An <c>Ask</c> whose timeout runs on the actor system's scheduler. Akka.NET's own timeout uses the wall clock, even in virtual time.
/// </summary>
internal static class SchedulerAsk
{
    /// <summary>Sends a request and waits for the reply.</summary>
    /// <param name="time">The scheduler of its system.</param>
    /// <param name="ended">Cancelled when the actor system terminates, because its scheduler can no longer fire the timeout.</param>
    /// <exception cref="AskTimeoutException">No answer came in time, or the actor system has stopped.</exception>
    public static async Task<T> AskWithin<T>(this ICanTell actor, IScheduler time, object message, TimeSpan timeout, CancellationToken ended)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ended);
        using var alarm = new Cancelable(time);
        try
        {
            time.Advanced.ScheduleOnce(timeout, over.Cancel, alarm);
            return await actor.Ask<T>(message, Timeout.InfiniteTimeSpan, over.Token);
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            throw ended.IsCancellationRequested
                ? new AskTimeoutException($"{actor} cannot answer {message.GetType().Name}: its actor system has stopped")
                : new AskTimeoutException($"{actor} did not answer {message.GetType().Name} within {timeout}");
        }
        catch (SchedulerException stopped)
        {
            throw new AskTimeoutException($"{actor} cannot answer {message.GetType().Name}: its actor system has stopped ({stopped.Message})");
        }
        finally
        {
            alarm.Cancel();
        }
    }
}
