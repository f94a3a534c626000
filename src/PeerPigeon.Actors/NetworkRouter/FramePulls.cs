using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Asks neighbours for frames that they named and that did not come.</summary>
/// <param name="rules">How long a frame may take, and how often it is asked for.</param>
/// <param name="neighbours">Who is asked.</param>
/// <param name="counts">What is counted.</param>
/// <param name="clock">When to ask.</param>
/// <param name="network">The network's actor, which hears of broken promises.</param>
/// <param name="resync">Asks all neighbours to name again what this peer lacks.</param>
internal sealed class FramePulls(GossipRules rules, Neighbours neighbours, GossipCounters counts, IActorClock clock, IActorRef network, Action resync)
{
    private static readonly TimeSpan Together = TimeSpan.FromMilliseconds(50);

    // Lateness is forgotten as time passes too, a second of it in so many: once a rush is over, few frames come to show that.
    private const int SecondsToForget = 4;

    private static readonly TimeSpan Leniency = TimeSpan.FromMinutes(1);

    private readonly MissingFrames _missing = new(rules);
    private readonly SeenFrames _requested = new(rules.Missing, rules.HistoryAge, clock.Now);
    private DateTimeOffset _lenientUntil;
    private TimeSpan _lateness;      // of full frames whose ids were here before them
    private DateTimeOffset _learnedAt;
    private DateTimeOffset _looksAt = DateTimeOffset.MaxValue;

    /// <summary>How long after it was named a frame may still be asked for; whoever brought much meanwhile may have had to let it go.</summary>
    /// <remarks>With the longest wait before the first request: the current one may have shrunk since the frame was named.</remarks>
    private TimeSpan PromiseLife =>
        rules.GraftAfter + rules.LateAfter + (rules.PullTries * (rules.PullRetry + Together)) + TimeSpan.FromSeconds(1);

    /// <summary>A neighbour named a frame that is not here.</summary>
    /// <param name="id">The frame.</param>
    /// <param name="slot">The neighbour.</param>
    /// <param name="hops">Links that it passed to the neighbour; null: not said.</param>
    /// <param name="acceptedAt">When it was said.</param>
    /// <param name="patience">How long it may take to come by itself, where frames are not late anyway.</param>
    /// <param name="now">The time.</param>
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

    /// <summary>The frame came.</summary>
    /// <returns>What was heard of it before.</returns>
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

    /// <summary>The link of this slot is gone.</summary>
    public void Forget(int slot) => _missing.Forget(slot);

    // Frames that are late because much is under way come all the same. To ask for each would only add to it.
    private TimeSpan Patience(TimeSpan least)
    {
        TimeSpan usual = 2 * Lateness(clock.Now);
        return usual > least ? usual : least;
    }

    private TimeSpan Lateness(DateTimeOffset now) => TimeSpan.FromTicks(Math.Max(0, _lateness.Ticks - ((now - _learnedAt).Ticks / SecondsToForget)));

    // Up at once, down slowly.
    private void Learn(TimeSpan late, DateTimeOffset now)
    {
        TimeSpan before = Lateness(now), most = rules.LateAfter / 2;
        _lateness = late > most ? most : late > before ? late : before - ((before - late) / 64);
        _learnedAt = now;
    }

    // What is due a moment later is asked for together with it.
    private void LookAt(DateTimeOffset due, DateTimeOffset now)
    {
        if (due + Together >= _looksAt)
            return;
        _looksAt = due + Together;
        clock.Once("missing", _looksAt - now, Look);
    }

    // A slow link may be the neighbour's line. If no neighbour that can say so got through, it is ours.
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

    // A frame that was not requested may be in no backlog at all. It is named again once the backlogs have drained, or it has left the history.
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
