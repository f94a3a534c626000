using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>
/// Finds members that vanished together with all their neighbours, as in a partition. A roll call makes every member announce itself, and shortens
/// the leases of all, so that those which stay silent expire.
/// </summary>
internal sealed class RollCalls(
    MeshContext mesh, MemberList members, OwnPresence own, LinkQueues queues, Random random, IActorRef router, IActorClock clock)
{
    // Several members see the same evidence, and the first to act spares the others.
    private static readonly TimeSpan Jitter = TimeSpan.FromSeconds(5);

    // An answer can overtake the roll call, or be delayed on a slow line.
    private static readonly TimeSpan Overtaking = TimeSpan.FromSeconds(10), Delay = TimeSpan.FromSeconds(30);

    private MonotonicTime _nextAt;

    /// <summary>Raised with the frame of each roll call that this peer takes part in.</summary>
    public event Action<GossipFrame>? Started;

    // Spreads the announcements so that their rate does not depend on the network size.
    private TimeSpan Period => mesh.Settings.Members.Rules.Frequent.PauseFor(members.Estimate) / 2;

    /// <summary>Floods a roll call soon, unless another member does so first.</summary>
    public void Schedule()
    {
        if (!clock.IsRunning(this))
            clock.Once(this, MonotonicTime.Later(_nextAt, clock.Now) - clock.Now + (Jitter * random.NextDouble()), Flood);
    }

    /// <summary>Handles a verified roll call, including this peer's own.</summary>
    /// <param name="isServed">Whether this peer is a leaf, which learns the result from its uplink.</param>
    public void Receive(MemberNotice.RollCall call, GossipFrame frame, bool isServed)
    {
        // The lower limit keeps a hostile member from making all others announce themselves continuously.
        MonotonicTime now = clock.Now;
        TimeSpan period = Period;
        var within = TimeSpan.FromTicks(Math.Max(call.Within * TimeSpan.TicksPerMillisecond, period.Ticks / 2));
        clock.Cancel(this);
        _nextAt = now + period;
        own.AnnounceWithin(within);
        if (isServed)
            return;
        foreach (MemberEntry member in members.View.Entries)
        {
            if (member.AnnouncedAt < now - Overtaking)
                member.LimitLease((now + (within > period ? within : period) + Delay));
        }

        Started?.Invoke(frame);
    }

    private void Flood()
    {
        // The answers would add to the congestion, and come too late.
        if (queues.IsCongested)
        {
            clock.Once(this, Delay, Flood);
            return;
        }

        var call = new MemberNotice.RollCall((long)Math.Clamp(Period.TotalMilliseconds, 1, MemberNotice.MaxLease));
        if (!own.IsAway && own.IsProven)
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, call.ToJson(), Echo: true));
    }
}
