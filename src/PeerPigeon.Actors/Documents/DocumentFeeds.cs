using System.Collections;
using System.Collections.Immutable;

namespace PeerPigeon.Actors.Documents;

/// <summary>The registry of subscribers to document changes. It is thread-safe and outlives the actors.</summary>
/// <remarks>
/// Feeds are weakly referenced, so a subscription that is never read does not leak. A feed that is being read is strongly referenced, because nothing
/// else may keep its reader's task alive.
/// </remarks>
internal sealed class DocumentFeeds : IEnumerable<IDocumentFeed>
{
    private ImmutableArray<WeakReference<IDocumentFeed>> _feeds = [];
    private ImmutableHashSet<IDocumentFeed> _held = [];

    /// <summary>Registers a feed by weak reference.</summary>
    public void Add(IDocumentFeed feed) => ImmutableInterlocked.Update(
        ref _feeds, static (feeds, feed) => feeds.RemoveAll(static known => !known.TryGetTarget(out _)).Add(new WeakReference<IDocumentFeed>(feed)),
        feed);

    /// <summary>Keeps a feed alive until it is removed, and registers it again if necessary. Called when reading starts.</summary>
    public void Hold(IDocumentFeed feed)
    {
        ImmutableInterlocked.Update(ref _held, static (held, feed) => held.Add(feed), feed);
        if (!this.Contains(feed))
            Add(feed);
    }

    /// <summary>Unregisters a feed.</summary>
    public void Remove(IDocumentFeed feed)
    {
        ImmutableInterlocked.Update(ref _held, static (held, feed) => held.Remove(feed), feed);
        ImmutableInterlocked.Update(
            ref _feeds, static (feeds, feed) => feeds.RemoveAll(known => !known.TryGetTarget(out IDocumentFeed? target) || target == feed), feed);
    }

    public IEnumerator<IDocumentFeed> GetEnumerator()
    {
        foreach (WeakReference<IDocumentFeed> feed in _feeds)
        {
            if (feed.TryGetTarget(out IDocumentFeed? target))
                yield return target;
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
