using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Sends digests of the member list to neighbours in the overlay, and answers theirs with the announcements that they lack.</summary>
internal sealed class MemberDigests(
    MeshContext mesh, MemberList members, OwnPresence own, RollCalls rollCalls, Contradictions contradictions, LeaveNotices leaveNotices,
    IActorClock clock)
{
    private static readonly TimeSpan MinAnswerInterval = TimeSpan.FromSeconds(5);

    // A neighbour may have a larger directory than this peer, but not an unbounded one.
    private readonly int _maxDigest = Math.Max(16_384, 2 * mesh.Settings.Members.Rules.Directory);

    public void Send(MemberLink link)
    {
        MemberView view = members.View;
        IEnumerable<KnownMember> known = view.Confirmed();
        KnownMember[][] parts = [.. (own.Known is { } self ? known.Append(self) : known).Chunk(KnownMember.MaxCount).DefaultIfEmpty([])];
        foreach (KnownMember[] part in parts[..^1])
            link.Transfer.Send(new LinkControl.KnownMembers([.. part], []) { HasMore = true });
        link.Transfer.Send(new LinkControl.KnownMembers([.. parts[^1]], view.LastGone()));
    }

    public void Receive(MemberLink link, LinkControl.KnownMembers part)
    {
        link.Digest.AddRange(part.Known.Take(_maxDigest - link.Digest.Count));
        if (part.HasMore)
            return;
        var digest = new LinkControl.KnownMembers([.. link.Digest], part.Gone);
        link.Digest.Clear();

        TimeSpan wait = link.AnsweredAt + MinAnswerInterval - clock.Now;
        if (wait <= TimeSpan.Zero)
            Answer(link, digest);
        else
            clock.Once(link, wait, () => Answer(link, digest));      // it waits for the answer, and does not ask again
    }

    public void Forget(MemberLink closed) => clock.Cancel(closed);

    private void Answer(MemberLink link, LinkControl.KnownMembers digest)
    {
        MemberView view = members.View;
        MonotonicTime now = clock.Now;
        link.Answers++;
        bool isEarlyAnswer = link is { HasAskedEarly: true, Answers: 1 };
        if (!isEarlyAnswer)
            link.AnsweredAt = now;
        ImmutableArray<KnownMember> listed = leaveNotices.Correct(link, digest.Known);
        if (view.HasManyDeparted(listed))
            rollCalls.Schedule();
        else
            contradictions.Send(listed);

        ImmutableArray<HandedAnnouncement> missing = view.LackedBy(link.Peer, [.. digest.Known, .. digest.Gone], now);
        link.Transfer.Stop();
        link.Transfer.Send(own.LackedBy(digest) is { } announcement ? missing.Insert(0, announcement) : missing);
        IEnumerable<MemberEntry> directory = link.KeepsDirectory ? view.DirectoryLackedBy(link.Peer, digest, now) : [];
        link.Transfer.Enqueue(
            directory.Where(member => !missing.Contains(MemberExchange.HandOn(member, now))).Select(member => member.Announcement.Id),
            new LinkControl.MembersEnd(members.Directory == DirectoryState.Complete, members.Estimate));
    }
}
