using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The members of one network that announce a profile, including this peer. It resolves names, tags and topics to members.</summary>
/// <remarks>A member that disappears is kept for <c>messaging.backlog-age</c>, so that a short outage loses none of its messages.</remarks>
internal sealed class ServiceDirectory(NetworkContext network)
{
    private const int MaxAbsent = 1024;
    private const string Restarted = "it has restarted";
    private static readonly TimeSpan ExchangeTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AnnouncementTime = TimeSpan.FromMilliseconds(300);

    private readonly SortedDictionary<PeerIdentity, MemberQueue> _members = [];
    private ImmutableArray<MemberFact> _facts = [];
    private TopicIndex<MemberQueue>? _subscribers;
    private TopicIndex<MemberQueue>? _handlers;
    private ILookup<string?, MemberQueue>? _names;
    private TimeSpan _exchangingUntil;
    private DirectoryState _state;
    private MemberInterests? _coverage;
    private MemberInterests _needed = MemberInterests.None;

    /// <summary>Raised for another member's new profile, with the version that was known before, or 0.</summary>
    public event Action<MemberQueue, long>? ProfileChanged;

    /// <summary>Raised after the member list has changed.</summary>
    public event Action? Changed;

    public IEnumerable<MemberQueue> Members => _members.Values;

    public bool IsLeaf => network.Context.Mesh.Settings.NodeType == NodeType.Leaf;

    /// <summary>Whether all reachable members that match a selection are known. A leaf begins to learn them.</summary>
    public DirectoryState Learn(To to, string? topic) => IsLeaf ? Learn(to.ToSelector(topic)) : _state;

    /// <summary>Whether all reachable subscribers of a topic are known. A leaf begins to learn them.</summary>
    public DirectoryState LearnSubscribers(string topic) => IsLeaf ? Learn(new MemberSelector { Subscribes = topic }) : _state;

    /// <summary>Until when a call that found no member should wait, because an announcement may be on its way.</summary>
    public TimeSpan GraceUntil(TimeSpan calledAt) => Later(calledAt + AnnouncementTime, _exchangingUntil);

    public MemberQueue? Find(PeerId id) => _members.GetValueOrDefault(id);

    /// <summary>The other members that subscribe to a topic, including absent ones.</summary>
    public MemberQueue[] SubscribersOf(string topic) =>
        (_subscribers ??= Index(member => member.Id == network.Self ? [] : member.Profile.Subscriptions)).Match(topic);

    /// <summary>The present members that match and, if a topic is given, handle it. An ambiguous name selects none.</summary>
    public MemberQueue[] Select(To to, string? topic)
    {
        if (IsAmbiguous(to))
            return [];
        MemberQueue[] candidates = topic is null ? [.. Members] : (_handlers ??= Index(member => member.Profile.Handlers)).Match(topic);
        return Array.FindAll(candidates, member => member.IsPresent && member.Matches(to));
    }

    public bool IsAmbiguous(To to) => to.MemberName is { } name
        && (_names ??= Members.Where(member => member.IsPresent).ToLookup(member => member.Profile.Name, Labels.NameComparer))[name].Skip(1).Any();

    /// <summary>Explains why <see cref="Select"/> found no member, or several where one is needed.</summary>
    public MeshException Explain(To to, string? topic)
    {
        PeerId[] matching = [.. Members.Where(member => member.IsPresent && member.Matches(to)).Select(member => member.Id)];
        if (matching.Length > 1 && (to.IsSingle || topic is null))
        {
            return new(
                MeshErrors.AmbiguousName,
                $"'{network.Name}' has more than one {to}: {string.Join(", ", matching.Take(16))}; use an id, or give each member its own name");
        }

        bool isMember = matching.Length > 0 || (to.MemberId is { } id && (id.SameBytes(network.Self) || _facts.Any(fact => fact.Id.SameBytes(id))));
        if (topic is not null && (isMember || !to.IsSingle))
            return new(MeshErrors.NoHandler, $"no {to} in '{network.Name}' handles '{topic}'; check the topic, or start a handler for it");
        if (isMember)
            return new(MeshErrors.NoHandler, $"the {to} announces no services; enable remoting there");
        return new(MeshErrors.UnknownPeer, Members.Any(member => member.Matches(to))
            ? $"the {to} has left '{network.Name}'; try again when it is back, or enqueue the message"
            : $"'{network.Name}' has no {to}; check the spelling, and that the member is running");
    }

    /// <summary>Explains why a call cannot wait any longer for the directory.</summary>
    public MeshException ExplainIncomplete(TimeSpan waited) => new(
        MeshErrors.NotConnected,
        _state == DirectoryState.Disconnected
            ? $"this peer has no link in '{network.Name}', so it cannot know all members; try again when the status shows a link"
            : $"this peer has received only {_facts.Length} of the members of '{network.Name}' after {waited.TotalSeconds:0.#} s; "
                + "try again, or raise the timeout");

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

    public void Update(MembersProtocol.MembersChanged changed)
    {
        (_facts, _state, _coverage) = (changed.Members, changed.Directory, changed.Coverage);
        HashSet<PeerIdentity> present = [network.Self];
        foreach (MemberFact fact in _facts)
        {
            if (fact.Profile is { } profile && present.Add(fact.Id))
                Set(fact.Id.ToLowerCase(), profile, fact.Incarnation).IsSuspected = fact.IsSuspected;
        }

        foreach (MemberQueue member in Members.Where(member => member.IsPresent && !present.Contains(member.Id)).ToArray())
            SetPresent(member, isPresent: false);
        foreach (MemberQueue member in Members.Where(member => !member.IsPresent).OrderBy(member => member.AbsentSince).SkipLast(MaxAbsent))
            Remove(member, "it has left");
        Changed?.Invoke();
    }

    public void OnTick()
    {
        foreach (MemberQueue member in Members.ToArray())
        {
            ExpireDisplaced(member);
            if (member.AbsentSince is { } since && network.IsDue(since + network.Context.Settings.BacklogAge))
                Remove(member, "it has been absent for longer than messaging.backlog-age");
            else
                member.OnTick();
        }
    }

    public void Stop()
    {
        foreach (MemberQueue member in Members.ToArray())
            Remove(member, "this peer left the network before they were acknowledged");
    }

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private DirectoryState Learn(MemberSelector selector)
    {
        if (!_needed.Covers(selector))
        {
            _needed = _needed.Add(selector);
            network.Need(selector);
        }

        return _state == DirectoryState.Complete && _coverage?.Covers(selector) == false ? DirectoryState.Pending : _state;
    }

    private MemberQueue Set(PeerId id, MemberProfile profile, long incarnation)
    {
        MemberQueue? member = Find(id), displaced = member?.Displaced;
        if (member is { } former && former.Profile.Run != profile.Run)
        {
            (member, displaced, former.Displaced) = (former.Displaced, former, null);
            if (member?.Profile.Run != profile.Run)
            {
                member?.Close(Restarted);
                member = null;
            }

            former.SetPresent(isPresent: false);
            former.Session?.Tunnels.CloseAll(notifies: true);
            network.WakeAt(network.Now);
        }

        MemberProfile? before = member?.Profile;
        _members[id] = member ??= new(network, id, profile);
        member.Displaced = displaced;
        member.Incarnation = incarnation;
        if (before is null || !member.IsPresent)
            SetPresent(member, isPresent: true);
        if (profile.IsSameVersion(before))
            return member;
        member.Profile = profile;
        Invalidate();
        if (id != network.Self)
            ProfileChanged?.Invoke(member, before?.Version ?? 0);
        return member;
    }

    private void ExpireDisplaced(MemberQueue member)
    {
        if (member.Displaced?.AbsentSince is not { } since
            || !(member.HasAnsweredSince(since) || network.IsDue(since + network.Context.Settings.BacklogAge)))
            return;
        member.Displaced.Close(Restarted);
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

    private void Invalidate() => (_subscribers, _handlers, _names) = (null, null, null);

    private TopicIndex<MemberQueue> Index(Func<MemberQueue, IEnumerable<TopicInterest>> interests) =>
        new(Members.Concat(Members.Select(member => member.Displaced).OfType<MemberQueue>())
            .SelectMany(interests, (member, interest) => (interest.Pattern, member)));
}
