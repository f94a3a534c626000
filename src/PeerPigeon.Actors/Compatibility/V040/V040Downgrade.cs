using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Durable;

namespace PeerPigeon.Actors.Compatibility.V040;

/// <summary>Undoes the duplicates that version 0.4.0 creates during a downgrade, because it sees only rows of <see cref="RowKind.Outgoing"/>.</summary>
internal static class V040Downgrade
{
    private const string Superseded = "a later message with its deduplication key was enqueued during a downgrade";

    /// <summary>Corrects the loaded messages before they are indexed.</summary>
    public static void Reconcile(List<OutgoingMessage> loaded, QueueJournal journal)
    {
        // It adopts a message that it does not see as one of its own, if that was also written as a document.
        HashSet<DurableId> hidden = [.. loaded.Where(message => message.Kind != RowKind.Outgoing).Select(message => message.Id)];
        foreach (OutgoingMessage copy in loaded.FindAll(message => message.Kind == RowKind.Outgoing && hidden.Contains(message.MessageId)))
        {
            loaded.Remove(copy);
            journal.Delete(copy.Row, copy.HasBody);
        }

        // It enqueues a new message where this version would have revived the kept one, so a retry of that would repeat the effect.
        ILookup<UInt128, OutgoingMessage> kept =
            loaded.Where(message => message.Kind == RowKind.Kept && message.KeyHash != 0).ToLookup(message => message.KeyHash);
        foreach (OutgoingMessage later in loaded.Where(message => message.State is QueueState.Waiting or QueueState.Handled or QueueState.Dead))
        {
            foreach (OutgoingMessage earlier in kept[later.KeyHash].Where(earlier => earlier.Row < later.Row && earlier.From == later.From))
            {
                (earlier.Outcome, earlier.PublicKey) = (new(QueueState.Cancelled, earlier.Outcome.Attempts, Superseded), "");
                journal.SaveWithoutBody(earlier);
            }
        }
    }
}
