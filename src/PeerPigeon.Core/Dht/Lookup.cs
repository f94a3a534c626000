using System.Collections.Immutable;
using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>One iterative DHT lookup, as in Kademlia: queries the nearest members not yet queried, a few at a time.</summary>
/// <remarks>
/// No member knows all others. Each queried member returns the nearest members it knows, until the nearest <see cref="LookupRules.Width"/> responsive
/// members have answered without returning a nearer one. No member is queried twice, and at most <see cref="LookupRules.MostAsked"/> are queried, so
/// the lookup always terminates.
/// </remarks>
internal sealed class Lookup
{
    private readonly LookupRules _rules;
    private readonly PeerId _self;
    private readonly Func<PeerId, bool> _isExcluded;
    private readonly List<Candidate> _candidates = [];      // the nearest first
    private int _asked;

    /// <summary>Starts a lookup from the known members.</summary>
    /// <param name="target">The key's position.</param>
    /// <param name="self">The local peer, which is never queried.</param>
    /// <param name="known">The known members that store records.</param>
    /// <param name="rules">The limits of the lookup.</param>
    /// <param name="isLeftOut">Selects members that must not be queried; null excludes none.</param>
    public Lookup(RingPosition target, PeerId self, IEnumerable<PeerId> known, LookupRules rules, Func<PeerId, bool>? isLeftOut = null)
    {
        ArgumentNullException.ThrowIfNull(known);
        ArgumentNullException.ThrowIfNull(rules);
        _isExcluded = isLeftOut ?? (static _ => false);
        Target = target;
        _self = self;
        _rules = rules;
        foreach (PeerId peer in known)
            Add(peer, hops: 1);
    }

    /// <summary>The position being looked up.</summary>
    public RingPosition Target { get; }

    /// <summary>Members that were asked so far.</summary>
    public int Asked => _asked;

    /// <summary>The longest referral chain that led to an answer: 1 if all responders were known from the start.</summary>
    public int Hops { get; private set; }

    /// <summary>Whether all relevant members have answered or failed.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Whether one of the nearest members never answered, so its records were not seen.</summary>
    public bool MissedSomebody =>
        !Pick(among: _rules.Width, most: 1, static candidate => candidate is { State: State.Failed, IsExcluded: false }).IsEmpty;

    /// <summary>The excluded members among the nearest, nearest first.</summary>
    public ImmutableArray<PeerId> LeftOut => Pick(among: _rules.Width, most: _rules.Width, static candidate => candidate.IsExcluded);

    /// <summary>Returns the members to query now, and marks them as queried.</summary>
    public ImmutableArray<PeerId> Next()
    {
        if (IsDone)
            return [];
        ImmutableArray<PeerId> next = [];
        int waiting = CountNearest(State.Asked), nearest = 0;
        foreach (Candidate candidate in _candidates)
        {
            // A slow member may be gone: keep waiting for its answer, but query the next candidate meanwhile.
            if (candidate.State is State.Failed or State.Slow)
                continue;
            if (++nearest > _rules.Width || waiting >= _rules.Alpha || _asked >= _rules.MostAsked)
                break;
            if (candidate.State != State.Known)
                continue;
            candidate.State = State.Asked;
            next = next.Add(candidate.Peer);
            waiting++;
            _asked++;
        }

        IsDone = next.IsEmpty && waiting == 0 && CountNearest(State.Slow) == 0 && (_asked >= _rules.MostAsked || CountNearest(State.Known) == 0);
        return next;
    }

    /// <summary>A member answered and named others.</summary>
    public void Answered(PeerId peer, ImmutableArray<PeerId> nearer)
    {
        if (Move(peer, State.Answered) is not { } candidate)
            return;
        Hops = Math.Max(Hops, candidate.Hops);
        foreach (PeerId named in nearer)
            Add(named, candidate.Hops + 1);
    }

    /// <summary>Marks a member as slow, so that another may be queried meanwhile.</summary>
    public void Slowed(PeerId peer) => Move(peer, State.Slow);

    /// <summary>A member did not answer, and the lookup stops waiting for it.</summary>
    public void Failed(PeerId peer) => Move(peer, State.Failed);

    /// <summary>Stops the lookup.</summary>
    public void End() => IsDone = true;

    /// <summary>The members that answered, nearest first.</summary>
    public ImmutableArray<PeerId> Nearest(int most) => Pick(among: _candidates.Count, most, static candidate => candidate.State == State.Answered);

    private ImmutableArray<PeerId> Pick(int among, int most, Predicate<Candidate> isWanted)
    {
        ImmutableArray<PeerId> picked = [];
        for (var i = 0; i < Math.Min(among, _candidates.Count) && picked.Length < most; i++)
        {
            if (isWanted(_candidates[i]))
                picked = picked.Add(_candidates[i].Peer);
        }

        return picked;
    }

    // Failed members do not count among the nearest.
    private int CountNearest(State state)
    {
        int nearest = 0, count = 0;
        foreach (Candidate candidate in _candidates)
        {
            if (candidate.State != State.Failed && ++nearest > _rules.Width)
                break;
            count += candidate.State == state ? 1 : 0;
        }

        return count;
    }

    private void Add(PeerId peer, int hops)
    {
        if (peer.SameBytes(_self))
            return;
        RingPosition position = RingPosition.OfPeer(peer);
        int index = IndexOf(position);
        if (index >= 0)
            return;
        bool isLeftOut = _isExcluded(peer);
        _candidates.Insert(~index, new(peer, position, hops, isLeftOut) { State = isLeftOut ? State.Failed : State.Known });
    }

    // Returns null if no answer is expected from the peer. Another spelling of an id has the same position but is a different peer.
    private Candidate? Move(PeerId peer, State state)
    {
        int index = IndexOf(RingPosition.OfPeer(peer));
        if (index < 0 || _candidates[index] is not { State: State.Asked or State.Slow } candidate || candidate.Peer != peer)
            return null;
        candidate.State = state;
        return candidate;
    }

    // If there is no candidate at the position, returns the bitwise complement of the insertion index.
    private int IndexOf(RingPosition position) => CollectionsMarshal.AsSpan(_candidates).BinarySearch(new Distance(Target, position));

    /// <summary>The query state of a candidate.</summary>
    private enum State
    {
        Known,
        Asked,
        Slow,
        Answered,
        Failed,
    }

    /// <summary>A member known to the lookup, with its referral depth and query state.</summary>
    private sealed record Candidate(PeerId Peer, RingPosition Position, int Hops, bool IsExcluded)
    {
        public State State { get; set; }
    }

    /// <summary>The binary search key that orders candidates by XOR distance to the target.</summary>
    private readonly struct Distance(RingPosition target, RingPosition position) : IComparable<Candidate>
    {
        public int CompareTo(Candidate? other) => target.Nearer(position, other!.Position);
    }
}

/// <summary>The limits of a DHT lookup.</summary>
/// <param name="Alpha">The number of concurrent queries.</param>
/// <param name="Width">How many of the nearest members must have answered.</param>
/// <param name="MostAsked">The maximum number of members queried.</param>
internal sealed record LookupRules(int Alpha, int Width, int MostAsked);
