using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds the job that ends its workers' processes, among all those that were running with it.</summary>
/// <remarks>
/// One loss is ordinary, so its jobs run together again if they can afford that. After the second they are <i>suspects</i>, of which a worker gets
/// one at a time. One that loses its worker again is the <i>culprit</i>.
/// </remarks>
internal static class WorkerLosses
{
    public const string Left = "the worker has left or restarted", Silent = "the worker has stopped answering";

    public static bool IsSuspect(Job job) => job.Loss >= WorkerLoss.Twice || (job.Loss == WorkerLoss.Once && IsLastAttempt(job, receiverLimit: 0));

    /// <summary>Whether it is limited to the retries' share of a worker. A first attempt that was merely lost does not count.</summary>
    public static bool IsRetry(Job job) => job.Mark?.Outcome.Attempts switch
    {
        null or 0 => false,
        1 => job.Loss == WorkerLoss.None || IsSuspect(job),
        _ => true,
    };

    /// <summary>Whether it may be sent ahead of a receiver's slots, where a crash could go unnoticed.</summary>
    public static bool MayPrefetch(Job job, int receiverLimit) => job.Loss == WorkerLoss.None && !IsLastAttempt(job, receiverLimit);

    /// <summary>The stage of a job that has just lost its worker.</summary>
    public static WorkerLoss NextOf(Job lost, bool wasSuspect)
    {
        if (wasSuspect)
            return WorkerLoss.Culprit;
        return lost.Loss == WorkerLoss.None ? WorkerLoss.Once : WorkerLoss.Twice;
    }

    /// <param name="stage">The result of <see cref="NextOf"/>.</param>
    /// <param name="loss"><see cref="Left"/> or <see cref="Silent"/>.</param>
    public static string ReasonOf(WorkerLoss stage, string loss) => stage switch
    {
        WorkerLoss.Culprit => $"{loss}, although this was its only suspect; the job may end its process",
        WorkerLoss.Twice => $"{loss}, as in the attempt before",
        _ => loss,
    };

    /// <summary>Whether a job that has lost its last attempt together with others gets it again. A limit of one forbids that.</summary>
    public static bool IsSpared(Assignment lost, bool wasAlone) =>
        RetryPolicy.IsExhausted(lost.Attempt, lost.MaxAttempts) && lost.MaxAttempts > 1 && !lost.IsSuspect && !wasAlone;

    /// <summary>A culprit waits longer each time, up to hours, so that the workers get other work done.</summary>
    public static TimeSpan DelayOf(Assignment lost) => lost.IsSuspect ? Worker.Avoidance(lost.Attempt + 2) : TimeSpan.Zero;

    private static bool IsLastAttempt(Job job, int receiverLimit) =>
        RetryPolicy.IsExhausted(job.Attempts + 1, RetryPolicy.LimitOf(job.MaxAttempts, receiverLimit));
}
