using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// Tracks origins (the dots of the writes that created entries): which ones removals have deleted, and the places of the live ones.
/// </summary>
/// <remarks>
/// A run numbers its origins without gaps, so its deleted ones form few ranges: at most one more than it has live ones. Origins of shared
/// entries and of each owner are tracked separately, because only an owner may delete its own.
/// </remarks>
internal sealed class Origins
{
    private readonly Dictionary<(PeerIdentity? Owner, ulong Replica), Replica> _replicas = [];
    private readonly Dictionary<PeerIdentity, long> _lastRemovals = [];

    /// <summary>The deleted origins of a replica. The caller must not modify the result.</summary>
    public RangeSet EndedOf(PeerId? owner, ulong replica) => _replicas.GetValueOrDefault(KeyOf(owner, replica))?.Ended ?? new();

    public bool HasEnded(PeerId? owner, Dot origin) =>
        _replicas.GetValueOrDefault(KeyOf(owner, origin.Replica))?.Ended.Contains(origin.Number) == true;

    /// <summary>The places that have a version with this origin.</summary>
    public IEnumerable<ulong> PlacesOf(PeerId? owner, Dot origin) => _replicas.GetValueOrDefault(KeyOf(owner, origin.Replica))?.Live
        .GetViewBetween((origin.Number, 0), (origin.Number, ulong.MaxValue)).Select(live => live.Place) ?? [];

    /// <summary>Whether a version is deleted: all of its origins have ended.</summary>
    public bool IsDead(EntryHead head)
    {
        PeerId? owner = head.Owner;
        return head.Causality is { Origins: { IsEmpty: false } origins } && origins.All(origin => HasEnded(owner, origin));
    }

    /// <summary>Whether an owner has deleted anything that was written at this time or later.</summary>
    public bool HasRemovalSince(PeerId owner, long time) => _lastRemovals.TryGetValue(owner, out long last) && last >= time;

    /// <summary>Updates the index of live origins after the versions of a place have changed.</summary>
    public void Move(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        foreach (EntryHead head in before)
        {
            foreach (Dot origin in head.Causality?.Origins ?? [])
            {
                (PeerIdentity?, ulong) key = KeyOf(head.Owner, origin.Replica);
                if (!_replicas.TryGetValue(key, out Replica? known))
                    continue;
                bool wasLive = known.Live.Remove((origin.Number, head.Place));
                if (wasLive && known is { Live.Count: 0, Ended.Ranges.Count: 0 })
                    _replicas.Remove(key);
            }
        }

        foreach (EntryHead head in after)
        {
            foreach (Dot origin in head.Causality?.Origins ?? [])
                ReplicaOf(head.Owner, origin.Replica).Live.Add((origin.Number, head.Place));
        }
    }

    /// <summary>Whether a removal would end the origin of a stored version.</summary>
    public bool WouldEnd(EntryHead removal, ulong replica) => _replicas.GetValueOrDefault(KeyOf(removal.Owner, replica)) is { } known
        && removal.Ended!.Ranges.SelectMany(range => known.Live.GetViewBetween((range.From, 0), (range.To, ulong.MaxValue)))
            .Any(live => !known.Ended.Contains(live.Number));

    /// <summary>Applies a removal.</summary>
    /// <returns>The places that have a version with one of its origins.</returns>
    public IReadOnlyList<ulong> End(EntryHead removal, ulong replica)
    {
        if (removal.Owner is { } owner)
            _lastRemovals[owner] = Math.Max(removal.Time, _lastRemovals.GetValueOrDefault(owner));
        Replica known = ReplicaOf(removal.Owner, replica);
        List<ulong> places = [];
        foreach (NumberRange range in removal.Ended!.Ranges.Where(range => !known.Ended.Covers(range)))
        {
            known.Ended.Add(range);
            places.AddRange(known.Live.GetViewBetween((range.From, 0), (range.To, ulong.MaxValue)).Select(live => live.Place));
        }

        return places;
    }

    private static (PeerIdentity?, ulong) KeyOf(PeerId? owner, ulong replica) => (owner is { } id ? id : default(PeerIdentity?), replica);

    private Replica ReplicaOf(PeerId? owner, ulong replica)
    {
        if (!_replicas.TryGetValue(KeyOf(owner, replica), out Replica? known))
        {
            known = new();
            _replicas[KeyOf(owner, replica)] = known;
        }

        return known;
    }

    private sealed class Replica
    {
        public RangeSet Ended { get; } = new();

        public SortedSet<(long Number, ulong Place)> Live { get; } = [];
    }
}
