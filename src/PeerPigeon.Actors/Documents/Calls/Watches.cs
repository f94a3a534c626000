using System.Runtime.CompilerServices;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// Subscriptions that first yield the current state and then the changes. They subscribe before reading the state, so no change is missed.
/// </summary>
/// <remarks>Like its subscription, a watch ends without an error when the mesh stops, also while it is still reading the state.</remarks>
internal static class Watches
{
    private const int PageSize = 500;

    public static async IAsyncEnumerable<DocumentChange> Documents(
        IMeshStorage storage, string prefix, IAsyncEnumerable<DocumentChange> changes, [EnumeratorCancellation] CancellationToken stop)
    {
        await foreach (DocumentChange existing in Existing(storage, prefix, stop))
            yield return existing;
        await foreach (DocumentChange change in changes.WithCancellation(stop))
            yield return change;
    }

    public static async IAsyncEnumerable<DocumentChange> Existing(
        IMeshStorage storage, string prefix, [EnumeratorCancellation] CancellationToken stop)
    {
        for (DocumentQuery? query = new() { Prefix = prefix, Limit = PageSize }; query is not null;)
        {
            if (await UntilCaughtUpAsync(() => storage.ListAsync(query, stop)) is not (true, { } page))
                break;
            await foreach (DocumentChange existing in ReadListedAsync(storage, page, stop))
                yield return existing;
            query = page.Next is null ? null : query with { After = page.Next };
        }
    }

    public static async IAsyncEnumerable<T> Value<T>(
        ISharedValue<T> value, IAsyncEnumerable<T> changes, [EnumeratorCancellation] CancellationToken stop)
    {
        if (await UntilCaughtUpAsync(() => value.GetAsync(stop)) is (true, var current))
            yield return current;
        await foreach (T change in changes.WithCancellation(stop))
            yield return change;
    }

    /// <summary>A watch has no deadline, so it outlasts a switch, and a download that takes longer than a read waits.</summary>
    public static async Task<(bool IsRead, T Value)> UntilCaughtUpAsync<T>(Func<Task<T>> read)
    {
        while (true)
        {
            try
            {
                return (true, await read());
            }
            catch (MeshException refused) when (refused.IsCatchingUp || refused.Code == MeshErrors.NetworkChanged)
            {
                // Read again.
            }
            catch (MeshException refused) when (MeshShutdown.IsEnd(refused))
            {
                return default;
            }
        }
    }

    /// <returns>Null if the document is gone since it was listed; the subscription reports that change.</returns>
    public static async Task<DocumentChange?> ReadAsync(IMeshStorage storage, string name, DocumentSpace space, CancellationToken stop)
    {
        try
        {
            (_, Document? document) = await UntilCaughtUpAsync(() => storage is StorageCalls own
                ? own.ReadDocumentAsync(name, new DocumentOptions { Space = space }, admit: null, stop)
                : storage.GetAsync(name, new DocumentOptions { Space = space }, stop));
            return document is null ? null : new(name, document, IsDeleted: false);
        }
        catch (MeshException refused) when (refused.Code == MeshErrors.NotReadable)
        {
            return new(name, Document: null, IsDeleted: false);
        }
    }

    private static async IAsyncEnumerable<DocumentChange> ReadListedAsync(
        IMeshStorage storage, DocumentPage listing, [EnumeratorCancellation] CancellationToken stop)
    {
        for (var next = 0; next < listing.Documents.Length;)
        {
            Document[] page = await ReadPageAsync(storage, listing, next, stop);
            foreach (Document document in page)
                yield return new(document.Name, document, IsDeleted: false);
            DocumentInfo first = listing.Documents[next];
            if (page.Length == 0 && first.Arrived == first.Bytes && await ReadAsync(storage, first.Name, first.Space, stop) is { } change)
                yield return change;
            next += Math.Max(1, page.Length);
        }
    }

    /// <returns>Empty if the first document has to be read alone.</returns>
    private static async Task<Document[]> ReadPageAsync(IMeshStorage storage, DocumentPage listing, int first, CancellationToken stop)
    {
        if (storage is not StorageCalls own)
            return [];
        (bool isRead, Document[] page) = await UntilCaughtUpAsync(() => own.ReadPageAsync(listing.Places.AsMemory()[first..], stop));
        return isRead ? page : [];
    }
}
