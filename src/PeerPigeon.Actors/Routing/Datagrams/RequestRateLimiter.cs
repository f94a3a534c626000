using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Rate-limits incoming DHT requests per link. Each request and each record in it costs one signature check.</summary>
internal sealed class RequestRateLimiter(DhtSettings settings, IActorClock clock)
{
    private const int MaxLinks = 256;

    private readonly SortedDictionary<PeerId, RateLimit> _limits = [];

    /// <summary>Charges the full cost of a request, or nothing if it exceeds the limit.</summary>
    /// <param name="via">The neighbour at the other end of the link.</param>
    /// <param name="cost">The cost, in signature checks.</param>
    /// <param name="wait">How long until the link's budget covers the cost.</param>
    /// <returns>False if the cost exceeds the link's current budget.</returns>
    public bool TryTake(PeerId via, double cost, out TimeSpan wait)
    {
        if (!_limits.TryGetValue(via, out RateLimit? limit))
        {
            if (_limits.Count >= MaxLinks)
                _limits.Clear();
            limit = new(settings.RequestsPerSecond, settings.RequestBurst);
            _limits[via] = limit;
        }

        wait = limit.TryTake(cost, clock.Now) ? TimeSpan.Zero : limit.Wait(cost, clock.Now);
        return wait == TimeSpan.Zero;
    }
}
