using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The pull side of lazy gossip: requests frames whose ids neighbours advertised but which did not arrive in time.</summary>
/// <param name="rules">The timeouts and the retry limit.</param>
/// <param name="neighbours">The router's open links.</param>
/// <param name="counts">The gossip counters.</param>
/// <param name="clock">Schedules the requests.</param>
/// <param name="network">The network actor, which is notified of broken promises: frames advertised but not delivered.</param>
/// <param name="resync">Asks all neighbours to advertise again what this peer lacks.</param>
internal sealed class FramePulls(GossipRules rules, Neighbours neighbours, GossipCounters counts, IActorClock clock, IActorRef network, Action resync)
{
    private static readonly TimeSpan Together = TimeSpan.FromMilliseconds(50);

    // The lateness estimate also decays by one second per this many seconds, because few frames arrive to lower it after a burst.
    private const int SecondsToForget = 4;

    private static readonly TimeSpan Leniency = TimeSpan.FromMinutes(1);

    private readonly MissingFrames _missing = new(rules);
    private readonly SeenFrames _requested = new(rules.Missing, rules.HistoryAge, clock.Now);
    private DateTimeOffset _lenientUntil;
    private TimeSpan _lateness;      // how long full frames arrive after their ids
    private DateTimeOffset _learnedAt;
    private DateTimeOffset _looksAt = DateTimeOffset.MaxValue;

    /// <summary>
    /// How long after its advertisement a frame may still be requested. A neighbour that was busy in that time may have evicted it.
    /// </summary>
    /// <remarks>Assumes the longest delay before the first request, because the current delay may have shrunk since the advertisement.</remarks>
    private TimeSpan PromiseLife =>
        rules.GraftAfter + rules.LateAfter + (rules.PullTries * (rules.PullRetry + Together)) + TimeSpan.FromSeconds(1);

    /// <summary>Records that a neighbour advertised a frame that this peer lacks.</summary>
    /// <param name="id">The frame's id.</param>
    /// <param name="slot">The neighbour's slot.</param>
    /// <param name="hops">The frame's hop count at the neighbour, or null if not given.</param>
    /// <param name="acceptedAt">When the frame was published.</param>
    /// <param name="patience">The minimum time to wait for the frame before requesting it.</param>
    /// <param name="now">The current time.</param>
    public void Miss(FrameId id, int slot, int? hops, DateTimeOffset acceptedAt, TimeSpan patience, DateTimeOffset now)
    {
        patience = Patience(patience);
        if (now - acceptedAt >= rules.HistoryAge / 2 && neighbours.InSlot(slot) is { } link)
            link.BusyAt = now;      // so old a frame may leave its history before it is requested
        long overflows = _missing.Overflows;
        _missing.Heard(id, slot, hops, acceptedAt, patience, now);
        counts.CountOverflows(_missing.Overflows - overflows);
        if (_missing.Overflows > overflows)
            ResyncLater(now);
        LookAt(now + patience, now);
    }

    /// <summary>Records that a frame has arrived.</summary>
    /// <returns>What was known of the frame from earlier advertisements.</returns>
    public MissedFrame Take(GossipFrame frame, DateTimeOffset now)
    {
        MissedFrame missed = _missing.Take(frame.Id, now);
        // Announcements are seconds old on idle links too: their ids wait for a round.
        if (!missed.From.IsEmpty && !missed.WasPulled && !IdNotices.CanWait(frame.Subtype))
            Learn(now - missed.AcceptedAt, now);
        // Requested frames do arrive, but late: this peer reads slowly, which is no fault of its neighbours.
        if (!IdNotices.CanWait(frame.Subtype)
            && (missed.From.IsEmpty ? _requested.Contains(frame.Id) : missed.WasPulled && now - missed.AcceptedAt >= rules.LateAfter / 2))
            _lenientUntil = now + Leniency;
        return missed;
    }

    /// <summary>Clears the state of a closed link's slot.</summary>
    public void Forget(int slot) => _missing.Forget(slot);

    // Frames that are delayed by load still arrive. Requesting each of them would only add load.
    private TimeSpan Patience(TimeSpan least)
    {
        TimeSpan usual = 2 * Lateness(clock.Now);
        return usual > least ? usual : least;
    }

    private TimeSpan Lateness(DateTimeOffset now) => TimeSpan.FromTicks(Math.Max(0, _lateness.Ticks - ((now - _learnedAt).Ticks / SecondsToForget)));

    // The estimate rises at once and falls slowly.
    private void Learn(TimeSpan late, DateTimeOffset now)
    {
        TimeSpan before = Lateness(now), most = rules.LateAfter / 2;
        _lateness = late > most ? most : late > before ? late : before - ((before - late) / 64);
        _learnedAt = now;
    }

    // Requests that fall due shortly afterwards go into the same batch.
    private void LookAt(DateTimeOffset due, DateTimeOffset now)
    {
        if (due + Together >= _looksAt)
            return;
        _looksAt = due + Together;
        clock.Once("missing", _looksAt - now, Look);
    }

    // One slow link may be the neighbour's connection. If every neighbour that can report a backlog has done so, the bottleneck is the local one.
    private bool IsOwnLineFull(DateTimeOffset now)
    {
        foreach (Neighbour link in neighbours.All)
        {
            if (link.Takes(Capabilities.Backlog) && !link.WasSlow(now))
                return false;
        }

        return IsAnySlow(now);
    }

    private bool IsAnySlow(DateTimeOffset now)
    {
        foreach (Neighbour link in neighbours.All)
        {
            if (link.IsSlow(now))
                return true;
        }

        return false;
    }

    // A frame that was not requested may be in no backlog at all. So resynchronize when the backlogs have drained, or when the history age has
    // passed.
    private void ResyncLater(DateTimeOffset since)
    {
        if (clock.IsRunning("resync"))
            return;
        clock.Every("resync", rules.Heartbeat, () =>
        {
            DateTimeOffset now = clock.Now;
            if (now - since < rules.HistoryAge && (_missing.Count > 0 || IsAnySlow(now)))
                return;
            clock.Cancel("resync");
            resync();
        });
    }

    private void Look()
    {
        _looksAt = DateTimeOffset.MaxValue;
        DateTimeOffset now = clock.Now;
        List<int> broken = [];
        SortedDictionary<(int Slot, bool Grafts), ImmutableArray<FrameId>.Builder> wanted = [];
        bool isSaturated = IsOwnLineFull(now);
        foreach (Pull pull in _missing.Due(now, broken))
        {
            // The frame waits in a backlog. Another copy would only add to it.
            if (isSaturated || neighbours.InSlot(pull.Slot)?.IsSlow(now) == true)
            {
                ResyncLater(now);
                continue;
            }

            if (!wanted.TryGetValue((pull.Slot, pull.Grafts), out ImmutableArray<FrameId>.Builder? ids))
                wanted.Add((pull.Slot, pull.Grafts), ids = ImmutableArray.CreateBuilder<FrameId>());
            ids.Add(pull.Id);
            _requested.Add(pull.Id, now);
        }

        foreach (((int slot, bool grafts), ImmutableArray<FrameId>.Builder ids) in wanted)
        {
            counts.CountPulls(ids.Count);
            foreach (FrameId[] part in ids.Chunk(ProtocolLimits.MaxFrameIds))
                neighbours.InSlot(slot)?.Tell(new LinkControl.Want([.. part], grafts));
        }

        foreach (int slot in isSaturated ? [] : broken)
        {
            counts.CountBrokenPromise();
            if (neighbours.InSlot(slot) is { } promised && now - promised.BusyAt > PromiseLife && now >= _lenientUntil)
                network.Tell(new ScoringProtocol.Misbehaved(promised.Peer, Misbehaviour.BrokenPromise));
        }

        if (_missing.NextDue is { } next)
            LookAt(next, now);
    }
}
