using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The feeds of one room: one for each pattern or name that a page follows.</summary>
internal sealed class RoomFeeds(IPeerPigeonMesh mesh, Presence presence, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<FeedKey, Feed> _feeds = [];
    private int _watches;

    /// <exception cref="MeshException">The room has too many feeds, or the mesh refuses this one.</exception>
    public void Attach(FeedKey key, PageConnection page)
    {
        lock (_gate)
        {
            if (_feeds.TryGetValue(key, out Feed? shared))
            {
                shared.Add(page);
                return;
            }

            RequireCapacity(key);

            // The page comes first, or it could miss the first message.
            Feed feed = Create(key);
            feed.Add(page);
            feed.Start();
            _feeds.Add(key, feed);
            if (key.IsWatch)
                _watches++;
        }
    }

    public void Detach(FeedKey key, PageConnection page)
    {
        lock (_gate)
        {
            if (!_feeds.TryGetValue(key, out Feed? feed) || feed.Remove(page))
                return;
            _feeds.Remove(key);
            if (key.IsWatch)
                _watches--;
            feed.Dispose();
        }
    }

    private void RequireCapacity(FeedKey key)
    {
        if (key.IsWatch && _watches >= PageLimits.MaxWatchesOfRoom)
            throw new MeshException(MeshErrors.Busy, $"the room's pages watch {_watches} different names, which is the limit; use a map");
        if (key.Kind == FeedKey.Topic && _feeds.Count - _watches >= PageLimits.MaxTopicsOfRoom)
            throw new MeshException(MeshErrors.Busy, $"the room's pages have {PageLimits.MaxTopicsOfRoom} different patterns, which is the limit");
    }

    private Feed Create(FeedKey key) => key.Kind switch
    {
        FeedKey.Topic => new TopicFeed(mesh, key.Name),
        FeedKey.Presence => new PresenceFeed(key, presence),
        _ => new ValueFeed(key, mesh, time),
    };
}
