using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>How the copy of a row has failed.</summary>
internal sealed record Failure(bool IsRejected, int Attempts)
{
    /// <summary>A receiver remembers only the state of an outcome, and repeats that if its receipt has not arrived.</summary>
    public const string UnknownReason = "the reason has not reached this peer; a retry shows it again";

    /// <summary>The error of an event whose selection has found nobody.</summary>
    public const string NoSubscriber = $"{MeshErrors.Rejected}: {DurableOutbox.NoSubscriber}";

    /// <returns>Null unless it is a dead letter, or its receiver has rejected it.</returns>
    public static Failure? Of(QueuedMessage? copy) => copy is { State: QueueState.Dead or QueueState.Rejected } && !IsLost(copy)
        ? new(copy.State == QueueState.Rejected, copy.Attempts)
        : null;

    /// <summary>Whether the mesh will never deliver it, although no receiver has refused it.</summary>
    public static bool IsLost(QueuedMessage? copy) =>
        copy is null or { State: QueueState.Expired } or { State: QueueState.Rejected, Reason: DurableOutbox.OwnCopyDamaged };

    /// <summary>Why a waiting copy keeps failing; null if it does not.</summary>
    /// <remarks>Without an attempt limit it never fails, and a worker that handles other messages in between does not report it.</remarks>
    public static string? ErrorOfWaiting(QueuedMessage copy) =>
        copy is { Attempts: >= RetryPolicy.PersistentFailures, Failure: not FailureKind.Postponed } ? copy.Reason : null;

    public string Describe(QueuedMessage copy) => $"{(IsRejected ? MeshErrors.Rejected : MeshErrors.Dead)}: {copy.Reason ?? UnknownReason}";
}
