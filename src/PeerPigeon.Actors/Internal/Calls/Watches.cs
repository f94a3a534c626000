using System.Runtime.CompilerServices;

namespace PeerPigeon.Actors;

/// <summary>
/// Subscriptions that first yield the current state and then the changes. They subscribe before reading the state, so no change is missed.
/// </summary>
internal static class Watches
{
    private const int PageSize = 500;

    public static async IAsyncEnumerable<DocumentChange> Documents(
        IMeshStorage storage, string prefix, IAsyncEnumerable<DocumentChange> changes, [EnumeratorCancellation] CancellationToken stop)
    {
        for (DocumentQuery? query = new() { Prefix = prefix, Limit = PageSize }; query is not null;)
        {
            DocumentPage page = await UntilCaughtUpAsync(() => storage.ListAsync(query, stop));
            foreach (DocumentInfo listed in page.Documents.Where(listed => listed.Arrived == listed.Bytes))
            {
                if (await ReadAsync(storage, listed, stop) is { } change)
                    yield return change;
            }

            query = page.Next is null ? null : query with { After = page.Next };
        }

        await foreach (DocumentChange change in changes.WithCancellation(stop))
            yield return change;
    }

    public static async IAsyncEnumerable<T> Value<T>(
        ISharedValue<T> value, IAsyncEnumerable<T> changes, [EnumeratorCancellation] CancellationToken stop)
    {
        yield return await UntilCaughtUpAsync(() => value.GetAsync(stop));
        await foreach (T change in changes.WithCancellation(stop))
            yield return change;
    }

    // A watch has no deadline, so it outlasts a download that takes longer than a read waits.
    private static async Task<T> UntilCaughtUpAsync<T>(Func<Task<T>> read)
    {
        while (true)
        {
            try
            {
                return await read();
            }
            catch (MeshException refused) when (refused.IsCatchingUp)
            {
                // Read again.
            }
        }
    }

    // Returns null if the document is gone since it was listed; the subscription reports that change.
    private static async Task<DocumentChange?> ReadAsync(IMeshStorage storage, DocumentInfo listed, CancellationToken stop)
    {
        try
        {
            Document? document = await UntilCaughtUpAsync(() => storage.GetAsync(listed.Name, new() { Space = listed.Space }, stop));
            return document is null ? null : new(listed.Name, document, IsDeleted: false);
        }
        catch (MeshException refused) when (refused.Code == MeshErrors.NotReadable)
        {
            return new(listed.Name, Document: null, IsDeleted: false);
        }
    }
}
