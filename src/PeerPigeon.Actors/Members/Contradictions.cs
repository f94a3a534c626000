using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Floods suspicions of members that others list, although this peer has seen them depart. A member that is running refutes them.</summary>
internal sealed class Contradictions(MemberList members, LinkQueues queues, Random random, IActorRef router, IActorClock clock)
{
    // The member's neighbours correct it at once if they remember it. Otherwise, the first suspicion suppresses those of the other peers.
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(4), Spread = TimeSpan.FromSeconds(10);

    /// <summary>Suspects those of the members whose version is not newer than their tombstone.</summary>
    public void Send(ImmutableArray<KnownMember> listed)
    {
        if (!queues.IsCongested)
            Flood(listed);
    }

    /// <summary>A departed member has flooded an announcement whose incarnation is earlier than that of its tombstone.</summary>
    public void Schedule(KnownMember announced)
    {
        if (!clock.IsRunning(new TimerKey(announced.Id)))
            clock.Once(new TimerKey(announced.Id), MinDelay + (Spread * random.NextDouble()), () => OnDue(announced));
    }

    /// <summary>Another peer has notified the member of its later incarnation.</summary>
    public void Cancel(PeerId member) => clock.Cancel(new TimerKey(member));

    // While floods wait in queues, one suspicion would not suppress the others.
    private void OnDue(KnownMember announced)
    {
        if (queues.IsLineDelayed)
            Schedule(announced);
        else
            Flood([announced]);
    }

    private void Flood(ImmutableArray<KnownMember> listed)
    {
        foreach (MemberNotice.Suspect suspicion in members.View.Contradict(listed, clock.Now))
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, suspicion.ToJson()));
    }

    private sealed record TimerKey(PeerIdentity Member);
}
