using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>
/// Tracks members whose link was lost or that do not respond, and floods a suspicion when their deadline passes. A live member refutes it.
/// </summary>
/// <remarks>
/// Every neighbour of a failed member suspects it. If fewer do so than it had, a neighbour has failed too, and may have been the only one to know of
/// further members. That calls for a roll call.
/// </remarks>
internal sealed class LostMembers(MeshContext mesh, MemberList members, RollCalls rollCalls, Random random, IActorRef router, IActorClock clock)
{
    private const int MaxUnreported = 16;

    // Time to reconnect to the hub. The random part also keeps the many members that the hub notifies from all sending a suspicion.
    private static readonly TimeSpan HubGracePeriod = TimeSpan.FromSeconds(15);

    private readonly MemberRules _rules = mesh.Settings.Members.Rules;
    private readonly RateLimit _requests = new(perSecond: 1, burst: 16);
    private readonly SortedDictionary<PeerId, Pending> _pending = [];
    private readonly SortedDictionary<PeerId, (Suspicion Suspicion, int Witnesses)> _suspected = [];
    private readonly SortedDictionary<PeerId, int> _unreported = [];      // lost while there was no link to flood on

    /// <summary>When the next suspicion is due; null if none is pending.</summary>
    public MonotonicTime? NextDeadline => _pending.Count == 0 ? null : _pending.Values.Min(pending => pending.Due);

    /// <summary>Schedules a suspicion after a grace period, in which the lost link may reopen.</summary>
    /// <param name="peer">The former neighbour.</param>
    /// <param name="witnesses">How many members should suspect it if it has failed alone.</param>
    public void AddLost(PeerId peer, int witnesses) =>
        _pending[peer] = new(clock.Now + (_rules.LinkGracePeriod * (1 + random.NextDouble())), witnesses, Unchanged: null);

    /// <summary>Schedules an immediate suspicion of a member that does not respond.</summary>
    public void AddUnresponsive(PeerId peer)
    {
        if (members.View.Knows(peer))
            _pending.TryAdd(peer, new Pending(clock.Now, Witnesses: 0, Unchanged: null));
    }

    /// <summary>Makes a member outside a partial view announce itself, by suspecting a version that no peer holds. The member refutes that.</summary>
    public void RequestAnnouncement(PeerId peer)
    {
        if (members.View.IsPartial && !members.View.Knows(peer) && _requests.TryTake(clock.Now))
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, new MemberNotice.Suspect(peer, Incarnation: 0, Sequence: 1).ToJson()));
    }

    /// <summary>Lets a new neighbour refute a suspicion that may never have reached it, unless it announces itself anyway.</summary>
    /// <remarks>The suspicion of a linked member does not time out, so it would last until the next periodic announcement.</remarks>
    public void RepeatSuspicion(MemberLink link)
    {
        // A leaf that was cut off gets its uplink's announcement again, and hundreds of leaves must not all flood.
        if (link.Role == LinkRole.Uplink || members.View.Find(link.Peer)?.Suspicion is null)
            return;
        clock.Once((link, nameof(RepeatSuspicion)), _rules.LinkGracePeriod, () =>
        {
            if (members.View.Find(link.Peer) is not { IsLinked: true, Suspicion: not null, Known: var known })
                return;
            var notice = new MemberNotice.Suspect(link.Peer, known.Incarnation, known.Sequence);
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, notice.ToJson()));
        });
    }

    /// <summary>Schedules a suspicion of a member that has left the hub, in case it had no link on which that is noticed.</summary>
    public void AddOffHub(PeerId peer)
    {
        if (members.View.Find(peer) is { IsLinked: false } member)
            _pending.TryAdd(peer, new Pending(clock.Now + (HubGracePeriod * (1 + (2 * random.NextDouble()))), Witnesses: 0, member.Known));
    }

    /// <summary>Cancels the suspicion of a peer that is linked again, and reports the losses that had to wait for a link.</summary>
    public void OnLinked(PeerId peer)
    {
        foreach ((PeerId lost, int witnesses) in _unreported)
            AddLost(lost, witnesses);
        _unreported.Clear();
        _pending.Remove(peer);
        _suspected.Remove(peer);
    }

    public void Clear()
    {
        _pending.Clear();
        _suspected.Clear();
        _unreported.Clear();
    }

    /// <summary>Suspects the members whose deadline has passed.</summary>
    /// <param name="hasNeighbours">Whether there are neighbours to flood the suspicion to.</param>
    /// <param name="isServed">Whether this peer is a leaf, whose lost links indicate a fault of its own line rather than of the member.</param>
    public void Check(bool hasNeighbours, bool isServed)
    {
        MonotonicTime now = clock.Now;
        foreach ((PeerId peer, Pending pending) in _pending.Where(pending => pending.Value.Due <= now).ToArray())
        {
            _pending.Remove(peer);
            if (members.View.Find(peer) is not { } member || members.View.Doubt(peer) is not { } notice)
                continue;

            bool isWorthFlooding = member.Suspicion is null && hasNeighbours;
            bool isObsolete = pending.Unchanged is { } known && (member.Known != known || !isWorthFlooding);
            if (isObsolete || (isServed && hasNeighbours))
                continue;

            members.View.Suspect(notice, mesh.Self, now);
            if (!hasNeighbours)
            {
                if (!isServed && _unreported.Count < MaxUnreported)
                    _unreported[peer] = pending.Witnesses;
                continue;
            }

            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, notice.ToJson(), Echo: true));
            if (pending.Witnesses > 1)
                _suspected[peer] = (member.Suspicion!, pending.Witnesses);
        }
    }

    /// <summary>Checks whether the members that have just been declared gone had all their witnesses.</summary>
    public void OnEnded(IReadOnlyCollection<PeerId> gone)
    {
        foreach ((PeerId peer, (Suspicion suspicion, int witnesses)) in _suspected.ToArray())
        {
            if (gone.Contains(peer) && suspicion.Suspecters < witnesses)
                rollCalls.Schedule();
            if (members.View.Find(peer)?.Suspicion != suspicion)
                _suspected.Remove(peer);
        }
    }

    /// <param name="Due">When to suspect the member.</param>
    /// <param name="Witnesses">How many members should suspect it.</param>
    /// <param name="Unchanged">If set, the suspicion is needed only while this is the member's version and no other peer suspects it.</param>
    private sealed record Pending(MonotonicTime Due, int Witnesses, KnownMember? Unchanged);
}
