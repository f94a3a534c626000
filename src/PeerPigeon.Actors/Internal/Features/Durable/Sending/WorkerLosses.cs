using PeerPigeon.Actors.Internal.Base.Queues;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Finds the job that ends its workers' processes, among all those that were running with it.</summary>
/// <remarks>
/// One loss is ordinary, so its jobs run together again if they can afford that. After the second they are <i>suspects</i>, of which a worker gets
/// one at a time. One that loses its worker again is the <i>culprit</i>. The stage is part of the message's reason, and so survives a restart.
/// </remarks>
internal static class WorkerLosses
{
    public const string Left = "the worker has left or restarted", Silent = "the worker has stopped answering";

    private const string Again = ", as in the attempt before", Culprit = ", although this was its only suspect; the job may end its process";

    public static bool IsCulprit(OutgoingMessage message) => HasLoss(message) && message.Outcome.Reason.EndsWith(Culprit, StringComparison.Ordinal);

    public static bool IsSuspect(OutgoingMessage message)
    {
        bool isLastAttempt = RetryPolicy.IsExhausted(message.Outcome.Attempts + 1, message.MaxAttempts);
        return HasLostTwice(message) || (HasLoss(message) && isLastAttempt);
    }

    /// <summary>Whether it is limited to the retries' share of a worker. A first attempt that was merely lost does not count.</summary>
    public static bool IsRetry(OutgoingMessage message) => message.Outcome.Attempts switch
    {
        0 => false,
        1 => !HasLoss(message) || IsSuspect(message),
        _ => true,
    };

    /// <summary>Whether its last attempt has ended with its worker, although it may not be to blame.</summary>
    public static bool IsInterrupted(OutgoingMessage message) => HasLoss(message) && !IsCulprit(message);

    public static bool HasLostTwice(OutgoingMessage message) => HasLoss(message) && message.Outcome.Reason is not (Left or Silent);

    /// <param name="loss"><see cref="Left"/> or <see cref="Silent"/>.</param>
    public static string ReasonOf(Assignment lost, string loss) => lost.IsSuspect ? loss + Culprit : ReasonOf(lost.Message, loss);

    /// <summary>The reason of a message that is not to blame yet.</summary>
    public static string ReasonOf(OutgoingMessage lost, string loss) => HasLoss(lost) ? loss + Again : loss;

    /// <summary>Whether a job that has lost its last attempt together with others gets it again. A limit of one forbids that.</summary>
    public static bool IsSpared(Assignment lost, bool wasAlone)
    {
        OutgoingMessage message = lost.Message;
        bool isExhausted = RetryPolicy.IsExhausted(message.Outcome.Attempts, message.MaxAttempts);
        return isExhausted && message.MaxAttempts > 1 && !lost.IsSuspect && !wasAlone;
    }

    /// <summary>A culprit waits longer each time, up to hours, so that the workers get other work done.</summary>
    public static TimeSpan DelayOf(Assignment lost) => lost.IsSuspect ? Worker.Avoidance(lost.Message.Outcome.Attempts + 2) : TimeSpan.Zero;

    private static bool HasLoss(OutgoingMessage message) =>
        message.Outcome.Reason.StartsWith(Left, StringComparison.Ordinal) || message.Outcome.Reason.StartsWith(Silent, StringComparison.Ordinal);
}
