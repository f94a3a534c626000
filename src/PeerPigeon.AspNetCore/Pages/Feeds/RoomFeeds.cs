using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The feeds of one room: one for each pattern or name that a page follows.</summary>
internal sealed class RoomFeeds(IPeerPigeonMesh mesh, Presence presence, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<FeedKey, Feed> _feeds = [];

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

            if (_feeds.Count >= PageLimits.MaxFeedsOfRoom)
                throw new MeshException(MeshErrors.Busy, $"the room's pages have {_feeds.Count} different subscriptions, which is the limit");

            // The page comes first, or it could miss the first message.
            Feed feed = Create(key);
            feed.Add(page);
            feed.Start();
            _feeds.Add(key, feed);
        }
    }

    public void Detach(FeedKey key, PageConnection page)
    {
        lock (_gate)
        {
            if (!_feeds.TryGetValue(key, out Feed? feed) || feed.Remove(page))
                return;
            _feeds.Remove(key);
            feed.Dispose();
        }
    }

    private Feed Create(FeedKey key) => key.Kind switch
    {
        FeedKey.Topic => new TopicFeed(mesh, key.Name),
        FeedKey.Presence => new PresenceFeed(key, presence),
        _ => new ValueFeed(key, mesh, time),
    };
}
