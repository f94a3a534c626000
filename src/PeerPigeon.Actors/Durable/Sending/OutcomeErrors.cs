using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The errors that tell the application how a message has failed.</summary>
internal static class OutcomeErrors
{
    public static MeshException NoContent(object messageId) =>
        new(MeshErrors.NotFound, $"the content of message {messageId} is no longer kept: it was handled, cancelled, purged or evicted");

    public static MeshException NotFailed(string messageId, QueueState state) => new(
        MeshErrors.Conflict,
        state is QueueState.Rejected or QueueState.Expired or QueueState.Dead
            ? $"the content of message {messageId} has been purged or evicted; enqueue it again"
            : $"message {messageId} is not a dead letter, and neither rejected nor expired: its state is {state}");

    /// <param name="context">Has the members' names.</param>
    /// <param name="to">The addressee, the selection or the subscriber.</param>
    /// <param name="worker">The member that last had the work.</param>
    public static string ReceiverOf(QueueContext context, To to, PeerId? worker)
    {
        if (to.SubscriberName is { } subscriber)
            return $"the subscriber '{subscriber}'";
        return (to.MemberId ?? worker) is { } id ? $"member {context.View.LabelOf(id)}" : "a worker";
    }

    /// <param name="outcome">Not a success.</param>
    /// <param name="receiver">The result of <see cref="ReceiverOf"/>.</param>
    /// <param name="expiresAt">Null if only the outcome is still known.</param>
    public static MeshException Explain(Outcome outcome, string receiver, DateTimeOffset? expiresAt)
    {
        string reason = outcome.Reason.Length > 0 ? $": {outcome.Reason}" : "";
        return outcome switch
        {
            { State: QueueState.Expired } => new(
                MeshErrors.Expired,
                $"{receiver} did not confirm the message before its expiry{(expiresAt is null ? "" : $" at {expiresAt:u}")}; "
                + "check that it runs, handles the topic and has a correct clock, and then retry the message"),
            { State: QueueState.Cancelled } => new(MeshErrors.Cancelled, "this peer has cancelled the message"),
            { State: QueueState.Dead, Reason: DurableOutbox.AddresseeRemoved } => new(
                MeshErrors.Dead,
                $"{receiver} has been removed from the network; the dead letter follows its name if that is replaced, and can be purged"),
            { State: QueueState.Dead, Reason: DurableOutbox.ClockAdvanced } => new(
                MeshErrors.Dead, $"the message is overdue{reason}; check the clock, and retry or purge the dead letter"),
            { State: QueueState.Dead } => new(
                MeshErrors.Dead, $"the message reached an attempt or age limit at {receiver}{reason}; retry or purge the dead letter"),
            { Reason: DurableOutbox.OwnCopyDamaged } => new(
                MeshErrors.BadContent, $"{outcome.Reason}; it still arrives if another member has a copy, and otherwise must be enqueued again"),
            { Cause: RejectionCause.NoState } => AddressBook.NoState(receiver),
            { Cause: RejectionCause.Content } => new(MeshErrors.BadContent, $"{receiver} cannot read the message{reason}"),
            _ => new(MeshErrors.Rejected, $"{receiver} rejected the message{reason}"),
        };
    }
}
