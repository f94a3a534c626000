using PeerPigeon.Actors.Durable;

namespace PeerPigeon.Actors.Migrations;

/// <summary>Undoes the duplicates that version 0.4.0 creates during a downgrade, because it sees only <see cref="RowKind.Outgoing"/> rows.</summary>
internal static class DowngradeDuplicates
{
    private const string Superseded = "a later message with its deduplication key was enqueued during a downgrade";

    /// <summary>Whether version 0.4.0 has adopted a message a second time, because it saw the message's document but not its row.</summary>
    /// <param name="loaded">A message that is being loaded.</param>
    /// <param name="table">Has the earlier rows.</param>
    public static bool IsCopy(OutgoingMessage loaded, OutgoingTable table) => loaded.Kind == RowKind.Outgoing
        && (table.Find(loaded.MessageId) ?? table.Reader.Find(loaded.MessageId)) is { Kind: not RowKind.Outgoing } hidden
        && hidden.Id == loaded.MessageId;

    /// <summary>Cancels a kept message whose key version 0.4.0 has used for a new one, because a retry would repeat the effect.</summary>
    /// <inheritdoc cref="IsCopy" />
    public static void CancelSuperseded(OutgoingMessage loaded, OutgoingTable table)
    {
        if (loaded.KeyHash == 0 || loaded.State is not (QueueState.Waiting or QueueState.Handled or QueueState.Dead))
            return;
        while (table.Reader.FindByKey(loaded.KeyHash) is { Kind: RowKind.Kept } earlier)
            Cancel(earlier, table);
    }

    private static void Cancel(OutgoingMessage kept, OutgoingTable table) =>
        table.Update(kept, () => kept.Outcome = new Outcome(QueueState.Cancelled, kept.Outcome.Attempts, Superseded));
}
