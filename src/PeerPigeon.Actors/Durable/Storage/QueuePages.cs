using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

internal static class QueuePages
{
    /// <summary>All rows of a network in order, read page by page.</summary>
    /// <param name="page">The result of <see cref="IQueueStorage.LoadQueueAsync"/>.</param>
    /// <exception cref="IOException">The storage cannot be read.</exception>
    public static IEnumerable<QueueRow> ReadAll(this IQueueStorage storage, NetworkName network, IReadOnlyList<QueueRow> page)
    {
        for (; page.Count > 0; page = storage.ReadQueuePage(network, page.Max(row => row.Number)))
        {
            foreach (QueueRow row in page.OrderBy(row => row.Number))
                yield return row;
        }
    }
}
