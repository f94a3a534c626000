using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Signaling;

/// <summary>Computes the reconnect backoff for the hub. It grows with each failure, and resets after a stable connection.</summary>
internal sealed class HubBackoff(ReconnectPolicy policy, Random random)
{
    private int _failures;
    private int _idConflicts;
    private MonotonicTime? _joinedAt;

    /// <summary>
    /// The number of consecutive id conflicts that this peer lost. The first may be with our own previous connection, which the hub still considered
    /// open.
    /// </summary>
    public int IdConflicts => _idConflicts;

    /// <summary>Whether the last loss was the first after a stable connection.</summary>
    public bool WasSteady => _failures == 1;

    /// <summary>Resets the backoff.</summary>
    public void Reset()
    {
        _failures = 0;
        _idConflicts = 0;
        _joinedAt = null;
    }

    /// <summary>The hub accepted us.</summary>
    public void Joined(MonotonicTime now) => _joinedAt = now;

    /// <summary>Records a move to another hub, whose connection does not count as stable yet.</summary>
    public void Left() => _joinedAt = null;

    /// <summary>
    /// Returns the delay after a connection was lost or could not be opened. A hub that accepts and soon closes counts as a failure too.
    /// </summary>
    public TimeSpan AfterLoss(MonotonicTime now)
    {
        ResetIfStable(policy.Steady(rivals: false), ref _failures, now);
        return policy.Pause(++_failures, random);
    }

    /// <summary>Returns the delay after the hub gave our id to another process.</summary>
    public TimeSpan AfterIdConflict(MonotonicTime now)
    {
        ResetIfStable(policy.Steady(rivals: true), ref _idConflicts, now);
        return policy.PauseForRival(++_idConflicts, random);
    }

    private void ResetIfStable(TimeSpan steady, ref int failures, MonotonicTime now)
    {
        if (_joinedAt is { } joined && now - joined >= steady)
            failures = 0;
        _joinedAt = null;
    }
}
