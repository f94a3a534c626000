using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Compares the hub's count of a network with the known members, to find those that are still to come.</summary>
/// <remarks>
/// A member in fallback returns as soon as its home has another peer. Its subscriptions and handlers are unknown until then, so publications and
/// requests wait for it, but no longer than a return takes. The same holds when this peer is the one that returns.
/// </remarks>
internal sealed class ExpectedMembers(NetworkContext network)
{
    // A hub that is up answers a starting peer sooner.
    private static readonly TimeSpan FirstCountsTimeout = TimeSpan.FromSeconds(10), LinkTime = TimeSpan.FromSeconds(5);

    private readonly Dictionary<PeerIdentity, MonotonicTime> _returning = [];      // with the time by which each should be back
    private ImmutableArray<MemberFact> _known = [];
    private NetworkCountsData? _counts;
    private readonly MonotonicTime _startedAt = network.Now;
    private int? _active;
    private bool _hadCounts;

    /// <summary>The time by which the last member should be back from its fallback.</summary>
    public MonotonicTime ReturningUntil { get; private set; }

    public bool AreReturning => _returning.Count > 0 && !network.IsDue(ReturningUntil);

    /// <summary>Whether a member is in fallback or on its way back, even if it is overdue.</summary>
    public bool AreAway => _returning.Count > 0;

    /// <summary>Whether as many members are known as the hub counts in the network.</summary>
    public bool AreAllKnown => _counts is not null && _known.Length + 1 >= _active;

    /// <summary>The time by which the members should have reconnected after an outage of the hub.</summary>
    public MonotonicTime ReconnectingUntil { get; private set; }

    /// <summary>The hub's latest counts; null while there is no hub, or it does not count.</summary>
    public NetworkCountsData? Counts => _counts;

    private FallbackRules Rules => network.Context.Mesh.Settings.Fallback.Rules;

    public void OnCounted(MembersProtocol.Expect counted)
    {
        bool hasHubReturned = _counts is null && counted.Counts is not null;
        if (hasHubReturned && (_hadCounts || network.Now - _startedAt > FirstCountsTimeout))
            ReconnectingUntil = network.Now + network.Context.Mesh.Settings.Signaling.Reconnect.Cap + LinkTime;
        _active = counted.Members;
        _counts = counted.Counts;
        _hadCounts |= counted.Counts is not null;
        foreach (PeerId member in (_counts?.AwayIds ?? []).Where(member => !member.SameBytes(network.Self) || !AreAllKnown))
            _returning.TryAdd(member, network.Now + Rules.ReturnDwell + Rules.Drain);
        Review();
    }

    public void OnMembers(ImmutableArray<MemberFact> known)
    {
        _known = known;
        Review();
    }

    public void Review()
    {
        if (_returning.Count == 0)
            return;
        foreach (PeerIdentity member in _returning.Where(entry => !IsExpected(entry.Key.Id, entry.Value)).Select(entry => entry.Key).ToArray())
            _returning.Remove(member);
        ReturningUntil = _returning.Values.DefaultIfEmpty().Max();
    }

    // The hub lists only a few ids, and a leaf does not learn of every member that arrives.
    private bool IsExpected(PeerId member, MonotonicTime until)
    {
        if (member.SameBytes(network.Self) && AreAllKnown)
            return false;
        if (_counts?.AwayIds.Contains(member) == true)
            return true;
        bool hasLeft = _counts is { } counts
            && counts.Active + counts.Away <= counts.Ids.Length + counts.AwayIds.Length && !counts.Ids.Contains(member);
        return !hasLeft && !_known.Any(fact => fact.Id.SameBytes(member) && !fact.IsSuspected) && !network.IsDue(until);
    }
}
