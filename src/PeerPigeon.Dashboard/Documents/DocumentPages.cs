using System.Collections.Immutable;
using PeerPigeon.Actors;

namespace PeerPigeon.Dashboard.Documents;

/// <summary>Pages forwards and backwards through the documents that match a filter.</summary>
internal sealed class DocumentPages(IMeshStorage storage)
{
    /// <summary>Documents of one page.</summary>
    public const int Size = 20;

    private readonly Stack<string?> _before = [];      // where the pages before this one begin
    private DocumentQuery _filter = new() { Limit = Size };
    private string? _after;
    private DocumentPage _page = new([], Next: null);
    private int _attempt;

    public ImmutableArray<DocumentInfo> Documents => _page.Documents;

    /// <summary>Which page this is, from 1.</summary>
    public int Number => _before.Count + 1;

    public bool HasNext => _page.Next is not null;

    /// <summary>Shows the first page of the results for a new filter.</summary>
    public Task FilterAsync(DocumentQuery filter)
    {
        _before.Clear();
        _filter = filter with { Limit = Size };
        _after = null;
        return ReloadAsync();
    }

    public Task NextAsync()
    {
        if (_page.Next is not { } next)
            return Task.CompletedTask;
        _before.Push(_after);
        _after = next;
        return ReloadAsync();
    }

    public Task BackAsync() => _before.TryPop(out _after) ? ReloadAsync() : Task.CompletedTask;

    /// <summary>Reloads the page. If it is now empty, loads the nearest earlier page that is not.</summary>
    /// <exception cref="MeshException">The documents cannot be used.</exception>
    public async Task ReloadAsync()
    {
        int attempt = ++_attempt;
        DocumentPage page;
        do
        {
            page = await storage.ListAsync(_filter with { After = _after });
            if (attempt != _attempt)
                return;      // the user went to another page meanwhile
        }
        while (page.Documents.IsEmpty && _before.TryPop(out _after));

        _page = page;
    }
}
