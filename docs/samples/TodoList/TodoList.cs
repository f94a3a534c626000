using PeerPigeon.Actors;

namespace Todo;

/// <summary>A to-do list that every member of the network can edit, even offline. Each item is a separate document.</summary>
internal sealed class TodoList(IMeshStorage storage)
{
    private const string Prefix = "todo:";

    // This peer may have documents of its own with the same names.
    private static readonly DocumentOptions Shared = new() { Space = DocumentSpace.Shared };

    public Task AddAsync(string id, string text) => storage.StoreAsync(Prefix + id, text, new() { Space = DocumentSpace.Shared });

    /// <summary>Changes an item if it exists. Of concurrent changes the later wins, and the next change discards the other.</summary>
    public async Task ChangeAsync(string id, Func<string, string> change)
    {
        if (await storage.GetAsync(Prefix + id, Shared) is { } item)
            await AddAsync(id, change(item.Value.ToString()));
    }

    public Task<bool> DeleteAsync(string id) => storage.DeleteAsync(Prefix + id, Shared);

    /// <summary>All items: text by id.</summary>
    public async Task<SortedDictionary<string, string>> ReadAsync()
    {
        SortedDictionary<string, string> items = new(StringComparer.Ordinal);
        DocumentPage? page = null;
        do
        {
            page = await storage.ListAsync(new() { Prefix = Prefix, Space = DocumentSpace.Shared, After = page?.Next });
            foreach (DocumentInfo listed in page.Documents.Where(listed => listed.IsReadable))
            {
                if (await storage.GetAsync(listed.Name, Shared) is { } item)
                    items.Add(item.Name[Prefix.Length..], item.Value.ToString());
            }
        }
        while (page.Next is not null);
        return items;
    }

    /// <summary>Reports every later change, by any member.</summary>
    public IAsyncEnumerable<DocumentChange> WatchAsync(CancellationToken stop = default) => storage.SubscribeAsync(Prefix, stop);
}
