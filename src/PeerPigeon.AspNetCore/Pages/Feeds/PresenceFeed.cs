namespace PeerPigeon.AspNetCore;

/// <summary>Sends its pages the users who are present, and then who joins and leaves.</summary>
internal sealed class PresenceFeed(FeedKey key, Presence presence) : Feed
{
    private IAsyncDisposable? _notices;

    public override void Start()
    {
        _notices = presence.ListenToReplicas();
        Run(FollowAsync);
    }

    public override void Dispose()
    {
        // It is withdrawn at once, so that the next feed can have the topic.
        _ = _notices?.DisposeAsync().AsTask();
        base.Dispose();
    }

    private async Task FollowAsync()
    {
        SortedSet<string>? shown = null;
        await foreach (SortedSet<string> users in presence.WatchAsync(Stop))
        {
            if (shown?.SetEquals(users) == true)
                continue;
            CatchUp = PageMessage.Value(key, users);
            if (shown is null)
                SendCatchUp();
            else
                Send(PageMessage.PresenceChanged([.. users.Except(shown)], [.. shown.Except(users)]));
            shown = users;
        }
    }
}
