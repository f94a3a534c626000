using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// The advertising side of lazy gossip: sends frame ids to neighbours in batches, repeats them until the neighbour is known to have the frame, and
/// advertises what a neighbour missed when its link opens.
/// </summary>
/// <remarks>
/// Neighbours compare their member lists, so the ids of member announcements can wait for the next round.
/// </remarks>
internal sealed class IdAdvertiser(
    GossipRules rules, bool advertisesAll, Neighbours neighbours, KeptFrames kept, SplitRepair splits, GossipCounters counts, IActorClock clock)
{
    // A sync request can be lost, so it is repeated.
    private const int SyncTimes = 3;

    // The most ids repeated to one neighbour at a time. A neighbour that lacks more is behind, and repeats would congest its link.
    private const int MaxReminders = 64;

    // A deployment replaces the links of the announcement trees, and each hop of the repair would take a round. Callers must learn of a new replica
    // before the next one stops, and few members announce too rarely to gain from long batches.
    private const int SmallNetwork = 32, BatchesPerRound = 8;

    private bool _isInRound;

    /// <summary>The estimated number of members.</summary>
    public int Members { private get; set; } = int.MaxValue;

    /// <summary>Whether the network is small enough to spend traffic on spreading member notices quickly.</summary>
    public bool IsSmallNetwork => Members <= SmallNetwork;

    /// <summary>Since when this peer has been in the network without interruption. Older frames are not requested.</summary>
    public MonotonicTime MemberSince { get; private set; } = clock.Now;

    /// <summary>Whether ids of this subtype may wait for the next round.</summary>
    public static bool CanWait(string subtype) => subtype == Subtypes.Member;

    /// <summary>Resumes after the network was suspended.</summary>
    public void Resume() => MemberSince = clock.Now;

    /// <summary>Starts lazy gossip with a neighbour, and asks it to advertise what this peer missed.</summary>
    public void Begin(Neighbour link)
    {
        link.RemainingSyncs = SyncTimes;
        Sync(link, earlier: []);      // the neighbour has not yet said when it joined
        StartHeartbeat();
    }

    /// <summary>Asks every neighbour again to advertise what this peer missed.</summary>
    public void Resync()
    {
        foreach (Neighbour link in neighbours.All)
        {
            if (link.Slot == LinkSet.None)
                continue;
            link.RemainingSyncs++;
            Sync(link, earlier: []);
        }
    }

    /// <summary>Sends the other neighbours a sync request at the next heartbeat, for the earlier broadcasts that it names.</summary>
    public void SyncOthersSoon(Neighbour source)
    {
        foreach (Neighbour link in neighbours.All)
        {
            if (link != source && link.Role == LinkRole.Peer && link.Slot != LinkSet.None)
                link.RemainingSyncs = Math.Max(link.RemainingSyncs, 1);
        }

        StartHeartbeat();
    }

    /// <summary>Starts the timer that repeats a stored frame's id to neighbours not known to have it.</summary>
    public void ScheduleRepeats(KeptFrame frame)
    {
        if (CanWait(frame.Subtype))
            StartRound();
        else
            StartHeartbeat();
    }

    /// <summary>Adds a frame's id to the next batch for the neighbour.</summary>
    public void Add(Neighbour link, KeptFrame frame)
    {
        bool canWait = CanWait(frame.Subtype);
        link.Add(frame, canWait);
        if (link.Pending >= ProtocolLimits.MaxFrameIds)
            counts.CountIds(link.Flush(advertisesAll, clock.Now));
        else if (canWait)
            ScheduleDeferred(link);
        else if (!clock.IsRunning("ids"))
            clock.Once("ids", rules.Batch, FlushUrgent);
    }

    /// <summary>Handles a sync request: advertises the frames that the neighbour has missed since it joined.</summary>
    public void OnSync(Neighbour link, LinkControl.Sync sync)
    {
        MonotonicTime now = clock.Now;
        link.Since = now - TimeSpan.FromMilliseconds(Math.Min(sync.Here, int.MaxValue));
        kept.Expire(now);
        foreach (KeptFrame frame in kept.Oldest)
        {
            if (link.Role == LinkRole.Leaf ? link.Needs(frame) : link.Lacks(frame))
                Add(link, frame);
        }
    }

    /// <summary>Sends all batched ids, including those that could wait for the next round.</summary>
    public void FlushAll()
    {
        MonotonicTime now = clock.Now;
        foreach (Neighbour link in neighbours.All)
            counts.CountIds(link.Flush(advertisesAll, now));
    }

    private void Sync(Neighbour link, ImmutableArray<EarlierBroadcast> earlier)
    {
        link.RemainingSyncs--;
        link.SendControl(new LinkControl.Sync((long)(clock.Now - MemberSince).TotalMilliseconds) { Earlier = earlier });
    }

    private void FlushUrgent()
    {
        MonotonicTime now = clock.Now;
        foreach (Neighbour link in neighbours.All)
            counts.CountIds(link.FlushUrgent(now));
    }

    // No tree leads through a leaf, and its line may be slow.
    private void ScheduleDeferred(Neighbour link)
    {
        StartRound();
        if (link.Role == LinkRole.Peer && IsSmallNetwork && !clock.IsRunning(nameof(FlushAll)))
            clock.Once(nameof(FlushAll), rules.Round / BatchesPerRound, FlushAll);
    }

    private void StartRound()
    {
        if (_isInRound)
            return;
        _isInRound = true;
        clock.Once("round", rules.Round, OnRound);
    }

    private void OnRound()
    {
        _isInRound = false;
        MonotonicTime now = clock.Now;
        bool keepRunning = advertisesAll && Repeat(kept.Services, canWait: true, now);
        FlushAll();
        if (keepRunning)
            StartRound();
    }

    private void StartHeartbeat()
    {
        if (!clock.IsRunning("heart"))
            clock.Every("heart", rules.Heartbeat, OnHeartbeat);
    }

    // The heartbeat runs only while a neighbour may lack a recent frame.
    private void OnHeartbeat()
    {
        MonotonicTime now = clock.Now;
        bool keepRunning = kept.ReleaseConfirmed(now);
        foreach (Neighbour link in neighbours.All)
        {
            if (link.RemainingSyncs > 0)
                Sync(link, splits.EarlierFor(link));
            keepRunning |= link.RemainingSyncs > 0;
        }

        keepRunning |= Repeat(kept.Messages, canWait: false, now) | Repeat(kept.Services, canWait: false, now);
        FlushUrgent();
        if (!keepRunning)
            clock.Cancel("heart");
    }

    private bool Repeat(FrameHistory history, bool canWait, MonotonicTime now)
    {
        var any = false;
        // A neighbour that has the frame advertises it within one of its own rounds.
        TimeSpan pause = canWait ? rules.Round : rules.Heartbeat;
        TimeSpan minAge = canWait ? 1.25 * rules.Round : rules.Heartbeat / 2;
        TimeSpan max = pause * (rules.Repeats + 1);
        foreach (KeptFrame frame in history.Newest)
        {
            TimeSpan age = now - frame.KeptAt;
            if (age > max)
                break;
            if (CanWait(frame.Subtype) != canWait)
                continue;
            any |= age < minAge;
            if (age < minAge || frame.Repeats >= rules.Repeats)
                continue;
            frame.Repeats++;
            foreach (Neighbour link in neighbours.All)
            {
                if (!link.Lacks(frame))
                    continue;
                any = true;
                if (!canWait && link.Pending >= MaxReminders)
                    continue;
                counts.CountRepeated(1);
                Add(link, frame);
            }
        }

        return any;
    }
}
