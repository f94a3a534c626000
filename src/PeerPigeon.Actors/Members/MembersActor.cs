using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Runs the membership protocol of one network: announces this peer, accepts the signed announcements of others, and detects members that are gone
/// (docs/internals/algorithms.md, "Members").
/// </summary>
/// <remarks>
/// <see cref="MemberView"/> holds the members, and <see cref="AnnouncePlan"/> decides when to announce. The router floods notices; neighbours also
/// exchange announcements, each with its origin's signature. Only verified notices are trusted, and each neighbour has a verification budget.
/// </remarks>
internal sealed class MembersActor : UntypedActor, IWithTimers
{
    // Refutations can take minutes to cross a congested network, and every false verdict causes further floods.
    private const int CongestedFactor = 20;

    // Beacons are flooded, so those of a member that has just joined can overtake its announcement by some rounds of gossip.
    private static readonly TimeSpan AnnouncementTime = TimeSpan.FromSeconds(6);

    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly IActorRef _router;
    private readonly ActorClock _clock;
    private readonly OwnHealth _health = new();
    private readonly MemberList _members;
    private readonly OwnPresence _own;
    private readonly LostMembers _lost;
    private readonly NameTakeovers _takeovers;
    private readonly MemberLinks _neighbours;
    private readonly LinkQueues _queues;
    private readonly RollCalls _rollCalls;
    private readonly DirectoryProgress _progress;
    private readonly LeaveNotices _leaveNotices;
    private readonly MemberDigests _digests;
    private readonly MemberSync _sync;
    private readonly LeafFeeds _leaves;
    private readonly LeafDirectory _uplinks;
    private readonly MembersTimer _timer;
    private readonly MemberNotices _notices;
    private readonly RosterWatch? _watch;
    private readonly KeyWatch _keyWatch;
    private LinkTable _links = LinkTable.Empty;
    private IReadOnlyList<string> _serverNames = [];

    /// <summary>Creates the actor, which announces nothing until the first link opens.</summary>
    /// <param name="mesh">The identity and settings of the local peer.</param>
    /// <param name="network">The network.</param>
    /// <param name="router">Floods outgoing notices and delivers incoming ones.</param>
    /// <param name="application">The mesh actor, which is notified of member changes.</param>
    public MembersActor(MeshContext mesh, NetworkName network, IActorRef router, IActorRef application)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        _mesh = mesh;
        _network = network;
        _router = router;
        _clock = new ActorClock(this, mesh.ClockOf(Context));
        Random random = mesh.Ports.NewRandom();
        MembersSettings settings = mesh.Settings.Members;
        _members = new(mesh, network, random, _clock);
        _members.Add(application);
        _neighbours = new(settings, _members, _clock);
        _queues = mesh.Sending.Queues;

        // Only a lease can expire a peer without a key, and the defence against idle links judges them by the announcements that they carry.
        MemberRules own = mesh.Ports.Key is null || mesh.Settings.Topology.RequiresRelaying ? settings.Rules.Frequent : settings.Rules;
        ManagedNetwork? managed = mesh.ManagedIn(network);
        ProfileEncryption profiles = new(mesh.Ports.Networks?.Find(network));
        AnnouncedBuckets? buckets = mesh.IsFallbackNetwork ? null : mesh.Settings.Documents.Buckets.Announce(mesh.Ports.Networks?.Find(network));
        _own = new(mesh, own, random, _members, _health, profiles, router, _clock, buckets);
        _rollCalls = new(mesh, _members, _own, _queues, random, router, _clock);
        _lost = new(mesh, _members, _rollCalls, random, router, _clock);
        _takeovers = new(settings.Rules, _members, _own, _neighbours, _queues, router, _clock);
        _progress = new(_members, _neighbours, _clock);
        Contradictions contradictions = new(_members, _queues, random, router, _clock);
        _leaveNotices = new(mesh.Settings, _members, _neighbours, _queues, _clock);
        _digests = new(mesh, _members, _own, _rollCalls, contradictions, _leaveNotices, _clock);
        _sync = new(settings, _members, _neighbours, _own, _digests, _progress, _queues, _clock);
        _leaves = new(_members, _neighbours, _own, _clock);
        _uplinks = new(mesh, _members, _neighbours, _own, _progress, _clock);
        _timer = new(_members, _own, _lost, _queues, () => TimeoutFactor, OnDue, _clock);
        MembersContext context = new(mesh, _members, _neighbours, router, Context.Parent, managed, _clock);
        NoticeVerifier verifier = new(mesh, _neighbours, Context.Parent, _clock);
        SuspicionNotices suspicions = new(context, verifier, _own, _leaves, _rollCalls, _progress, contradictions, _takeovers);
        _notices = new(context, verifier, suspicions, _own, _leaves, _progress, contradictions, _leaveNotices, profiles);
        _watch = RosterWatch.Start(managed, Self);
        _keyWatch = new KeyWatch(network.IsPrivate ? mesh.Ports.Networks : null, Self);
        _members.Changed += _sync.OnChanged;
        _progress.Completed += _leaves.OnDirectoryComplete;
        _rollCalls.Started += _leaves.OnRollCall;
        _takeovers.Replaced += OnReplaced;
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NetworkRouterProtocol.Heard m: _notices.Receive(m); break;
            case Told m: OnControl(m); break;
            case LinkTable m: OnLinks(m, _links); break;
            case Resume: OnLinks(_links, LinkTable.Empty); break;
            case Doubt m: OnUnresponsive(m.Peer); break;
            case LeftHub m: OnLeftHub(m.Peer); break;
            case AtHub m: _takeovers.OnAtHub(m.Peer); break;
            case RemotePeerProtocol.ProbeOverdue m: _takeovers.OnLinkFailed(m.Peer); break;
            case Expect m: OnExpect(m); break;
            case Need m: OnNeed(m.Selector); break;
            case Depart m: OnDepart(m); break;
            case MayHaveMerged m: ReviewLeader(m.Leader, AnnouncementTime); break;
            case NetworkRouterProtocol.Flooded m: OnFlooded(m.Frame); break;
            case ProfileProtocol.SetProfile m: _own.SetProfile(m.Profile); break;
            case Subscribe m: OnSubscribe(m); break;
            case RosterProtocol.Changed: OnRosterChanged(_mesh.Ports.Managed!); break;
            case KeyWatch.Rotated: OnKeyRotated(); break;
            case Terminated m: _members.Unsubscribe(m.ActorRef); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }

        _takeovers.Review();
        _timer.Arm();
        _members.SchedulePublish();
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private IActorRef? Sessions => _mesh.ReceiverOf(UnicastKind.Session);

    private int TimeoutFactor => _queues.IsCongested ? CongestedFactor : _health.Factor(_neighbours.Count, _clock.Now);

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, IActorRef router, IActorRef application) =>
        ActorFactory<MembersActor>.Props(() => new MembersActor(mesh, network, router, application));

    /// <inheritdoc />
    protected override void PreStart()
    {
        _router.Tell(new NetworkRouterProtocol.Serve(Subtypes.Member, Self));
        Sessions?.Tell(new ProfileProtocol.NetworkStarted(_network, _mesh.IsFallbackNetwork, _router, Self, Context.Parent));
        _progress.Review();
        FollowAllAsAdmin();
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _watch?.Stop();
        _keyWatch.Stop();
    }

    private void OnKeyRotated()
    {
        _notices.ReadMissingProfiles();
        _own.AnnounceWithNewKey();
    }

    // Every member learns of a removal from the roster, so none has to suspect the removed one.
    private void OnRosterChanged(ManagedNetwork managed)
    {
        Roster roster = managed.Roster;
        if (!roster.ServerNames.SequenceEqual(_serverNames))
            _members.Invalidate();
        _serverNames = roster.ServerNames;
        FollowAllAsAdmin();
        _members.Remove([.. _members.View.Entries.Select(member => member.Announcement.Id).Where(id => !roster.IsMember(id))]);
        foreach (MemberEntry member in _members.View.Entries)
        {
            if (member.Announcement.Profile is not { } before || ReferenceEquals(managed.Access.Prove(member.Announcement.Id, before), before))
                continue;
            member.SetProfile(managed.Access.Prove(member.Announcement.Id, before));
            _members.Invalidate();
            _leaves.OnAlive(member.Announcement);
        }
    }

    // The member table of an admin is complete, also if it is a leaf.
    private void FollowAllAsAdmin()
    {
        if (_mesh.Settings.NodeType == NodeType.Leaf && _mesh.ManagedIn(_network)?.Roster.IsAdmin(_mesh.Self) == true)
            _uplinks.Need(MemberSelector.All);
    }

    // While the servers are down, a member that serves a leaf links with the members that the leaf names.
    private void OnInterest(MemberLink link, LinkControl.Interest interest)
    {
        _leaves.Receive(link, interest);
        if (_mesh.Settings.NodeType == NodeType.Server)
            return;
        foreach (MemberSelector selector in interest.Selectors.Where(selector => selector.Id is not null || selector.Name is not null))
            Context.Parent.Tell(new NetworkProtocol.MembersWanted(selector));
    }

    private void OnControl(Told received)
    {
        if (_neighbours.Find(received.Peer) is not { } link)
            return;
        link.ReceivedAt = _clock.Now;
        switch (received.Control, link.Role)
        {
            case (LinkControl.Announcements m, _): OnAnnouncements(link, m); break;
            case (LinkControl.KnownMembers m, LinkRole.Peer): _digests.Receive(link, m); break;
            case (LinkControl.MembersHash m, LinkRole.Peer): _sync.Receive(link, m); break;
            case (LinkControl.MembersEnd m, LinkRole.Peer): _sync.Receive(link, m); break;
            case (LinkControl.Interest m, LinkRole.Leaf): OnInterest(link, m); break;
            case (LinkControl.Departed m, LinkRole.Leaf): _leaves.Receive(link, m); break;
            case (LinkControl.MembersEnd m, LinkRole.Uplink): _uplinks.Receive(link, m); break;
            case (LinkControl.Departed m, LinkRole.Uplink): _uplinks.Receive(link, m); break;
            default: _mesh.Counters.Drop(DropReason.UnknownType); break;
        }
    }

    private void OnAnnouncements(MemberLink link, LinkControl.Announcements announcements)
    {
        long before = _members.View.Version;
        foreach (HandedAnnouncement handed in announcements.Handed)
            _notices.Receive(handed, link.Peer, _network);
        if (_members.View.Version != before)
            _sync.OnProgress(link);
    }

    private void OnFlooded(GossipFrame frame)
    {
        MemberNotice.TryRead(frame.Content, out MemberNotice? notice, out _);
        switch (notice)
        {
            case MemberNotice.Alive alive:
                _own.Announced(frame, alive);
                _leaves.OnOwnAnnouncement();
                break;
            case MemberNotice.Suspect suspect:
                _leaves.OnSuspicion(suspect.Peer, frame);
                break;
            case MemberNotice.RollCall call:
                _rollCalls.Receive(call, frame, _uplinks.IsServed);
                break;
        }
    }

    private void OnLinks(LinkTable links, LinkTable before)
    {
        _links = links;
        foreach (LinkChange change in links.ChangesSince(before))
        {
            if (change is LinkChange.Identified identified && identified.Capabilities.Contains(Capabilities.Members))
                OnLinkUp(change.Entry);
            else if (change is LinkChange.Closed closed)
                OnLinkDown(closed.Closure);
        }
    }

    private void OnLinkUp(LinkEntry up)
    {
        // A link is identified again by the neighbour's hello, and when the network resumes.
        if (_neighbours.Find(up.Peer)?.IsSame(up) == true)
        {
            _own.Arrive();
            return;
        }

        OnLinkDown(new LinkClosure(up.Peer, LinkReasons.Replaced));
        _lost.OnLinked(up.Peer);
        MemberLink link = _neighbours.Add(up);
        _members.View.Linked(up.Peer);
        switch (link.Role)
        {
            case LinkRole.Peer: _sync.OnLinkUp(link); _leaveNotices.OnLinkUp(link); break;
            case LinkRole.Leaf: _leaves.OnLinkUp(link); break;
            case LinkRole.Uplink: _uplinks.OnLinkUp(link); break;
        }

        _lost.RepeatSuspicion(link);
        _progress.OnLinkUp();
        _own.HoldsRecords = !_uplinks.IsServed;
        _own.Arrive();
    }

    private void OnLinkDown(LinkClosure down)
    {
        if (_neighbours.Remove(down.Peer) is not { } link)
            return;
        _members.View.Unlinked(down.Peer);
        _sync.OnLinkDown(link);
        _leaves.OnLinkDown(link);
        if (down.IsLost)
            _takeovers.OnLinkFailed(down.Peer);

        // Among hundreds of leaves some link is always lost, which does not indicate a fault of this peer's line.
        if (down.IsLost && link.Role != LinkRole.Leaf)
            _health.Worsen(_clock.Now);

        // A leaf gets no floods, so the goodbye is its uplink's leave notice. A server's leaves are not among its witnesses.
        if (link.Role == LinkRole.Uplink && down.Reason == LinkReasons.LeftNetwork && !_own.IsAway)
            _members.Remove([down.Peer]);
        else if (down.MayBeGone && !_own.IsAway && _mesh.ManagedIn(_network)?.Roster.IsMember(down.Peer) != false)
            _lost.AddLost(down.Peer, link.IsServer ? int.MaxValue : Math.Min(down.RemoteLinks, _mesh.Settings.Members.Rules.Suspecters));
        _uplinks.OnLinkDown(link);
        if (_neighbours.Count == 0)
            OnLastLinkClosed();
    }

    // A peer that left forgets all members. A peer that only lost its links keeps them for a few minutes.
    private void OnLastLinkClosed()
    {
        _own.Pause();
        _members.Unconfirm();
        _progress.OnLastLinkClosed();
        if (!_own.IsAway)
            return;
        _lost.Clear();
        _members.Clear();
    }

    private void OnExpect(Expect expect)
    {
        _members.IsSmall = expect.IsSmall;
        _progress.Expected = expect.Members;
        Sessions?.Tell(new ProfileProtocol.Counted(_network, expect));
    }

    private void OnNeed(MemberSelector selector)
    {
        _uplinks.Need(selector);
        if (selector.Id is { } member && !_uplinks.IsServed)
            _lost.RequestAnnouncement(member.Id);
    }

    private void OnLeftHub(PeerId peer)
    {
        _takeovers.OnLeftHub(peer);
        if (!_uplinks.IsServed)
            _lost.AddOffHub(peer);
    }

    private void OnUnresponsive(PeerId peer)
    {
        if (_neighbours.Find(peer) is not null)
            Context.Parent.Tell(new ProbeWanted(peer));
        else
            _lost.AddUnresponsive(peer);
    }

    private void ReviewLeader(PeerId leader, TimeSpan after) => _clock.Once(nameof(ReviewLeader), after, () => OnNewLeader(leader));

    private void OnNewLeader(PeerId leader)
    {
        // A listed leader has succeeded one that is gone, or has just joined, or the member lists of two components have already merged.
        if (leader.SameBytes(_mesh.Self) || _members.View.Find(leader)?.IsSound(_clock.Now) == true)
            return;

        // On a congested line, late beacons look like one merge after another.
        if (_queues.IsCongested)
            ReviewLeader(leader, LinkQueues.MaxWait);
        else
            _own.MayHaveMerged();
    }

    private void OnDepart(Depart depart)
    {
        _own.Depart(hasNeighbours: _neighbours.Count > 0, depart.IsFallback);
        _lost.Clear();
        Sender.Tell(new Departed());
    }

    private void OnSubscribe(Subscribe subscribe)
    {
        if (_members.Subscribe(subscribe.Listener))
            Context.Watch(subscribe.Listener);
    }

    private void OnDue()
    {
        _own.AnnounceIfDue();
        _lost.Check(hasNeighbours: _neighbours.Count > 0, isServed: !_own.HoldsRecords);
        ImmutableArray<PeerId> gone = _members.View.End(TimeoutFactor, _clock.Now);
        _lost.OnEnded(gone);
        OnGone(gone);
    }

    private void OnReplaced(MemberAnnouncement member)
    {
        // Only a server would have noticed the leaves that failed with it.
        if (member.Notice.Capabilities.Contains(Capabilities.Server) && !_uplinks.IsServed)
            _rollCalls.Schedule();
        OnGone([member.Id]);
    }

    private void OnGone(ImmutableArray<PeerId> gone)
    {
        _members.AddGone(gone);
        _leaves.OnGone(gone);
        _uplinks.OnEnded(gone);
        foreach (PeerId member in gone)
            _own.OnRingChanged(member);
    }
}
