using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Operations on the copy of a row in this peer's queue, which may not have it.</summary>
internal static class QueueCopies
{
    /// <returns>Null if the queue does not know the message.</returns>
    public static async Task<QueuedMessage?> FindAsync(this QueueCalls queue, string messageId, CancellationToken cancel)
    {
        try
        {
            return await queue.GetAsync(messageId, cancel);
        }
        catch (MeshException error) when (error.Code is MeshErrors.NotFound or MeshErrors.NetworkChanged)
        {
            return null;
        }
    }

    /// <summary>Purges a message that has failed.</summary>
    /// <param name="queue">The queue of this peer.</param>
    /// <param name="messageId">The id of the message.</param>
    /// <param name="cancels">Whether a waiting message is cancelled.</param>
    /// <param name="cancel">Cancels the wait.</param>
    public static async Task WithdrawAsync(this QueueCalls queue, string messageId, bool cancels, CancellationToken cancel)
    {
        try
        {
            if (cancels)
                await queue.CancelAsync(messageId, cancel);
            await queue.PurgeAsync(messageId, cancel);
        }
        catch (MeshException error) when (error.Code is MeshErrors.NotFound or MeshErrors.Conflict)
        {
            // This peer keeps nothing of it that could be purged.
        }
    }
}
