using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that a shared counter includes every addition exactly once, even with concurrent additions.</summary>
internal sealed class CountsAddUp(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>The counter that every network has.</summary>
    public const string Counter = "visits";

    private readonly SortedDictionary<NetworkName, (long Added, long Uncertain)> _sums = [];

    /// <summary>Additions that were acknowledged.</summary>
    public int Additions { get; private set; }

    /// <summary>Records the start of an addition. Until it completes, it may or may not be applied, because the peer may crash.</summary>
    public void Begin(NetworkName network, long amount)
    {
        (long added, long uncertain) = _sums.GetValueOrDefault(network);
        _sums[network] = (added, uncertain + amount);
    }

    /// <summary>Records the result of an addition.</summary>
    public void End(NetworkName network, long amount, bool isAdded)
    {
        (long added, long uncertain) = _sums[network];
        _sums[network] = (added + (isAdded ? amount : 0), uncertain - amount);
        Additions += isAdded ? 1 : 0;
    }

    /// <summary>Checks the value on which the members of a network have converged.</summary>
    public void Check(NetworkName network, long count)
    {
        (long added, long uncertain) = _sums.GetValueOrDefault(network);
        if (count < added || count > added + uncertain)
            Report($"{network}", $"the counter of '{network}' is {count}, but must be between {added} and {added + uncertain}");
    }
}
