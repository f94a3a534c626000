using System.Threading.Channels;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// Buffers document changes for one subscriber. Only the latest change of each document is kept, and beyond the memory budget without its value.
/// </summary>
/// <remarks>
/// After a switch, the subscriber first takes a deletion for each document of the former network, and then lists the new network, so that it never
/// has documents of both.
/// </remarks>
/// <param name="prefix">The name prefix to match, without the owner.</param>
/// <param name="budget">The budget, which is known once the mesh has started.</param>
internal sealed class DocumentFeed(BucketName bucket, string prefix, Func<MemoryBudget> budget) : IDocumentFeed
{
    private static readonly JToken Omitted = JValue.CreateUndefined();

    private readonly Lock _gate = new();
    private readonly Channel<bool> _changed =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly Dictionary<string, (DocumentChange Change, long Bytes)> _waiting = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = [];      // each waiting name once
    private readonly SortedSet<string> _withdrawn = new(StringComparer.Ordinal);
    private volatile bool _needsListing;
    private bool _isComplete;
    private long _bytes;

    /// <inheritdoc />
    public BucketName Bucket => bucket;

    /// <inheritdoc />
    public long Switches { get; init; }

    public string Prefix => prefix;

    /// <summary>Whether a new listing is due, which makes a running one obsolete.</summary>
    public bool NeedsListing => _needsListing;

    /// <summary>Whether the subscriber has to read the document of a change from the store.</summary>
    public static bool LacksValue(Document document) => ReferenceEquals(document.Json.Raw, Omitted);

    /// <inheritdoc />
    public void Notify(string label, Lazy<DocumentChange> change)
    {
        if (label.StartsWith(prefix, StringComparison.Ordinal))
            Add(change.Value);
    }

    /// <inheritdoc />
    public void Reset(DocumentTable? former)
    {
        lock (_gate)
        {
            _withdrawn.UnionWith(_order.Concat(former?.Index.From(prefix, after: null).Select(listed => listed.Name) ?? []));
            _waiting.Clear();
            _order.Clear();
            _bytes = 0;
            Invalidate();
        }
    }

    /// <summary>Makes the subscriber list the existing documents.</summary>
    public void Invalidate()
    {
        lock (_gate)
        {
            _needsListing = true;
            _changed.Writer.TryWrite(true);
        }
    }

    /// <summary>Ends the reader's loop after the changes that are waiting.</summary>
    public void Complete()
    {
        lock (_gate)
            _isComplete = true;
        _changed.Writer.TryComplete();
    }

    /// <summary>Waits for a change.</summary>
    /// <returns>False if the feed is complete.</returns>
    public ValueTask<bool> WaitAsync(CancellationToken stop) => _changed.Reader.WaitToReadAsync(stop);

    /// <summary>Takes the next step of the subscriber.</summary>
    /// <param name="change">The change to report, or null to list the existing documents.</param>
    public bool TryTake(out DocumentChange? change)
    {
        lock (_gate)
        {
            _changed.Reader.TryRead(out _);
            change = null;
            if (_withdrawn.Min is { } withdrawn)
            {
                _withdrawn.Remove(withdrawn);
                change = new(withdrawn, Document: null, IsDeleted: true);
                return true;
            }

            if (_needsListing)
            {
                _needsListing = false;
                return true;
            }

            if (!_order.TryDequeue(out string? name))
                return false;
            _waiting.Remove(name, out (DocumentChange Change, long Bytes) taken);
            change = taken.Change;
            _bytes -= taken.Bytes;
            return true;
        }
    }

    private void Add(DocumentChange change)
    {
        lock (_gate)
        {
            if (_isComplete)
                return;
            if (!_waiting.TryGetValue(change.Name, out var replaced))
                _order.Enqueue(change.Name);
            long bytes = change.Document?.Conflicts.Add(change.Document).Sum(version => (long)version.Json.Bytes) ?? 0;
            if (bytes > 0 && _bytes - replaced.Bytes + bytes > budget().BufferBytes)
            {
                change = change with { Document = change.Document! with { Value = Omitted, Conflicts = [] } };
                bytes = 0;
            }

            _waiting[change.Name] = (change, bytes);
            _bytes += bytes - replaced.Bytes;
            _changed.Writer.TryWrite(true);
        }
    }
}
