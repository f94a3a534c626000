using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The members of one network that announce a profile, including this peer. It resolves names, tags and topics to members.</summary>
/// <remarks>A member that disappears is kept for <c>messaging.backlog-age</c>, so that a short outage loses none of its messages.</remarks>
internal sealed class ServiceDirectory(NetworkContext network, OverlayView view)
{
    private const int MaxAbsent = 1024;
    private static readonly TimeSpan ExchangeTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AnnouncementTime = TimeSpan.FromMilliseconds(300);

    // How long a run that is known only from its session counts as present, while its announcement is on its way.
    private static readonly TimeSpan IntroductionTime = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<PeerIdentity, MemberQueue> _members = [];
    private readonly SortedDictionary<PeerIdentity, (MemberProfile Profile, MonotonicTime Until)> _introduced = [];
    private ImmutableArray<MemberFact> _facts = [];
    private TopicIndex<(TopicInterest Interest, MemberQueue Member)>? _groups;
    private TopicIndex<MemberQueue>? _subscribers;
    private TopicIndex<MemberQueue>? _handlers;
    private ILookup<string?, MemberQueue>? _names;
    private MonotonicTime _exchangingUntil;
    private DirectoryState _state;
    private MemberInterests? _coverage;
    private MemberInterests _needed = MemberInterests.None;

    /// <summary>Raised for another member's new profile, with the version that was known before, or 0.</summary>
    public event Action<MemberQueue, long>? ProfileChanged;

    /// <summary>Raised after the member list has changed.</summary>
    public event Action? Changed;

    public IEnumerable<MemberQueue> Members => _members.Values;

    /// <summary>The members that have announced themselves, with or without a profile.</summary>
    public ImmutableArray<MemberFact> Facts => _facts;

    public DirectoryErrors Errors => field ??= new(network, this);

    public ExpectedMembers Expected { get; } = new(network);

    public AbsentMembers Absent => field ??= new(network, this, view);

    /// <summary>The size of the network as far as the member list shows it, including this peer.</summary>
    public int Estimate { get; private set; } = 1;

    /// <summary>Whether the network may have members that this peer does not know yet.</summary>
    public bool MayLackMembers => Expected.AreAway || !(IsComplete || Expected.AreAllKnown);

    /// <summary>Whether a leaf gets the announcements of all members.</summary>
    public bool FollowsAll => _coverage?.Covers(MemberSelector.All) != false;

    /// <summary>Whether a member that has a session with this peer can be missing from its list.</summary>
    public bool MayLackClients => IsPartial || !FollowsAll;

    public bool IsPending => _state == DirectoryState.Pending;

    public bool IsDisconnected => _state == DirectoryState.Disconnected;

    public bool IsComplete => _state == DirectoryState.Complete;

    /// <summary>Whether the network may have members without a profile that are not among the <see cref="Facts"/>.</summary>
    public bool IsPartial { get; private set; }

    public bool IsLeaf => network.Context.Mesh.Settings.NodeType == NodeType.Leaf;

    private IEnumerable<MemberQueue> Runs => Members.Concat(Members.Select(member => member.Displaced).OfType<MemberQueue>());

    /// <summary>Whether all reachable members that match a selection are known. A leaf begins to learn them.</summary>
    public DirectoryState Learn(To to, string? topic) =>
        IsLeaf || Absent.MayWant ? Learn(to.ToSelector(ServiceNames.IsBuiltIn(topic) ? null : topic)) : _state;

    /// <inheritdoc cref="Learn(To, string?)" />
    public DirectoryState Learn(MemberSelector selector)
    {
        if (IsLeaf && !_needed.Covers(selector))
        {
            _needed = _needed.Add(selector);
            network.Need(selector);
        }

        return Absent.Await(selector) || (_state == DirectoryState.Complete && _coverage?.Covers(selector) == false)
            ? DirectoryState.Pending : _state;
    }

    /// <summary>Whether all reachable subscribers of a topic are known. A leaf begins to learn them.</summary>
    public DirectoryState LearnSubscribers(string topic) => IsLeaf || Absent.MayWant ? Learn(new MemberSelector { Subscribes = topic }) : _state;

    /// <summary>Until when a call that found no member should wait, because an announcement or a member may be on its way.</summary>
    public MonotonicTime GraceUntil(MonotonicTime calledAt) =>
        MonotonicTime.Later(MonotonicTime.Later(calledAt + AnnouncementTime, _exchangingUntil), Expected.ReturningUntil);

    public MemberQueue? Find(PeerId id) => _members.GetValueOrDefault(id);

    /// <summary>Whether a peer is a member or has a link, so that waiting for its acknowledgement makes sense.</summary>
    public bool IsReachable(PeerId id) =>
        network.Sessions.Transport.LinkTo(id) is not null || Find(id) is { IsPresent: true } || _facts.Any(fact => fact.Id.SameBytes(id));

    /// <summary>The other members that subscribe to a topic outside a group, including absent ones.</summary>
    public MemberQueue[] SubscribersOf(string topic) =>
        Permitted(AnnouncedSubscribersOf(topic), static member => member, Permission.Subscribe, topic);

    /// <summary>The same, whether or not the policy lets them read it.</summary>
    public MemberQueue[] AnnouncedSubscribersOf(string topic)
    {
        _subscribers ??= Index(member => member.Profile.Subscriptions.Where(interest => interest.Group is null && member.Id != network.Self));
        MemberQueue[] announced = _subscribers.Match(topic);
        return HasSummary(announced) ? NarrowSubscribers(announced, topic) : announced;
    }

    /// <summary>The subscriptions in groups that match a topic, including those of absent members and of this peer.</summary>
    public (TopicInterest Interest, MemberQueue Member)[] GroupsOf(string topic) =>
        Permitted(AnnouncedGroupsOf(topic), static entry => entry.Member, Permission.Subscribe, topic);

    /// <summary>One subscription of each group that matches a topic, but has no member that may read it.</summary>
    public IEnumerable<TopicInterest> DeniedGroupsOf(string topic) => AnnouncedGroupsOf(topic) is [_, ..] announced
        ? announced.Select(entry => entry.Interest).ExceptBy(GroupsOf(topic).Select(entry => entry.Interest.Group), one => one.Group, Topics.Comparer)
        : [];

    public MemberQueue[] MembersOfGroup(string group, string topic) =>
        [.. GroupsOf(topic).Where(entry => Topics.Comparer.Equals(entry.Interest.Group, group)).Select(entry => entry.Member)];

    public bool HasGroup(string group) => Members.Any(member => member.IsInGroup(group));

    /// <summary>The present members that match and, if a topic is given, handle it. An ambiguous name selects none.</summary>
    /// <param name="topic">The topic, or null.</param>
    /// <param name="lacking">The members that have answered that they have no such handler.</param>
    public MemberQueue[] Select(To to, string? topic, IEnumerable<MemberQueue>? lacking = null)
    {
        if (IsAmbiguous(to))
            return [];
        MemberQueue[] selected = Array.FindAll(topic is null ? [.. Members] : HandlersOf(topic), member => member.IsPresent && member.Matches(to));
        if (topic is null || !HasSummary(selected) || ServiceNames.IsBuiltIn(topic))
            return selected;

        // If no member is known to have the handler, one may just have added it.
        MemberQueue[] likely = Array.FindAll(selected, member => member.Interests.MayHandle(topic));
        return likely.Except(lacking ?? []).Any() ? likely : selected;
    }

    /// <summary>The members that announce a handler for the requests on a topic, whether or not the policy lets them serve it.</summary>
    public MemberQueue[] AnnouncedHandlersOf(string topic) =>
        (_handlers ??= Index(member => member.Profile.Handlers.Where(handler => handler.Subscriber is null))).Match(topic);

    public bool Handles(MemberQueue member, string topic) => Array.IndexOf(HandlersOf(topic), member) >= 0;

    public bool IsAmbiguous(To to) => to.MemberName is { } name
        && (_names ??= Members.Where(member => member.IsPresent).ToLookup(member => member.Profile.Name, Labels.NameComparer))[name].Skip(1).Any();

    public void OnLinkOpened() => _exchangingUntil = network.Now + ExchangeTime;

    /// <summary>Passes a leaf's needs to a members actor that has restarted.</summary>
    public void RepeatNeeds()
    {
        foreach (MemberSelector selector in _needed.Selectors)
            network.Need(selector);
    }

    public void UpdateSelf(MemberProfile profile)
    {
        Set(network.Self, profile, incarnation: 0);
        Changed?.Invoke();
    }

    /// <summary>Applies a profile that a member has sent in a session, ahead of its announcement.</summary>
    public void Introduce(PeerId id, MemberProfile profile)
    {
        MemberQueue? member = Find(id);
        if (id == network.Self || member?.Displaced?.Profile.Run == profile.Run)
            return;
        if (member?.Profile.Run == profile.Run)
        {
            if (SetProfile(member, profile, member.Profile.Version))
                Changed?.Invoke();
        }
        else if (_introduced.Count < MaxAbsent)
        {
            _introduced[id] = (profile, network.Now + IntroductionTime);
            network.WakeAt(network.Now + IntroductionTime);
            Set(id, profile, member?.Incarnation ?? 0);
            Changed?.Invoke();
        }
    }

    public void Update(MembersProtocol.MembersChanged changed)
    {
        _facts = changed.Members;
        _state = changed.Directory;
        _coverage = changed.Coverage;
        Estimate = changed.Estimate;
        IsPartial = changed.IsPartial || changed.Estimate > _facts.Length + 1;
        Expected.OnMembers(_facts);
        ApplyFacts();
        foreach (PeerId stopped in changed.Stopped)
        {
            if (Find(stopped) is { IsPresent: false } member)
                member.LeftAt ??= network.Now;
        }
    }

    private void ApplyFacts()
    {
        foreach (MemberFact fact in _facts.Where(fact => _introduced.TryGetValue(fact.Id, out var own) && own.Profile.Run == fact.Profile?.Run))
            _introduced.Remove(fact.Id);
        HashSet<PeerIdentity> present = [network.Self, .. _introduced.Keys];
        foreach (MemberFact fact in _facts)
        {
            if (fact.Profile is not { } profile || network.Sessions.Transport.Managed?.Roster.IsMember(fact.Id) == false || !present.Add(fact.Id))
                continue;
            MemberQueue member = Set(fact.Id.ToLowerCase(), profile, fact.Incarnation);
            member.IsSuspected = fact.IsSuspected;
        }

        foreach (MemberQueue member in Members.Where(member => member.IsPresent && !present.Contains(member.Id)).ToArray())
            SetPresent(member, isPresent: false);
        foreach (MemberQueue member in Members.Where(member => !member.IsPresent).OrderBy(member => member.AbsentSince).SkipLast(MaxAbsent))
            Remove(member, "it has left");
        Changed?.Invoke();
    }

    /// <summary>Drops former members with all that waits for them, and applies changed roles and rules.</summary>
    public void OnRosterChanged(Roster roster)
    {
        foreach (MemberQueue member in Members.ToArray())
        {
            member.Profile = network.Access!.Prove(member.Id, member.Profile);
            if (member.Id == network.Self || roster.IsMember(member.Id))
                member.OnRosterChanged();
            else
                Remove(member, "it has been removed from the network");
        }

        Invalidate();
        Changed?.Invoke();
    }

    public void OnTick()
    {
        Expected.Review();
        PeerIdentity[] unannounced = [.. _introduced.Where(entry => network.IsDue(entry.Value.Until)).Select(entry => entry.Key)];
        Array.ForEach(unannounced, id => _introduced.Remove(id));
        if (unannounced.Length > 0)
            ApplyFacts();
        foreach (MemberQueue member in Members.ToArray())
        {
            ExpireDisplaced(member);
            if (member.AbsentSince is { } since && network.IsDue(since + network.Context.Settings.BacklogAge) && !KeepsForTunnels(member))
                Remove(member, "it has been absent for longer than messaging.backlog-age");
            else
                member.OnTick();
        }
    }

    public void Stop()
    {
        foreach (MemberQueue member in Members.ToArray())
            Remove(member, ExplainLossAtStop(member));
    }

    private static bool HasSummary(MemberQueue[] members) => Array.Exists(members, static member => member.Profile.IsSummary);

    private static MemberQueue[] NarrowSubscribers(MemberQueue[] members, string topic) =>
        Array.FindAll(members, member => member.Interests.MaySubscribe(topic));

    private string ExplainLossAtStop(MemberQueue member) => member switch
    {
        { UnreachableSince: { } since } => $"it has been unreachable since {network.Context.ToUtc(since):u}",
        { LeftAt: { } left } => $"it left the network at {network.Context.ToUtc(left):u}, before it had acknowledged them",
        _ => "this peer left the network before they were acknowledged",
    };

    private MemberQueue Set(PeerId id, MemberProfile profile, long incarnation)
    {
        MemberQueue? member = Find(id);
        MemberQueue? displaced = member?.Displaced;
        if (member is { } former && former.Profile.Run != profile.Run)
        {
            member = former.Displaced;
            displaced = former;
            former.Displaced = null;
            if (member?.Profile.Run != profile.Run)
            {
                member?.Close(MemberQueue.Restarted);
                member = null;
            }

            former.SetPresent(isPresent: false);
            former.Session?.Tunnels.ResetAll(_ => new(MeshErrors.PeerUnreachable, $"member {former.Label} has restarted"));
            network.Sessions.ProbeTunnelsOf(id);
            network.WakeAt(network.Now);
        }

        MemberProfile? before = member?.Profile;
        _members[id] = member ??= new(network, id, profile);
        if (before is null && displaced is not null)
        {
            // A new run may announce itself before it has added its handlers.
            member.NoteWithdrawn(displaced.Profile.Handlers.Select(handler => handler.Pattern)
                .Concat(displaced.Withdrawn.Where(one => network.Now - one.At < network.Context.Settings.BacklogAge).Select(one => one.Pattern)));
        }

        member.Displaced = displaced;
        member.Incarnation = incarnation;
        if (before is null || !member.IsPresent)
            SetPresent(member, isPresent: true);
        SetProfile(member, profile, before?.Version);
        return member;
    }

    // A session can be ahead of the announcements.
    private bool SetProfile(MemberQueue member, MemberProfile profile, long? knownVersion)
    {
        if (profile.Version <= knownVersion)
            return false;
        ImmutableArray<TopicInterest> handlers = member.Profile.Handlers;
        member.Profile = network.Access?.Prove(member.Id, profile) ?? profile;
        member.NoteWithdrawn(handlers.Select(handler => handler.Pattern));
        Invalidate();
        if (member.Id != network.Self)
            ProfileChanged?.Invoke(member, knownVersion ?? 0);
        return true;
    }

    // Tunnels have a timeout of their own, which can be longer than messaging.backlog-age.
    private bool KeepsForTunnels(MemberQueue member)
    {
        if (member.Session is not { Tunnels.IsEmpty: false })
            return false;
        network.WakeAt(network.Now + (network.Context.Mesh.Settings.Services.Timeout / 4));
        return true;
    }

    private void ExpireDisplaced(MemberQueue member)
    {
        if (member.Displaced is not { AbsentSince: { } since, AwaitsLaterRun: false }
            || !(member.HasAnsweredSince(since) || network.IsDue(since + network.Context.Settings.BacklogAge)))
            return;
        member.Displaced.Close(MemberQueue.Restarted);
        member.Displaced = null;
        Invalidate();
    }

    private void SetPresent(MemberQueue member, bool isPresent)
    {
        Invalidate();
        member.SetPresent(isPresent);
        network.WakeAt(member.AbsentSince + network.Context.Settings.BacklogAge);
        if (member.Profile.Name is not null && member.Id != network.Self)
            (isPresent ? MeshLog.NamedMemberJoined : MeshLog.NamedMemberLeft).To(network.Context.Log, member.Label, network.Name);
    }

    private void Remove(MemberQueue member, string reason)
    {
        _members.Remove(member.Id);
        Invalidate();
        member.Close(reason);
    }

    private void Invalidate()
    {
        _subscribers = null;
        _groups = null;
        _handlers = null;
        _names = null;
    }

    private (TopicInterest Interest, MemberQueue Member)[] AnnouncedGroupsOf(string topic) => (_groups ??= new(Runs.SelectMany(
        member => member.Profile.Subscriptions.Where(interest => interest.Group is not null),
        (member, interest) => (interest.Pattern, (interest, member))))).Match(topic);

    private MemberQueue[] HandlersOf(string topic) => ServiceNames.IsBuiltIn(topic) ? [.. Members] :
        Permitted(AnnouncedHandlersOf(topic), static member => member, Permission.Serve, ServiceNames.SubjectOf(topic));

    private T[] Permitted<T>(T[] all, Func<T, MemberQueue> memberOf, Permission permission, string topic) =>
        network.Access is null ? all : ApplyPolicy(all, memberOf, permission, topic);

    // A separate method, so that a network without a policy does not allocate the closure for each message.
    private T[] ApplyPolicy<T>(T[] all, Func<T, MemberQueue> memberOf, Permission permission, string topic) =>
        Array.FindAll(all, one => network.Allows(memberOf(one).Id, permission, topic));

    private TopicIndex<MemberQueue> Index(Func<MemberQueue, IEnumerable<TopicInterest>> interests) =>
        new(Runs.SelectMany(interests, (member, interest) => (interest.Pattern, member)));
}
