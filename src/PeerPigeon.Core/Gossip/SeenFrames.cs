using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The ids of the frames that a router has accepted, so that it delivers and forwards each frame once.</summary>
/// <remarks>
/// Ids are kept in two generations, which rotate when the young one is full or <c>window</c> has passed. An id is therefore kept for at least
/// <c>window</c>, unless more than <c>capacity</c> ids arrive in that time; <see cref="ForgottenEarly"/> counts those cases. For each origin
/// that signs its frames, the latest timestamp among its evicted ids is kept too. A frame signed at or before that time may be a replay.
/// </remarks>
internal sealed class SeenFrames
{
    private readonly TimeSpan _window;
    private readonly TwoGenerationSet<FrameId> _ids;

    // The latest timestamp of each origin. Rotates together with the ids.
    private readonly TwoGenerations<Dictionary<PeerIdentity, long>, KeyValuePair<PeerIdentity, long>> _timestamps = new();
    private readonly TwoGenerationDictionary<PeerIdentity, long> _evictedUntil;
    private readonly TwoGenerationDictionary<PeerIdentity, long> _incarnations;
    private MonotonicTime _rotatedAt;

    /// <summary>Creates an empty set.</summary>
    /// <param name="capacity">Ids per generation, at least 1. At most twice as many are held.</param>
    /// <param name="window">The minimum time for which an id is kept.</param>
    /// <param name="now">The time at which the first generation begins.</param>
    /// <param name="origins">Origins per generation whose latest evicted timestamp is kept, at least 1. At most twice as many are held.</param>
    public SeenFrames(int capacity, TimeSpan window, MonotonicTime now, int origins = 1)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(origins, 1);
        _ids = new(capacity);
        _evictedUntil = new(origins);
        _incarnations = new(origins);
        _window = window;
        _rotatedAt = now;
    }

    /// <summary>The number of ids held.</summary>
    public int Count => _ids.Count;

    /// <summary>The number of generations that were evicted early, because ids arrived too fast or from too many origins.</summary>
    public long ForgottenEarly { get; private set; }

    /// <summary>Ids that were added before this time may have been evicted.</summary>
    internal MonotonicTime CompleteSince { get; private set; } = MonotonicTime.MinValue;

    /// <summary>Whether the id was added within the window.</summary>
    public bool Contains(FrameId id) => _ids.Contains(id);

    /// <summary>Adds the id. Returns false if it is already known.</summary>
    public bool Add(FrameId id, MonotonicTime now)
    {
        RotateIfDue(now);
        return !_ids.Old.Contains(id) && _ids.Young.Add(id);
    }

    /// <summary>Records the timestamp of a signed frame that was added, to detect replays after its id has been evicted.</summary>
    /// <param name="origin">The peer that signed the frame.</param>
    /// <param name="timestamp">The frame's time by the origin's clock, in milliseconds.</param>
    public void Mark(PeerId origin, long timestamp)
    {
        ref long latest = ref CollectionsMarshal.GetValueRefOrAddDefault(_timestamps.Young, origin, out bool exists);
        latest = exists ? Math.Max(latest, timestamp) : timestamp;
    }

    /// <summary>Whether the origin's ids of that time have been evicted, so that the frame may have been accepted before.</summary>
    /// <param name="origin">The origin that the frame names.</param>
    /// <param name="timestamp">The frame's time by the origin's clock, in milliseconds.</param>
    public bool IsForgotten(PeerId origin, long timestamp) => _evictedUntil.TryGetValue(origin, out long until) && timestamp <= until;

    /// <summary>Handles an origin's verified announcement. If it has restarted with its clock set back, its new frames are no replays.</summary>
    /// <remarks>Incarnations only grow, so a replayed announcement cannot lower the timestamp again.</remarks>
    internal void OnAnnounced(PeerId origin, long incarnation, long timestamp)
    {
        bool isKnown = _incarnations.TryGetValue(origin, out long earlier);
        _incarnations.Set(origin, Math.Max(earlier, incarnation));
        if (!isKnown || incarnation <= earlier)
            return;
        if (IsForgotten(origin, timestamp))
            _evictedUntil.Set(origin, timestamp - 1);
        foreach (Dictionary<PeerIdentity, long> generation in (ReadOnlySpan<Dictionary<PeerIdentity, long>>)[_timestamps.Old, _timestamps.Young])
        {
            if (generation.GetValueOrDefault(origin) > timestamp)
                generation[origin] = timestamp;
        }
    }

    private void RotateIfDue(MonotonicTime now)
    {
        bool expired = now - _rotatedAt >= _window;
        if (!expired && !_ids.IsYoungFull)
            return;

        if (!expired && _ids.Old.Count > 0)
            ForgottenEarly++;
        foreach ((PeerIdentity origin, long timestamp) in _timestamps.Old)
            RecordEviction(origin, timestamp);
        if (_ids.Old.Count > 0)
            CompleteSince = _rotatedAt;
        _ids.Rotate();
        _timestamps.Rotate();
        _rotatedAt = now;
    }

    private void RecordEviction(PeerIdentity origin, long timestamp)
    {
        if (_evictedUntil.MakeRoomFor(origin))
            ForgottenEarly++;
        _evictedUntil.Young[origin] = _evictedUntil.TryGetValue(origin, out long until) ? Math.Max(until, timestamp) : timestamp;
    }
}
