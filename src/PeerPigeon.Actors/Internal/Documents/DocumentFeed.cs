using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace PeerPigeon.Actors;

/// <summary>
/// Buffers document changes for one subscriber. Only the latest change of each document is kept, which bounds the memory a slow subscriber needs.
/// </summary>
/// <param name="bucket">The bucket.</param>
/// <param name="prefix">The name prefix to match, without the owner.</param>
internal sealed class DocumentFeed(BucketName bucket, string prefix) : IDocumentFeed
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, DocumentChange> _waiting = new(StringComparer.Ordinal);
    private readonly Channel<string> _order = Channel.CreateUnbounded<string>();      // each name once

    /// <inheritdoc />
    public BucketName Bucket => bucket;

    /// <inheritdoc />
    public void Notify(string label, Lazy<DocumentChange> change)
    {
        if (label.StartsWith(prefix, StringComparison.Ordinal))
            Add(change.Value);
    }

    private void Add(DocumentChange change)
    {
        lock (_gate)
        {
            if (!_waiting.ContainsKey(change.Name))
                _order.Writer.TryWrite(change.Name);
            _waiting[change.Name] = change;
        }
    }

    /// <summary>Ends the reader's loop after the changes that are waiting.</summary>
    public void Complete() => _order.Writer.TryComplete();

    /// <summary>The changes, until <paramref name="stop"/>.</summary>
    public async IAsyncEnumerable<DocumentChange> ReadAsync([EnumeratorCancellation] CancellationToken stop)
    {
        while (await _order.Reader.WaitToReadAsync(stop))
        {
            while (_order.Reader.TryRead(out string? name))
            {
                DocumentChange? change;
                lock (_gate)
                    _waiting.Remove(name, out change);
                yield return change!;
            }
        }
    }
}
