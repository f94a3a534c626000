using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Rate limits for verifying signatures before frames are forwarded, per neighbour and in total.</summary>
/// <remarks>
/// A check costs about 0.1 ms of CPU time. Over the budget, a frame is forwarded unchecked, and a later hop or the delivering peer verifies it. One
/// neighbour cannot exhaust the others' share, and a forging neighbour is detected within its own budget.
/// </remarks>
/// <param name="perNeighbour">Checks per second for one neighbour; the burst is twice that.</param>
/// <param name="total">Checks per second for all neighbours; the burst is twice that.</param>
internal sealed class CheckBudget(int perNeighbour, int total)
{
    private readonly RateLimit _total = new(total, 2 * total);
    private readonly SortedDictionary<PeerId, RateLimit> _neighbours = [];

    /// <summary>Whether a frame that this neighbour brought may be checked now.</summary>
    public bool TryTake(PeerId neighbour, MonotonicTime now)
    {
        if (!_neighbours.TryGetValue(neighbour, out RateLimit? own))
            _neighbours.Add(neighbour, own = new(perNeighbour, 2 * perNeighbour));
        return own.TryTake(now) && _total.TryTake(now);
    }

    /// <summary>The neighbour is gone.</summary>
    public void Forget(PeerId neighbour) => _neighbours.Remove(neighbour);
}
