using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The pull side of lazy gossip: requests frames whose ids neighbours advertised but which did not arrive in time.</summary>
/// <param name="rules">The timeouts and the retry limit.</param>
/// <param name="neighbours">The router's open links.</param>
/// <param name="queues">Reports whether this peer's line is congested.</param>
/// <param name="network">The network actor, which is notified of broken promises: frames advertised but not delivered.</param>
/// <param name="resync">Asks all neighbours to advertise again what this peer lacks.</param>
internal sealed class FramePulls(
    GossipRules rules, Neighbours neighbours, LinkQueues queues, GossipCounters counts, IActorClock clock, IActorRef network, Action resync)
{
    private static readonly TimeSpan BatchWindow = TimeSpan.FromMilliseconds(50);

    // The lateness estimate also decays by one second per this many seconds, because few frames arrive to lower it after a burst.
    private const int SecondsToForget = 4;

    private static readonly TimeSpan Leniency = TimeSpan.FromMinutes(1);

    private readonly MissingFrames _missing = new(rules);
    private readonly SeenFrames _requested = new(rules.Missing, rules.HistoryAge, clock.Now);
    private MonotonicTime _lenientUntil;
    private TimeSpan _lateness;      // how long full frames arrive after their ids
    private MonotonicTime _learnedAt;
    private MonotonicTime _nextCheckAt = MonotonicTime.MaxValue;

    /// <summary>
    /// How long after its advertisement a frame may still be requested. A neighbour that was busy in that time may have evicted it.
    /// </summary>
    /// <remarks>Assumes the longest delay before the first request, because the current delay may have shrunk since the advertisement.</remarks>
    private TimeSpan PromiseLifetime =>
        rules.GraftAfter + rules.LateAfter + (rules.PullTries * (rules.PullRetry + BatchWindow)) + TimeSpan.FromSeconds(1);

    /// <summary>Records that a neighbour advertised a frame that this peer lacks.</summary>
    /// <param name="hops">The frame's hop count at the neighbour, or null if not given.</param>
    /// <param name="acceptedAt">When the frame was published.</param>
    /// <param name="timeout">The minimum time to wait for the frame before requesting it.</param>
    public void OnAdvertised(FrameId id, int slot, int? hops, MonotonicTime acceptedAt, TimeSpan timeout, MonotonicTime now)
    {
        timeout = AdaptTimeout(timeout);
        if (now - acceptedAt >= rules.HistoryAge / 2 && neighbours.InSlot(slot) is { } link)
            link.BusyAt = now;      // so old a frame may leave its history before it is requested
        long overflows = _missing.Overflows;
        _missing.Heard(id, slot, hops, acceptedAt, timeout, now);
        counts.CountOverflows(_missing.Overflows - overflows);
        if (_missing.Overflows > overflows)
            ResyncLater(now);
        ScheduleCheck(now + timeout, now);
    }

    /// <summary>Records that a frame has arrived.</summary>
    /// <returns>What was known of the frame from earlier advertisements.</returns>
    public MissedFrame OnReceived(GossipFrame frame, MonotonicTime now)
    {
        MissedFrame missed = _missing.Take(frame.Id, now);
        // Announcements are seconds old on idle links too: their ids wait for a round.
        if (!missed.From.IsEmpty && !missed.WasPulled && !IdAdvertiser.CanWait(frame.Subtype))
            UpdateLateness(now - missed.AcceptedAt, now);
        // Requested frames do arrive, but late: this peer reads slowly, which is no fault of its neighbours.
        if (!IdAdvertiser.CanWait(frame.Subtype)
            && (missed.From.IsEmpty ? _requested.Contains(frame.Id) : missed.WasPulled && now - missed.AcceptedAt >= rules.LateAfter / 2))
            _lenientUntil = now + Leniency;
        return missed;
    }

    /// <summary>Clears the state of a closed link's slot.</summary>
    public void Forget(int slot) => _missing.Forget(slot);

    // Frames that are delayed by load still arrive. Requesting each of them would only add load.
    private TimeSpan AdaptTimeout(TimeSpan min)
    {
        TimeSpan usual = 2 * Lateness(clock.Now);
        return usual > min ? usual : min;
    }

    private TimeSpan Lateness(MonotonicTime now) => TimeSpan.FromTicks(Math.Max(0, _lateness.Ticks - ((now - _learnedAt).Ticks / SecondsToForget)));

    // The estimate rises at once and falls slowly.
    private void UpdateLateness(TimeSpan late, MonotonicTime now)
    {
        TimeSpan before = Lateness(now);
        TimeSpan max = rules.LateAfter / 2;
        _lateness = late > max ? max : late > before ? late : before - ((before - late) / 64);
        _learnedAt = now;
    }

    // Requests that fall due shortly afterwards go into the same batch.
    private void ScheduleCheck(MonotonicTime due, MonotonicTime now)
    {
        if (due + BatchWindow >= _nextCheckAt)
            return;
        _nextCheckAt = due + BatchWindow;
        clock.Once("missing", _nextCheckAt - now, RequestDue);
    }

    // One slow link may be the neighbour's connection. If every neighbour that can report a backlog has done so, the bottleneck is the local one.
    private bool IsLocalConnectionSaturated(MonotonicTime now)
    {
        foreach (Neighbour link in neighbours.All)
        {
            if (link.Supports(Capabilities.Backlog) && !link.WasSlow(now))
                return false;
        }

        return IsAnySlow(now);
    }

    private bool IsAnySlow(MonotonicTime now)
    {
        foreach (Neighbour link in neighbours.All)
        {
            if (link.IsSlow(now))
                return true;
        }

        return false;
    }

    // A burst on any link also passes through the histories of neighbours that send only ids.
    private bool WasAnyBusy(MonotonicTime now)
    {
        foreach (Neighbour link in neighbours.All)
        {
            if (now - link.BusyAt <= PromiseLifetime)
                return true;
        }

        return false;
    }

    // A frame that was not requested, or was given up, may be in no backlog at all. So resynchronize when the backlogs have drained and few frames
    // are missing, or when the history age has passed.
    private void ResyncLater(MonotonicTime since)
    {
        if (clock.IsRunning("resync"))
            return;
        clock.Every("resync", rules.Heartbeat, () =>
        {
            MonotonicTime now = clock.Now;
            if (now - since < rules.HistoryAge && (_missing.Count > rules.Missing / 16 || IsAnySlow(now)))
                return;
            clock.Cancel("resync");
            resync();
        });
    }

    private void RequestDue()
    {
        _nextCheckAt = MonotonicTime.MaxValue;
        MonotonicTime now = clock.Now;
        bool isCongested = queues.IsCongested;
        if (isCongested)
            _lenientUntil = now + Leniency;
        List<int> broken = [];
        SortedDictionary<(int Slot, bool Grafts), ImmutableArray<FrameId>.Builder> wanted = [];
        bool isSaturated = IsLocalConnectionSaturated(now);
        foreach (Pull pull in _missing.Due(now, broken))
        {
            // The frame waits in a backlog. Another copy would only add to it.
            if (isSaturated || neighbours.InSlot(pull.Slot)?.IsSlow(now) == true)
            {
                ResyncLater(now);
                continue;
            }

            // The first request is probably still queued, and each further one would bring another copy.
            bool isRepeatedInCongestion = isCongested && _requested.Contains(pull.Id);
            if (isRepeatedInCongestion && neighbours.InSlot(pull.Slot) is { } asked && queues.IsQueuedFor(asked.Peer))
                continue;

            if (!wanted.TryGetValue((pull.Slot, pull.Grafts), out ImmutableArray<FrameId>.Builder? ids))
            {
                ids = ImmutableArray.CreateBuilder<FrameId>();
                wanted.Add((pull.Slot, pull.Grafts), ids);
            }

            ids.Add(pull.Id);
            _requested.Add(pull.Id, now);
        }

        foreach (((int slot, bool grafts), ImmutableArray<FrameId>.Builder ids) in wanted)
        {
            counts.CountPulls(ids.Count);
            foreach (FrameId[] part in ids.Chunk(ProtocolLimits.MaxFrameIds))
                neighbours.InSlot(slot)?.SendControl(new LinkControl.Want([.. part], grafts));
        }

        bool wasBusy = broken.Count > 0 && WasAnyBusy(now);
        if (wasBusy)
            ResyncLater(now);
        foreach (int slot in isSaturated ? [] : broken)
        {
            counts.CountBrokenPromise();
            if (neighbours.InSlot(slot) is { } promised && !wasBusy && now >= _lenientUntil)
                network.Tell(new ScoringProtocol.Misbehaved(promised.Peer, Misbehaviour.BrokenPromise));
        }

        if (_missing.NextDue is { } next)
            ScheduleCheck(next, now);
    }
}
