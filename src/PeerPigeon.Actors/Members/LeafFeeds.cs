using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Passes to each leaf that this peer serves the membership notices that concern it. Leaves receive no floods of them.</summary>
internal sealed class LeafFeeds(MemberList members, MemberLinks links, OwnPresence own, IActorClock clock)
{
    private static readonly TimeSpan AnnouncementTimeout = TimeSpan.FromSeconds(30), MaxAnnouncementTimeout = TimeSpan.FromMinutes(4);

    private readonly SortedDictionary<PeerId, Feed> _feeds = [];

    public void OnLinkUp(MemberLink link)
    {
        SendOwn(link);
        AwaitAnnouncement(link, AnnouncementTimeout);
    }

    public void OnLinkDown(MemberLink link) => _feeds.Remove(link.Peer);

    public void Receive(MemberLink link, LinkControl.Interest interest)
    {
        if (!_feeds.TryGetValue(link.Peer, out Feed? feed))
        {
            feed = new(link);
            _feeds[link.Peer] = feed;
        }

        feed.Interests = new(interest.Selectors);
        feed.Unanswered = interest.Version;
        if (!clock.IsRunning(feed))
            clock.Once(feed, feed.Answers.Wait(clock.Now), () => Answer(feed));
    }

    /// <summary>Sends again the members that a leaf has removed although they are still listed here.</summary>
    public void Receive(MemberLink link, LinkControl.Departed removed)
    {
        if (_feeds.TryGetValue(link.Peer, out Feed? feed))
            link.Transfer.Enqueue(removed.Peers.Where(member => feed.Followed.Contains(member)));
    }

    /// <summary>Confirms the interests that had to wait for this peer's own directory.</summary>
    public void OnDirectoryComplete()
    {
        foreach (Feed feed in _feeds.Values.Where(feed => feed.Unanswered > 0))
            Answer(feed);
    }

    public void OnOwnAnnouncement()
    {
        foreach (MemberLink link in links.With(LinkRole.Leaf))
            SendOwn(link);
    }

    public void OnAlive(MemberAnnouncement member)
    {
        foreach (Feed feed in _feeds.Values)
        {
            if (feed.Followed.Contains(member.Id) || feed.TryFollow(member))
                feed.Link.Transfer.Enqueue([member.Id]);
        }
    }

    /// <summary>Passes a suspicion to the leaves that follow its subject, and to the subject itself, which has to refute it.</summary>
    public void OnSuspicion(PeerId subject, GossipFrame frame)
    {
        foreach (Feed feed in _feeds.Values.Where(feed => feed.Followed.Contains(subject)))
            Pass(feed.Link, frame);
        if (links.Find(subject) is { Role: LinkRole.Leaf } leaf)
            Pass(leaf, frame);
    }

    public void OnRollCall(GossipFrame frame)
    {
        foreach (Feed feed in _feeds.Values)
            Pass(feed.Link, frame);
    }

    public void OnGone(IReadOnlyCollection<PeerId> gone)
    {
        if (gone.Count == 0)
            return;
        foreach (Feed feed in _feeds.Values)
        {
            foreach (PeerId[] batch in gone.Where(member => feed.Followed.Remove(member)).Chunk(KnownMember.MaxCount))
                feed.Link.Transfer.Send(new LinkControl.Departed([.. batch]));
        }
    }

    private static void Pass(MemberLink leaf, GossipFrame frame) => leaf.Transfer.Send([new(frame.ToJson(), Left: 0)]);

    // Leaves take no part in the comparison of member lists, which repairs a lost announcement of any other member.
    private void AwaitAnnouncement(MemberLink leaf, TimeSpan timeout) => clock.Once((this, leaf.Peer), timeout, () =>
    {
        if (!links.IsOpen(leaf) || members.View.Find(leaf.Peer) is not null)
            return;
        leaf.Transfer.Send(new LinkControl.Departed([]));
        if (timeout < MaxAnnouncementTimeout)
            AwaitAnnouncement(leaf, 2 * timeout);
    });

    private void SendOwn(MemberLink leaf)
    {
        if (own.Handed is { } announcement)
            leaf.Transfer.Send([announcement]);
    }

    private void Answer(Feed feed)
    {
        if (!links.IsOpen(feed.Link))
            return;
        feed.Answers.TryTake(clock.Now);
        LinkControl.MembersEnd? end = null;
        if (members.Directory == DirectoryState.Complete && feed.Unanswered > 0)
        {
            end = new(IsComplete: true, members.Estimate, feed.Unanswered);
            feed.Unanswered = 0;
        }

        feed.Link.Transfer.Enqueue(members.View.Entries.Select(member => member.Announcement).Where(IsNew).Select(member => member.Id), end);
        feed.Answered = feed.Interests;

        // The leaf may have dropped a followed member that had stopped matching.
        bool IsNew(MemberAnnouncement member) => feed.TryFollow(member) || MatchesAgain(member);

        bool MatchesAgain(MemberAnnouncement member) =>
            feed.Followed.Contains(member.Id) && !feed.Answered.Matches(member) && feed.Interests.Matches(member);
    }

    /// <summary>The state of a leaf that uses this peer as its directory.</summary>
    private sealed class Feed(MemberLink link)
    {
        public MemberLink Link => link;

        public MemberInterests Interests { get; set; } = MemberInterests.None;

        /// <summary>The interests for which the members were last selected.</summary>
        public MemberInterests Answered { get; set; } = MemberInterests.None;

        /// <summary>The members that the leaf was sent. It gets their notices until they depart, even if their profiles no longer match.</summary>
        public HashSet<PeerIdentity> Followed { get; } = [];

        /// <summary>The version of the interest that has not been confirmed yet, or 0.</summary>
        public long Unanswered { get; set; }

        /// <summary>Paces the answers, because each matches the interest against every member.</summary>
        public RateLimit Answers { get; } = new(perSecond: 2, burst: 16);

        public bool TryFollow(MemberAnnouncement member)
        {
            if (member.Id.SameBytes(link.Peer) || Followed.Contains(member.Id) || !Interests.Matches(member))
                return false;

            return Followed.Add(member.Id);
        }
    }
}
