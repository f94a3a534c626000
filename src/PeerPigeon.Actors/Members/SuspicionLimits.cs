using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Limits how many suspicions per minute are accepted from each member.</summary>
internal sealed class SuspicionLimits(int perMinute)
{
    private const int MaxTracked = 256;

    private readonly SortedDictionary<PeerIdentity, RateLimit> _limits = [];
    private readonly Queue<PeerId> _order = [];

    public bool TryTake(PeerId suspecter, MonotonicTime now)
    {
        if (!_limits.TryGetValue(suspecter, out RateLimit? limit))
        {
            if (_limits.Count >= MaxTracked)
                _limits.Remove(_order.Dequeue());
            _order.Enqueue(suspecter);
            limit = new(perMinute / 60.0, perMinute);
            _limits[suspecter] = limit;
        }

        return limit.TryTake(now);
    }
}
