using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Holds the <see cref="MemberView"/> of one network, and notifies listeners when it changes.</summary>
internal sealed class MemberList(MeshContext mesh, NetworkName network, Random random, IActorClock clock)
{
    private readonly MembersSettings _settings = mesh.Settings.Members;
    private readonly List<IActorRef> _listeners = [];
    private readonly SortedSet<PeerId> _gone = [], _stopped = [];
    private long _publishedVersion;
    private int _reportedEstimate;
    private MembersChanged? _published;
    private bool _isPublishingSoon;

    public MemberView View { get; private set; } = new(mesh.Self, mesh.Settings.Members.Rules, random);

    /// <summary>How many members the network has.</summary>
    public int Estimate => Math.Max(View.Estimate(clock.Now), _reportedEstimate);

    /// <summary>Whether the members that are reachable now have been received.</summary>
    public DirectoryState Directory
    {
        get;
        set
        {
            if (field != value)
                Invalidate();
            field = value;
        }
    }

    /// <summary>The native peers that the hub counts in the network, including this one; null if it does not count or is away.</summary>
    public int? Expected
    {
        get;
        set
        {
            bool before = HasUnlisted;
            field = value;
            if (HasUnlisted != before)
                Invalidate();
        }
    }

    /// <inheritdoc cref="Expect.IsSmall" />
    public bool IsSmall { get; set; }

    /// <summary>For a leaf with an uplink, the members that the list is complete for; otherwise null.</summary>
    public MemberInterests? Coverage { get; private set; }

    private bool HasUnlisted => Coverage is null && !View.IsPartial && View.Count + 1 < Expected;

    /// <summary>Raised when the view has changed.</summary>
    public event Action? Changed;

    /// <param name="coverage">See <see cref="Coverage"/>.</param>
    /// <param name="estimate">The network size according to the uplink.</param>
    public void SetCoverage(MemberInterests? coverage, int estimate)
    {
        Coverage = coverage;
        _reportedEstimate = estimate;
        Invalidate();
    }

    /// <summary>Records that departures may be missed from now on. Members that no neighbour confirms expire within minutes.</summary>
    public void Unconfirm()
    {
        MonotonicTime end = clock.Now + _settings.Rules.Frequent.LeaseFor(Estimate);
        foreach (MemberEntry member in View.Entries.Where(member => !member.IsLinked))
        {
            member.Unconfirm(clock.Now);
            member.LimitLease(end);
        }

        Invalidate();
    }

    /// <summary>Suspects the members that a neighbour with a complete directory has not confirmed.</summary>
    public void SuspectUnconfirmed()
    {
        bool isPartial = View.IsPartial;
        foreach (MemberEntry member in View.Entries.Where(member => member is { IsConfirmed: false, IsLinked: false }).ToArray())
        {
            // The neighbour has a sample of its own, so it cannot confirm this peer's sample.
            if (isPartial && !member.IsInDirectory)
                View.Evict(member);
            else
                View.Suspect(member, clock.Now);
        }
    }

    /// <summary>Removes members on an uplink's word. They get no tombstone, because another uplink may still reach them.</summary>
    public void Remove(IEnumerable<PeerId> gone)
    {
        foreach (MemberEntry member in gone.Select(View.Find).OfType<MemberEntry>())
        {
            View.Evict(member);
            _gone.Add(member.Announcement.Id);

            // An uplink gives no reason, but it passes on the suspicion that precedes a failure.
            if (member.Suspicion is null)
                AddStopped(member.Announcement.Id);
        }
    }

    /// <summary>Removes all members, but keeps the listeners.</summary>
    public void Clear()
    {
        View = new(mesh.Self, _settings.Rules, random);
        _publishedVersion = -1;
    }

    /// <summary>Adds a listener for future changes.</summary>
    public void Add(IActorRef listener) => _listeners.Add(listener);

    /// <summary>Adds a listener and sends it the current members.</summary>
    /// <returns>Whether the listener is new.</returns>
    public bool Subscribe(IActorRef listener)
    {
        bool isNew = !_listeners.Contains(listener);
        if (isNew)
            Add(listener);
        listener.Tell(_published ?? Describe());
        return isNew;
    }

    public void Unsubscribe(IActorRef listener) => _listeners.Remove(listener);

    public void AddGone(IEnumerable<PeerId> peers) => _gone.UnionWith(peers);

    /// <summary>Records that a member which is gone has announced its departure.</summary>
    public void AddStopped(PeerId peer) => _stopped.Add(peer);

    public void RemoveGone(PeerId peer) => _gone.Remove(peer);

    /// <summary>Schedules a notification if the view has changed. The delay coalesces a burst of changes.</summary>
    /// <remarks>In a small network, the first member and the departure of the last are not delayed, because calls and a stop wait for them.</remarks>
    public void SchedulePublish()
    {
        if (View.Version == _publishedVersion)
            return;
        bool wasEmpty = _published is not { Members.IsEmpty: false };
        bool hasFirstArrived = wasEmpty && View.Count > 0;
        bool hasLastStopped = !wasEmpty && View.Count == 0 && _stopped.Count > 0;
        if (IsSmall && (hasFirstArrived || hasLastStopped))
            PublishSoon();
        else if (!clock.IsRunning("tell"))
            clock.Once("tell", _settings.TellAfter, Publish);
    }

    /// <summary>Notifies the listeners of any change after the messages that are already in the mailbox.</summary>
    public void PublishSoon()
    {
        if (_isPublishingSoon || View.Version == _publishedVersion)
            return;
        _isPublishingSoon = true;
        clock.Next(Publish);
    }

    /// <summary>Schedules a notification for a change that the view does not count.</summary>
    public void Invalidate()
    {
        _publishedVersion = -1;
        SchedulePublish();
    }

    private void Publish()
    {
        _isPublishingSoon = false;
        clock.Cancel("tell");
        Changed?.Invoke();
        _published = Describe();
        _gone.Clear();
        _stopped.Clear();
        _publishedVersion = View.Version;
        foreach (IActorRef listener in _listeners)
            listener.Tell(_published);
    }

    private ImmutableArray<MemberFact> ProveServers(ImmutableArray<MemberFact> members) =>
        mesh.ManagedIn(network) is { Roster.ServerNames.IsEmpty: false } managed
            ? [.. members.Select(member => member.Capabilities.Contains(Capabilities.Server) && !managed.Roster.MayServe(member.Id)
                ? member with { Capabilities = managed.Access.Prove(member.Id, member.Capabilities) }
                : member)]
            : members;

    // Outdated members stay in the view, so that its hash equals that of a neighbour of version 0.7.0.
    private MembersChanged Describe()
    {
        ImmutableArray<MemberFact> all = View.Members();
        ImmutableArray<MemberFact> outdated = all.RemoveAll(member => !member.IsOutdated);
        return new(ProveServers(outdated.IsEmpty ? all : all.RemoveAll(member => member.IsOutdated)), Math.Max(Estimate - outdated.Length, 1))
        {
            Network = network, Gone = [.. _gone], Directory = Directory, Coverage = Coverage, IsPartial = View.IsPartial, Clock = clock,
            HasUnlisted = HasUnlisted, Stopped = [.. _stopped.Where(_gone.Contains)], Outdated = outdated,
        };
    }
}
