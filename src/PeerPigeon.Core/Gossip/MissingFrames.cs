using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Tracks frames that were announced by id but have not arrived, and schedules the requests for them.</summary>
/// <remarks>The full frame is usually in flight, so it is requested only after a delay, and then from one neighbour at a time.</remarks>
internal sealed class MissingFrames(GossipRules rules)
{
    private readonly SortedDictionary<FrameId, RequestState> _byId = [];

    /// <summary>Ids held.</summary>
    public int Count => _byId.Count;

    /// <summary>The number of ids dropped because the table was full.</summary>
    public long Overflows { get; private set; }

    /// <summary>When the next request is due; null if no frame is missing.</summary>
    public MonotonicTime? NextDue
    {
        get
        {
            MonotonicTime? next = null;
            foreach ((_, RequestState missing) in _byId)
                next = MonotonicTime.Earlier(next, missing.DueAt);
            return next;
        }
    }

    /// <summary>Records that a neighbour announced a frame that has not arrived.</summary>
    /// <param name="id">The frame.</param>
    /// <param name="slot">The neighbour.</param>
    /// <param name="hops">The frame's hop count at the neighbour; null if not reported.</param>
    /// <param name="acceptedAt">The publication time, according to the neighbour.</param>
    /// <param name="delay">How long to wait before requesting it; the earliest deadline applies.</param>
    /// <param name="now">The time.</param>
    public void Heard(FrameId id, int slot, int? hops, MonotonicTime acceptedAt, TimeSpan delay, MonotonicTime now)
    {
        if (_byId.TryGetValue(id, out RequestState? missing))
        {
            if (hops < missing.NearestHops)
            {
                missing.Nearest = slot;
                missing.NearestHops = hops.Value;
            }

            missing.From = missing.From.With(slot);
            if (missing.Tries == 0 && now + delay < missing.DueAt)
                missing.DueAt = now + delay;
            if (acceptedAt < missing.AcceptedAt)
                missing.AcceptedAt = acceptedAt;
        }
        else if (_byId.Count >= rules.Missing)
            Overflows++;
        else
            _byId.Add(id, new()
            {
                From = default(LinkSet).With(slot), AcceptedAt = acceptedAt, DueAt = now + delay, Nearest = slot,
                NearestHops = hops ?? int.MaxValue
            });
    }

    /// <summary>Stops tracking a frame that has arrived, and returns what was known about it.</summary>
    /// <param name="id">The frame's id.</param>
    /// <param name="now">The current time, an upper bound for the publication time.</param>
    public MissedFrame Take(FrameId id, MonotonicTime now) => _byId.Remove(id, out RequestState? missing)
        ? new(missing.From, missing.AcceptedAt < now ? missing.AcceptedAt : now, missing.Tries > 0, missing.Nearest, missing.NearestHops)
        : new(default, now, WasPulled: false, LinkSet.None, int.MaxValue);

    /// <summary>Returns the requests that are due.</summary>
    /// <param name="now">The time.</param>
    /// <param name="abandoned">Gets the slots of neighbours that advertised a frame but never delivered it.</param>
    public IReadOnlyList<Pull> Due(MonotonicTime now, List<int> abandoned)
    {
        ArgumentNullException.ThrowIfNull(abandoned);
        List<Pull>? due = null;
        List<FrameId>? toRemove = null;
        foreach ((FrameId id, RequestState missing) in _byId)
        {
            if (missing.DueAt > now)
                continue;
            if (missing.Tries >= rules.PullTries)
            {
                (toRemove ??= []).Add(id);
                abandoned.Add(missing.LastAsked);
                continue;
            }

            missing.LastAsked = missing.From.NextAfter(missing.LastAsked);
            missing.Tries++;
            missing.DueAt = now + rules.PullRetry;
            (due ??= []).Add(new(id, missing.LastAsked, Grafts: now - missing.AcceptedAt < rules.LateAfter));
        }

        foreach (FrameId id in toRemove ?? [])
            _byId.Remove(id);
        return due ?? [];
    }

    /// <summary>Removes a closed link, and abandons the frames that only it announced.</summary>
    public void Forget(int slot)
    {
        List<FrameId>? toRemove = null;
        foreach ((FrameId id, RequestState missing) in _byId)
        {
            missing.From = missing.From.Without(slot);
            if (missing.From.IsEmpty)
                (toRemove ??= []).Add(id);
        }

        foreach (FrameId id in toRemove ?? [])
            _byId.Remove(id);
    }

    /// <summary>The request state of one missing frame.</summary>
    private sealed class RequestState
    {
        public LinkSet From { get; set; }

        public MonotonicTime AcceptedAt { get; set; }

        public MonotonicTime DueAt { get; set; }

        public int Tries { get; set; }

        public int LastAsked { get; set; } = LinkSet.None;

        /// <summary>The slot of the announcing neighbour nearest to the origin.</summary>
        public int Nearest { get; set; }

        public int NearestHops { get; set; }
    }
}

/// <summary>The state of a missing frame at the time it arrived.</summary>
/// <param name="From">The neighbours that announced it.</param>
/// <param name="AcceptedAt">The estimated publication time.</param>
/// <param name="WasPulled">Whether it had to be requested.</param>
/// <param name="Nearest">The slot of the announcing neighbour nearest to the origin.</param>
/// <param name="NearestHops">The hop count at that neighbour; <see cref="int.MaxValue"/> if none was reported.</param>
internal readonly record struct MissedFrame(LinkSet From, MonotonicTime AcceptedAt, bool WasPulled, int Nearest, int NearestHops);

/// <summary>A request for one missing frame.</summary>
/// <param name="Id">The frame's id.</param>
/// <param name="Slot">The slot of the neighbour to ask.</param>
/// <param name="Grafts">Whether the request also repairs the tree, so that the neighbour sends this origin's frames in full from now on.</param>
internal readonly record struct Pull(FrameId Id, int Slot, bool Grafts);
