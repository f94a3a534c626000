using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The next action for a routed frame that is being forwarded.</summary>
internal abstract record TransitStep
{
    private TransitStep(Transit transit) => Transit = transit;

    /// <summary>The frame that it is about.</summary>
    public Transit Transit { get; }

    /// <summary>Send the frame to this neighbour.</summary>
    public sealed record Send(Transit Transit, PeerId Hop) : TransitStep(Transit);

    /// <summary>No next hop is left: notify the previous hop, or the local sender.</summary>
    public sealed record GiveUp(Transit Transit) : TransitStep(Transit);
}

/// <summary>A pending forward: a routed frame sent to a neighbour that acknowledges it or reports failure.</summary>
internal sealed class Transit
{
    internal Transit(GossipFrame frame, PeerId? from, ReadOnlyMemory<byte> utf8, ImmutableArray<PeerId> ways)
    {
        Frame = frame;
        From = from;
        Utf8 = utf8;
        RemainingHops = new(ways);
    }

    /// <summary>The frame as it was received or created.</summary>
    public GossipFrame Frame { get; }

    /// <summary>The previous hop; null for our own frame.</summary>
    public PeerId? From { get; }

    /// <summary>The encoded frame, as it is forwarded.</summary>
    public ReadOnlyMemory<byte> Utf8 { get; }

    /// <summary>Whether it was retransmitted to the current next hop.</summary>
    public bool IsRepeated { get; internal set; }

    internal Queue<PeerId> RemainingHops { get; }

    internal PeerId Hop { get; set; }

    internal bool IsAcknowledged { get; set; }

    internal MonotonicTime SentAt { get; set; }

    /// <summary>How many bytes had arrived from the next hop when the timeout last started.</summary>
    internal long BytesFromHop { get; set; }

    internal MonotonicTime Due { get; set; }

    internal long Bytes => Frame.Utf8.Length + (long)Utf8.Length;
}

/// <summary>
/// The pending forwards of routed frames, with hop-by-hop acknowledgement. A neighbour either acknowledges a frame or reports that it has no route.
/// After a timeout the frame is retransmitted once, then the next hop is tried, and after the last one the previous hop is notified. The result is a
/// depth-first search, bounded by each peer's known routes and the frame's hop limit.
/// </summary>
/// <remarks>
/// The timeout is four times the recent acknowledgement latency, so that retransmissions do not add to the load of busy neighbours.
/// </remarks>
internal sealed class Transits
{
    // This many simultaneous timeouts indicate congestion, not one faulty neighbour.
    private const int CongestionThreshold = 8;

    private readonly SortedDictionary<FrameId, Transit> _all = [];
    private readonly SortedDictionary<FrameId, Transit> _byMessage = [];
    private readonly Dictionary<PeerIdentity, (MonotonicTime SentAt, MonotonicTime At)> _lastAcks = [];
    private readonly int _capacity;
    private readonly long _maxBytes;
    private readonly TimeSpan _hopTimeout;
    private readonly TimeSpan _hold;
    private long _bytes;
    private (MonotonicTime SentAt, MonotonicTime At) _lastAck;
    private TimeSpan _latency;
    private TimeSpan _ackTimeout;
    private MonotonicTime _soonest = MonotonicTime.MaxValue;      // nothing is due before

    /// <summary>Creates an empty table.</summary>
    /// <param name="capacity">The maximum number of frames.</param>
    /// <param name="mostBytes">Their maximum total size.</param>
    /// <param name="hopTimeout">The minimum acknowledgement timeout, which can grow to half of <paramref name="hold"/>.</param>
    /// <param name="hold">How long an acknowledged frame is kept, in case the neighbour later reports that it has no route.</param>
    public Transits(int capacity, long mostBytes, TimeSpan hopTimeout, TimeSpan hold)
    {
        _capacity = capacity;
        _maxBytes = mostBytes;
        _hopTimeout = hopTimeout;
        _hold = hold;
        _ackTimeout = hopTimeout;
    }

    /// <summary>The number of pending frames.</summary>
    public int Count => _all.Count;

    /// <summary>The current acknowledgement timeout.</summary>
    public TimeSpan AckTimeout => _ackTimeout;

    /// <summary>A lower bound for the next timeout; null if nothing is pending.</summary>
    public MonotonicTime? Due => _all.Count == 0 ? null : _soonest;

    /// <summary>Bytes held for them.</summary>
    public long Bytes => _bytes;

    /// <summary>Starts tracking a frame. Null if the table is full or the frame is already pending; only its first next hop is then tried.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="from">The previous hop; null for our own frame.</param>
    /// <param name="utf8">The encoded frame, as it is forwarded.</param>
    /// <param name="ways">The next hops, best first; at least one.</param>
    public Transit? TryBegin(GossipFrame frame, PeerId? from, ReadOnlyMemory<byte> utf8, ImmutableArray<PeerId> ways)
    {
        ArgumentNullException.ThrowIfNull(frame);
        var transit = new Transit(frame, from, utf8, ways);
        if (_all.Count >= _capacity || _bytes + transit.Bytes > _maxBytes || !_all.TryAdd(frame.Id, transit))
            return null;
        _bytes += transit.Bytes;
        if (frame.Message is { } message)
            _byMessage[message] = transit;
        return transit;
    }

    /// <summary>Advances a frame to its next candidate hop, or gives up.</summary>
    public TransitStep Next(Transit transit, MonotonicTime now)
    {
        ArgumentNullException.ThrowIfNull(transit);
        if (!transit.RemainingHops.TryDequeue(out PeerId hop))
        {
            End(transit);
            return new TransitStep.GiveUp(transit);
        }

        transit.Hop = hop;
        transit.IsAcknowledged = false;
        transit.IsRepeated = false;
        transit.SentAt = now;
        SetDue(transit, now + _ackTimeout);
        return new TransitStep.Send(transit, hop);
    }

    /// <summary>Stops tracking a frame.</summary>
    public void End(Transit transit)
    {
        ArgumentNullException.ThrowIfNull(transit);
        if (!_all.Remove(transit.Frame.Id))
            return;
        _bytes -= transit.Bytes;
        if (transit.Frame.Message is { } message && _byMessage.GetValueOrDefault(message) == transit)
            _byMessage.Remove(message);
    }

    /// <summary>The neighbour that last delivered the message, for replies; null if there is none or it is no longer tracked.</summary>
    public PeerId? BringerOf(FrameId message) => _byMessage.GetValueOrDefault(message)?.From;

    /// <summary>Whether the frame is being forwarded, and was received from <paramref name="neighbour"/>.</summary>
    public bool CameFrom(FrameId frame, PeerId neighbour) => _all.TryGetValue(frame, out Transit? transit) && transit.From == neighbour;

    /// <summary>Records the neighbour's acknowledgement of the frame.</summary>
    public void Taken(FrameId frame, PeerId by, MonotonicTime now)
    {
        if (!_all.TryGetValue(frame, out Transit? transit) || transit.Hop != by)
            return;
        if (!transit.IsAcknowledged)
        {
            _lastAcks[by] = _lastAck = (transit.SentAt, now);
            _latency += (now - transit.SentAt - _latency) / 8;
            _ackTimeout = Bounded(4 * _latency);
        }

        transit.IsAcknowledged = true;
        SetDue(transit, now + _hold);
    }

    /// <summary>
    /// Records that the addressee, a neighbour, has the message. Returns the pending frame; null if there is none or it was already acknowledged.
    /// </summary>
    public Transit? Received(FrameId message, PeerId by, MonotonicTime now)
    {
        if (_byMessage.GetValueOrDefault(message) is not { IsAcknowledged: false } transit || transit.Hop != by)
            return null;
        Taken(transit.Frame.Id, by, now);
        return transit;
    }

    /// <summary>Handles a neighbour's report that it has no route; null if the report is stale.</summary>
    public TransitStep? NoWay(FrameId frame, PeerId from, MonotonicTime now) =>
        _all.TryGetValue(frame, out Transit? transit) && transit.Hop == from ? Next(transit, now) : null;

    /// <summary>Reroutes the unacknowledged frames of a neighbour whose link closed.</summary>
    public IReadOnlyList<TransitStep> Lost(PeerId neighbour, MonotonicTime now)
    {
        _lastAcks.Remove(neighbour);
        return [.. _all.Values.Where(transit => transit.Hop == neighbour && !transit.IsAcknowledged).ToArray().Select(transit => Next(transit, now))];
    }

    /// <summary>
    /// Whether earlier frames are still being acknowledged, so that this one's turn is yet to come: by its next hop, since a link keeps the order, or
    /// slowly by any neighbour, since the links share a line.
    /// </summary>
    internal bool IsBehindOthers(Transit transit, MonotonicTime now)
    {
        return IsAhead(_lastAcks.GetValueOrDefault(transit.Hop)) || (IsAhead(_lastAck) && _lastAck.At - _lastAck.SentAt > _hopTimeout / 2);

        bool IsAhead((MonotonicTime SentAt, MonotonicTime At) ack) => ack.SentAt <= transit.SentAt && now - ack.At < _ackTimeout;
    }

    /// <summary>Whether recent acknowledgements have waited in long queues.</summary>
    internal bool IsCongested(MonotonicTime now) => _latency > 2 * _hopTimeout && now - _lastAck.At < 4 * _hold;

    /// <summary>Returns the retransmissions, reroutes and failures that are due.</summary>
    public IReadOnlyList<TransitStep> Overdue(MonotonicTime now) => Overdue(now, isQueued: static _ => false);

    /// <inheritdoc cref="Overdue(MonotonicTime)" />
    /// <param name="isQueued">Whether an unacknowledged frame is merely queued, so that its timeout starts again.</param>
    internal IReadOnlyList<TransitStep> Overdue(MonotonicTime now, Func<Transit, bool> isQueued)
    {
        if (now < _soonest)
            return [];
        List<Transit> overdue = [];
        _soonest = MonotonicTime.MaxValue;
        foreach (Transit transit in _all.Values)
        {
            if (transit.Due <= now && !transit.IsAcknowledged && isQueued(transit))
                SetDue(transit, now + _ackTimeout);
            else if (transit.Due <= now)
                overdue.Add(transit);
            else
                _soonest = MonotonicTime.Earlier(_soonest, transit.Due);
        }

        if (overdue.Count(transit => !transit.IsAcknowledged) >= CongestionThreshold)
            _ackTimeout = Bounded(2 * _ackTimeout);
        List<TransitStep> steps = [];
        foreach (Transit transit in overdue)
        {
            if (transit.IsAcknowledged)
                End(transit);
            else if (transit.IsRepeated)
                steps.Add(Next(transit, now));
            else
            {
                transit.IsRepeated = true;
                SetDue(transit, now + _ackTimeout);
                steps.Add(new TransitStep.Send(transit, transit.Hop));
            }
        }

        return steps;
    }

    private void SetDue(Transit transit, MonotonicTime due)
    {
        transit.Due = due;
        _soonest = MonotonicTime.Earlier(_soonest, due);
    }

    private TimeSpan Bounded(TimeSpan timeout) =>
        timeout < _hopTimeout ? _hopTimeout : timeout > _hold / 2 && _hold / 2 > _hopTimeout ? _hold / 2 : timeout;
}
