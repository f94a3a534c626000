using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Tracks members whose link was lost or that do not respond, and floods a suspicion when their deadline passes. A live member refutes it.
/// </summary>
internal sealed class LostMembers(MeshContext mesh, MemberList members, Random random, IActorRef router, IActorClock clock)
{
    private readonly TimeSpan _gracePeriod = mesh.Settings.Members.Rules.LinkPatience;
    private readonly SortedDictionary<PeerId, DateTimeOffset> _suspectAt = [];

    /// <summary>When the next suspicion is due; null if none is pending.</summary>
    public DateTimeOffset? NextDeadline => _suspectAt.Count == 0 ? null : _suspectAt.Values.Min();

    /// <summary>Schedules a suspicion after a grace period, in which the lost link may reopen.</summary>
    public void AddLost(PeerId peer) => _suspectAt[peer] = clock.Now + (_gracePeriod * (1 + random.NextDouble()));

    /// <summary>Schedules an immediate suspicion of a member that does not respond.</summary>
    public void AddUnresponsive(PeerId peer)
    {
        if (members.View.Knows(peer))
            _suspectAt.TryAdd(peer, clock.Now);
    }

    /// <summary>Cancels the pending suspicion, because the peer is linked again.</summary>
    public void Remove(PeerId peer) => _suspectAt.Remove(peer);

    public void Clear() => _suspectAt.Clear();

    /// <summary>Suspects the members whose deadline has passed.</summary>
    /// <param name="hasNeighbours">Whether there are neighbours to flood the suspicion to.</param>
    public void Check(bool hasNeighbours)
    {
        DateTimeOffset now = clock.Now;
        foreach ((PeerId peer, DateTimeOffset due) in _suspectAt.ToArray())
        {
            if (due > now)
                continue;
            _suspectAt.Remove(peer);
            if (members.View.Doubt(peer) is not { } notice)
                continue;
            members.View.Suspect(notice, mesh.Self, now);
            if (hasNeighbours)
                router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, notice.ToJson()));
        }
    }
}
