using System.Collections.Immutable;
using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>One walk towards the members nearest to a key: always the nearest that were not asked yet, a few at a time.</summary>
/// <remarks>
/// Nobody knows all members. Each one that is asked names those nearest to the key that it knows, so that the walk closes in, until the
/// nearest <see cref="LookupRules.Width"/> that answer at all have answered and named nobody nearer. Nobody is asked twice, and no
/// more than <see cref="LookupRules.MostAsked"/> are, so it ends whatever the answers say.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Lookup
{
    private readonly LookupRules _rules;
    private readonly PeerId _self;
    private readonly Func<PeerId, bool> _isLeftOut;
    private readonly List<Candidate> _candidates = [];      // the nearest first
    private int _asked;

    /// <summary>Starts from whom we know.</summary>
    /// <param name="target">The key's position.</param>
    /// <param name="self">We are not asked.</param>
    /// <param name="known">Whom we know that holds records.</param>
    /// <param name="rules">Its bounds.</param>
    /// <param name="isLeftOut">Who is not asked; null: nobody.</param>
    public Lookup(RingPosition target, PeerId self, IEnumerable<PeerId> known, LookupRules rules, Func<PeerId, bool>? isLeftOut = null)
    {
        ArgumentNullException.ThrowIfNull(known);
        ArgumentNullException.ThrowIfNull(rules);
        _isLeftOut = isLeftOut ?? (static _ => false);
        Target = target;
        _self = self;
        _rules = rules;
        foreach (PeerId peer in known)
            Add(peer, hops: 1);
    }

    /// <summary>Where it goes.</summary>
    public RingPosition Target { get; }

    /// <summary>Members that were asked so far.</summary>
    public int Asked => _asked;

    /// <summary>How long the chain of members was over which the farthest answer came: 1 where all were known from the start.</summary>
    public int Hops { get; private set; }

    /// <summary>Whether everybody who counts has answered, or cannot.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Whether somebody among the nearest never answered, so that what it holds was not seen.</summary>
    public bool MissedSomebody =>
        !Pick(among: _rules.Width, most: 1, static candidate => candidate is { State: State.Failed, IsLeftOut: false }).IsEmpty;

    /// <summary>Those among the nearest who were left out, the nearest first.</summary>
    public ImmutableArray<PeerId> LeftOut => Pick(among: _rules.Width, most: _rules.Width, static candidate => candidate.IsLeftOut);

    /// <summary>Whom to ask now; each counts as asked from here on.</summary>
    public ImmutableArray<PeerId> Next()
    {
        if (IsDone)
            return [];
        ImmutableArray<PeerId> next = [];
        int waiting = CountNearest(State.Asked), nearest = 0;
        foreach (Candidate candidate in _candidates)
        {
            // Who is slow may not be there at all: what it holds is waited for, but whoever comes next is asked meanwhile.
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

    /// <summary>A member takes its time; another may be asked meanwhile.</summary>
    public void Slowed(PeerId peer) => Move(peer, State.Slow);

    /// <summary>A member did not answer, and is not waited for.</summary>
    public void Failed(PeerId peer) => Move(peer, State.Failed);

    /// <summary>Goes no further.</summary>
    public void End() => IsDone = true;

    /// <summary>Those who answered, the nearest first.</summary>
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

    // Who has failed is not among the nearest.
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
        bool isLeftOut = _isLeftOut(peer);
        _candidates.Insert(~index, new(peer, position, hops, isLeftOut) { State = isLeftOut ? State.Failed : State.Known });
    }

    // Null: it is not waited for. Another spelling of an id has the same position, and is another peer.
    private Candidate? Move(PeerId peer, State state)
    {
        int index = IndexOf(RingPosition.OfPeer(peer));
        if (index < 0 || _candidates[index] is not { State: State.Asked or State.Slow } candidate || candidate.Peer != peer)
            return null;
        candidate.State = state;
        return candidate;
    }

    // Negative: nobody is there, and it is the complement of the index where that one belongs.
    private int IndexOf(RingPosition position) => CollectionsMarshal.AsSpan(_candidates).BinarySearch(new Distance(Target, position));

    private enum State
    {
        Known,
        Asked,
        Slow,
        Answered,
        Failed,
    }

    private sealed record Candidate(PeerId Peer, RingPosition Position, int Hops, bool IsLeftOut)
    {
        public State State { get; set; }
    }

    private readonly struct Distance(RingPosition target, RingPosition position) : IComparable<Candidate>
    {
        public int CompareTo(Candidate? other) => target.Nearer(position, other!.Position);
    }
}

/// <summary>The bounds of a walk.</summary>
/// <param name="Alpha">Members asked at once.</param>
/// <param name="Width">How many of the nearest must have answered.</param>
/// <param name="MostAsked">Members asked at most.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LookupRules(int Alpha, int Width, int MostAsked);
