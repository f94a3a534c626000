using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>
/// The timer of the <see cref="MembersActor"/>. It fires at the earliest deadline: an announcement, a suspicion or the expiry of a lease.
/// </summary>
internal sealed class MembersTimer(
    MemberList members, OwnPresence own, LostMembers lost, LinkQueues queues, Func<int> timeoutFactor, Action onDue, IActorClock clock)
{
    private MonotonicTime _armedFor = MonotonicTime.MaxValue;

    /// <summary>Reschedules the timer if a deadline moved earlier. Leases only grow, so most notices leave the timer unchanged.</summary>
    public void Arm()
    {
        MonotonicTime? nextEnd = members.View.NextEnd(timeoutFactor());
        MonotonicTime? earliest = MonotonicTime.Earlier(own.NextDeadline, MonotonicTime.Earlier(lost.NextDeadline, nextEnd));

        // The timeouts shrink again when the congestion ends.
        if (queues.IsCongested)
            earliest = MonotonicTime.Earlier(earliest, clock.Now + LinkQueues.MaxWait);
        if (earliest is not { } next || next >= _armedFor)
            return;
        _armedFor = next;
        clock.Once("due", next - clock.Now, () =>
        {
            _armedFor = MonotonicTime.MaxValue;
            onDue();
        });
    }
}
