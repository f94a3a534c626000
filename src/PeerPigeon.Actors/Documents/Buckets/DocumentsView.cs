using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The state of the document store that any thread may read. The storage actor writes it.</summary>
internal sealed class DocumentsView
{
    private volatile ImmutableDictionary<ulong, BucketState> _buckets = [];

    /// <summary>A warning that the store is nearly full; null if it is not.</summary>
    internal volatile Diagnosis? Shortage;

    /// <summary>Whether the store nearly reaches a limit that the memory budget has lowered.</summary>
    internal volatile bool IsShortOfMemory;

    /// <summary>Whether the buckets that this peer keeps have not all caught up since it joined. Readiness waits for them.</summary>
    internal volatile bool IsCatchingUp = true;

    /// <summary>The changes that would end with this process, because it has no state directory and no member is known to have them.</summary>
    internal volatile int OnlyInMemory;

    /// <summary>Whether this peer holds entries, and has no state directory for them.</summary>
    internal volatile bool HasEntriesInMemory;

    /// <summary>Kept here because it must outlive a restart of the actors, as the storage does.</summary>
    internal volatile FormerNetworks Former = FormerNetworks.None;

    /// <summary>The storage actor. The mesh actor sets it.</summary>
    internal volatile IActorRef? Actor;

    /// <summary>Null until the storage actor has started.</summary>
    internal volatile DocumentFacts? Facts;

    /// <summary>Null until the mesh has started.</summary>
    internal volatile DocumentSettings? Settings;

    /// <summary>The subscribers to document changes.</summary>
    public DocumentFeeds Feeds { get; } = new();

    public TimeSpan CatchUpTimeout => (Settings ?? DocumentSettings.Default).CatchUpTimeout;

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
        IsCatchingUp = true;
    }
}
