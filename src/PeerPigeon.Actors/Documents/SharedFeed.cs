using System.Threading.Channels;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Collects the entries of a map, set or counter that have changed since its subscriber last read.</summary>
internal sealed class SharedFeed(BucketName bucket, DocumentKind kind, string name) : IDocumentFeed
{
    // A subscriber that is further behind reads all items again.
    private const int MaxPlaces = 16_384;

    private readonly Lock _gate = new();
    private readonly Channel<bool> _changed =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private HashSet<ulong>? _places = [];

    /// <inheritdoc />
    public BucketName Bucket => bucket;

    /// <inheritdoc />
    public long Switches { get; init; }

    /// <inheritdoc />
    public void Reset(DocumentTable? former) => Invalidate();

    /// <summary>Makes the subscriber read all items.</summary>
    public void Invalidate()
    {
        lock (_gate)
        {
            _places = null;
            _changed.Writer.TryWrite(true);
        }
    }

    /// <inheritdoc />
    public void Notify(DocumentKind changed, Func<string, bool> isNamed, ulong place)
    {
        if (changed != kind || !isNamed(name))
            return;
        lock (_gate)
        {
            _places?.Add(place);
            if (_places?.Count > MaxPlaces)
                _places = null;
            _changed.Writer.TryWrite(true);
        }
    }

    /// <summary>Ends the reader's loop after the changes that are waiting.</summary>
    public void Complete() => _changed.Writer.TryComplete();

    /// <summary>Waits for a change.</summary>
    /// <returns>False if the feed is complete.</returns>
    public ValueTask<bool> WaitAsync(CancellationToken stop) => _changed.Reader.WaitToReadAsync(stop);

    /// <returns>The places of the items that have changed; null if any may have.</returns>
    public IReadOnlyCollection<ulong>? Take()
    {
        lock (_gate)
        {
            _changed.Reader.TryRead(out _);
            HashSet<ulong>? places = _places;
            _places = [];
            return places;
        }
    }
}
