using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>The calls and the different feeds that a page, or all pages of a user, may use. It is thread-safe.</summary>
/// <param name="owner">Whose it is, as errors name it.</param>
/// <param name="callsPerSecond">The rate of calls.</param>
/// <param name="maxFeeds">The number of different feeds.</param>
/// <param name="time">The host's clock.</param>
internal sealed class PageBudget(string owner, int callsPerSecond, int maxFeeds, TimeProvider time)
{
    /// <summary>An unused budget of calls is full again after this time.</summary>
    public static readonly TimeSpan RefillTime = TimeSpan.FromSeconds(10);

    // A user's budget keeps a client from gaining by more connections, or by new ones.
    private const int PagesOfUserBudget = 10;
    private const int BytesPerCall = 4096;

    private readonly Lock _gate = new();
    private readonly Dictionary<FeedKey, int> _usesOfFeed = [];
    private TokenBucket _calls = new(callsPerSecond, (int)RefillTime.TotalSeconds * callsPerSecond);

    public static PageBudget OfPage(PeerPigeonPagesOptions options, TimeProvider time) =>
        new("a page", options.MaxCallsPerSecond, PageLimits.MaxFeeds, time);

    public static PageBudget OfUser(PeerPigeonPagesOptions options, TimeProvider time) =>
        new("the pages of a user", PagesOfUserBudget * options.MaxCallsPerSecond, PageLimits.MaxFeedsOfUser, time);

    /// <exception cref="MeshException"><see cref="MeshErrors.Busy"/>.</exception>
    public void Charge(int valueBytes)
    {
        MonotonicTime now = MonotonicTime.Start + time.GetElapsedTime(0);
        lock (_gate)
        {
            if (!_calls.TryTake(now, cost: 1 + (valueBytes / BytesPerCall), required: 1))
                throw new MeshException(MeshErrors.Busy, $"{owner} may make {callsPerSecond} calls a second; send fewer, or raise MaxCallsPerSecond");
        }
    }

    /// <exception cref="MeshException"><see cref="MeshErrors.TooLarge"/>.</exception>
    public void AddFeed(FeedKey feed)
    {
        lock (_gate)
        {
            int uses = _usesOfFeed.GetValueOrDefault(feed);
            if (uses == 0 && _usesOfFeed.Count >= maxFeeds)
                throw new MeshException(MeshErrors.TooLarge, $"{owner} may have {maxFeeds} different subscriptions and watches; use a wildcard");
            _usesOfFeed[feed] = uses + 1;
        }
    }

    public void RemoveFeed(FeedKey feed)
    {
        lock (_gate)
        {
            if (_usesOfFeed.Remove(feed, out int uses) && uses > 1)
                _usesOfFeed[feed] = uses - 1;
        }
    }
}
