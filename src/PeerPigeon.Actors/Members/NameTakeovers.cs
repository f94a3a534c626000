using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>
/// Removes a killed member as soon as another claims its name. A member without state restarts with a new id, so the name would otherwise be
/// ambiguous until the suspicion of the old id ends.
/// </summary>
/// <remarks>
/// Only neighbours can tell that a member has left the hub and does not answer, so they flood a report. A member that still has a working link
/// refutes it. Without a successor, a report removes no member, and failure detection takes its usual course.
/// </remarks>
internal sealed class NameTakeovers(
    MemberRules rules, MemberList members, OwnPresence own, MemberLinks links, LinkQueues queues, IActorRef router, IActorClock clock)
{
    private static readonly TimeSpan TransitTime = TimeSpan.FromMilliseconds(250);

    // A report can overtake the member's last announcement, which then looks like a refutation. Keeping the report for that version instead would
    // let a hostile member report a refutation in advance.
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromMilliseconds(500);

    private readonly SortedDictionary<PeerIdentity, MonotonicTime> _reportedAt = [];

    /// <summary>Raised for a member that was removed in favour of its successor.</summary>
    public event Action<MemberAnnouncement>? Replaced;

    private TimeSpan RefutationTime => rules.RefutePause + TransitTime;

    public void OnAtHub(PeerId peer) => FindReplaceable(peer)?.HasLeftHub = false;

    public void OnLeftHub(PeerId peer)
    {
        MemberEntry? member = FindReplaceable(peer);
        member?.HasLeftHub = true;
        if (member is { HasFailedLink: true, IsLinked: false })
            OnLinkFailed(peer);
    }

    /// <summary>Reports a neighbour whose link is lost or silent, if it has left the hub and has not been reported yet.</summary>
    public void OnLinkFailed(PeerId peer)
    {
        MemberEntry? member = FindReplaceable(peer);
        member?.HasFailedLink = true;
        if (own.IsAway || member is not { HasLeftHub: true, IsSilent: false, Known: var known })
            return;
        var report = new MemberNotice.Suspect(known.Id, known.Incarnation, known.Sequence) { HasLeftHub = true };
        Receive(report);
        Flood(member, report);
        clock.Once(report, RepeatAfter, () => Flood(member, report));
    }

    /// <summary>Records a verified report.</summary>
    public SuspicionVerdict Receive(MemberNotice.Suspect report)
    {
        if (FindReplaceable(report.Peer) is not { } member)
            return SuspicionVerdict.Unknown;
        if (member.Known.IsNewerThan(new KnownMember(report.Peer, report.Incarnation, report.Sequence)))
            return SuspicionVerdict.Refuted;
        if (member.IsSilent)
            return SuspicionVerdict.Known;
        member.IsSilent = true;
        _reportedAt[report.Peer] = clock.Now;
        clock.Once(member, RefutationTime, Review);
        return member.IsLinked ? SuspicionVerdict.Linked : SuspicionVerdict.Noted;
    }

    /// <summary>Removes the reported members that have a successor by now, and forgets the reports that no longer hold.</summary>
    public void Review()
    {
        if (_reportedAt.Count == 0)
            return;
        foreach ((PeerIdentity peer, MonotonicTime reportedAt) in _reportedAt.ToArray())
        {
            if (members.View.Find(peer.Id) is { IsSilent: true } member)
                Review(member, clock.Now - reportedAt);
            else
                _reportedAt.Remove(peer);
        }
    }

    private void Flood(MemberEntry member, MemberNotice.Suspect report)
    {
        if (member.IsSilent && links.Count > 0)
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, report.ToJson(), Echo: true));
    }

    private void Review(MemberEntry member, TimeSpan age)
    {
        // On a congested line, the refutation may still be in a queue.
        bool isUnrefuted = age >= RefutationTime && !queues.IsCongested;
        bool mayAnswer = member is { IsLinked: true, HasFailedLink: false };
        if (isUnrefuted && !mayAnswer && HasSuccessor(member))
        {
            members.View.DeclareGone(member);
            Replaced?.Invoke(member.Announcement);
        }
        else if (age >= rules.SuspicionMax && member.Suspicion is null)
        {
            member.IsSilent = false;      // it has kept its links, and has only missed the report
        }
        else if (!clock.IsRunning(member))
        {
            clock.Once(member, RefutationTime, Review);
        }
    }

    private bool HasSuccessor(MemberEntry member)
    {
        string? name = member.Announcement.Profile?.Name;
        MonotonicTime now = clock.Now;
        return members.View.Entries.Where(other => other.IsSound(now)).Select(other => other.Announcement.Profile?.Name)
            .Append(own.Name).Contains(name, Labels.NameComparer);
    }

    // A member with state returns with its own id, so another claimant of its name is not its successor.
    private MemberEntry? FindReplaceable(PeerId peer) =>
        members.View.Find(peer) is { Announcement.Profile: { Name: not null, HasState: false } } member ? member : null;
}
