using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Rate-limits incoming DHT requests per link. Each request and each record in it costs one signature check.</summary>
internal sealed class RequestShares(DhtSettings settings, IActorClock clock)
{
    private const int Links = 256;

    private readonly SortedDictionary<PeerId, RateLimit> _shares = [];

    /// <summary>Charges the full cost of a request, or nothing if it exceeds the limit.</summary>
    /// <param name="via">The neighbour at the other end of the link.</param>
    /// <param name="cost">The cost, in signature checks.</param>
    /// <param name="wait">How long until the link's budget covers the cost.</param>
    /// <returns>False if the cost exceeds the link's current budget.</returns>
    public bool TryTake(PeerId via, double cost, out TimeSpan wait)
    {
        if (!_shares.TryGetValue(via, out RateLimit? share))
        {
            if (_shares.Count >= Links)
                _shares.Clear();
            _shares[via] = share = new(settings.RequestsPerSecond, settings.RequestBurst);
        }

        wait = share.TryTake(cost, clock.Now) ? TimeSpan.Zero : share.Wait(cost, clock.Now);
        return wait == TimeSpan.Zero;
    }
}
