using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Base.Sending;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Internal.Overlay.Members;

/// <summary>
/// The timer of the <see cref="MembersActor"/>. It fires at the earliest deadline: an announcement, a suspicion or the expiry of a lease.
/// </summary>
internal sealed class MembersTimer(
    MemberList members, OwnPresence own, LostMembers lost, LinkQueues queues, Func<int> timeoutFactor, Action onDue, IActorClock clock)
{
    private DateTimeOffset _armedFor = DateTimeOffset.MaxValue;

    /// <summary>Reschedules the timer if a deadline moved earlier. Leases only grow, so most notices leave the timer unchanged.</summary>
    public void Arm()
    {
        DateTimeOffset? earliest = Times.Earlier(own.NextDeadline, Times.Earlier(lost.NextDeadline, members.View.NextEnd(timeoutFactor())));

        // The timeouts shrink again when the congestion ends.
        if (queues.IsCongested)
            earliest = Times.Earlier(earliest, clock.Now + LinkQueues.MaxWait);
        if (earliest is not { } next || next >= _armedFor)
            return;
        _armedFor = next;
        clock.Once("due", next - clock.Now, () =>
        {
            _armedFor = DateTimeOffset.MaxValue;
            onDue();
        });
    }
}
