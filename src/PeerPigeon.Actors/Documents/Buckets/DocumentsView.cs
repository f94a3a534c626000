using System.Collections.Immutable;
using Akka.Actor;

namespace PeerPigeon.Actors.Documents;

/// <summary>Connects the storage actor to the other threads of its mesh.</summary>
internal sealed class DocumentsView
{
    private volatile ImmutableDictionary<ulong, BucketState> _buckets = [];
    private DocumentsSnapshot _snapshot = new();

    /// <summary>The storage actor. The mesh actor sets it.</summary>
    internal volatile IActorRef? Actor;

    /// <summary>Null until the mesh has started.</summary>
    internal volatile DocumentSettings? Settings;

    public DocumentsSnapshot Snapshot => Volatile.Read(ref _snapshot);

    /// <summary>The subscribers to document changes.</summary>
    public DocumentFeeds Feeds { get; } = new();

    public TimeSpan CatchUpTimeout => (Settings ?? DocumentSettings.Default).CatchUpTimeout;

    public void Publish(Func<DocumentsSnapshot, DocumentsSnapshot> change) => ImmutableInterlocked.Update(ref _snapshot, change);

    public BucketState? Find(ulong bucket) => _buckets.GetValueOrDefault(bucket);

    public BucketState Add(ulong bucket)
    {
        BucketState state = new();
        _buckets = _buckets.SetItem(bucket, state);
        return state;
    }

    public void Remove(ulong bucket) => _buckets = _buckets.Remove(bucket);

    public void Clear()
    {
        _buckets = [];
        Publish(store => store with { IsCatchingUp = true });
    }
}
