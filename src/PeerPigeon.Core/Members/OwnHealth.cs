using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The local member's health score. A member that loses links or is suspected itself waits longer before declaring others gone.</summary>
/// <remarks>The local health multiplier of Lifeguard (Dadgar, Phillips, Currey, 2017), fed by links in place of probes.</remarks>
internal sealed class OwnHealth
{
    private const int Worst = 4;
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(30);
    private int _score;
    private MonotonicTime _since;

    /// <summary>Records a link lost without a goodbye, or a suspicion about this member.</summary>
    public void Worsen(MonotonicTime now)
    {
        _score = Math.Min(Worst, Score(now) + 1);
        _since = now;
    }

    /// <summary>The multiplier for suspicion timeouts.</summary>
    /// <param name="links">The number of open links. With none, the multiplier is at its maximum.</param>
    /// <param name="now">The time.</param>
    /// <value>1 to 5.</value>
    public int Factor(int links, MonotonicTime now) => 1 + (links == 0 ? Worst : Score(now));

    private int Score(MonotonicTime now) => Math.Max(0, _score - (int)((now - _since) / Recovery));
}
