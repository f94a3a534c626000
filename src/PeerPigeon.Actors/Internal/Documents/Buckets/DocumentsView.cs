using System.Collections.Immutable;

namespace PeerPigeon.Actors;

/// <summary>The state of the document store that any thread may read. The storage actor writes it.</summary>
internal sealed class DocumentsView
{
    private volatile ImmutableDictionary<ulong, BucketState> _buckets = [];

    /// <summary>A warning that the store is nearly full; null if it is not.</summary>
    internal volatile string? Shortage;

    /// <summary>Whether the store is loading, or a bucket has not caught up.</summary>
    public bool IsCatchingUp => _buckets is var buckets && (buckets.IsEmpty || buckets.Values.Any(state => state.CatchUp == CatchUpState.Pending));

    public BucketState? Find(ulong bucket) => _buckets.GetValueOrDefault(bucket);

    public BucketState Add(ulong bucket) => (_buckets = _buckets.SetItem(bucket, new()))[bucket];

    public void Remove(ulong bucket) => _buckets = _buckets.Remove(bucket);

    public void Clear() => _buckets = [];
}
