using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Tells neighbours the ids of frames: soon, again while a neighbour has said nothing of the frame, and whatever it missed once its link opens.
/// </summary>
/// <remarks>
/// Announcements of members are most of what is said where nobody chats. They are said again before long, and neighbours compare whom they know:
/// their ids wait for the next round.
/// </remarks>
internal sealed class IdNotices(GossipRules rules, bool saysAll, Neighbours neighbours, KeptFrames kept, GossipCounters counts, IActorClock clock)
{
    // Notices can be lost.
    private const int SyncTimes = 3;

    // Frames that one neighbour is reminded of at a time. One that lacks more is behind, and reminders would fill its line.
    private const int MaxReminders = 64;

    private bool _isInRound;

    /// <summary>Since when we are in this network without interruption; nothing said before is wanted.</summary>
    public DateTimeOffset MemberSince { get; private set; } = clock.Now;

    /// <summary>Whether the ids of such frames are in no hurry.</summary>
    public static bool CanWait(string subtype) => subtype == Subtypes.Member;

    /// <summary>We are a member again, after a rest.</summary>
    public void Wake() => MemberSince = clock.Now;

    /// <summary>A neighbour takes ids from now on; it is asked for what we missed.</summary>
    public void Begin(Neighbour link)
    {
        link.Syncs = SyncTimes;
        Sync(link);
        StartHeart();
    }

    /// <summary>Asks every neighbour once more for what we missed.</summary>
    public void Resync()
    {
        foreach (Neighbour link in neighbours.All)
        {
            if (link.Slot == LinkSet.None)
                continue;
            link.Syncs++;
            Sync(link);
        }
    }

    /// <summary>A frame was kept: whoever says nothing of it will be told again.</summary>
    public void LookAfter(KeptFrame frame)
    {
        if (CanWait(frame.Subtype))
            StartRound();
        else
            StartHeart();
    }

    /// <summary>Tells the neighbour this id, together with others.</summary>
    public void Add(Neighbour link, KeptFrame frame)
    {
        bool canWait = CanWait(frame.Subtype);
        link.Add(frame, canWait);
        if (link.Pending >= ProtocolLimits.MaxFrameIds)
            counts.CountIds(link.Flush(saysAll, clock.Now));
        else if (canWait)
            StartRound();
        else if (!clock.IsRunning("ids"))
            clock.Once("ids", rules.Batch, TellUrgent);
    }

    /// <summary>The neighbour says how long it has been here, and hears of what it missed since.</summary>
    public void OnSync(Neighbour link, LinkControl.Sync sync)
    {
        DateTimeOffset now = clock.Now;
        link.Since = now - TimeSpan.FromMilliseconds(Math.Min(sync.Here, int.MaxValue));
        kept.Expire(now);
        foreach (KeptFrame frame in kept.Messages.Newest.Concat(kept.Services.Newest).Reverse())
        {
            if (Lacks(link, frame))
                Add(link, frame);
        }
    }

    // Whoever was here when it was said and does not have it, hears of it; nobody hears what was said before it came.
    private static bool Lacks(Neighbour link, KeptFrame frame) =>
        link.Slot != LinkSet.None && !frame.Known.Contains(link.Slot) && link.Since <= frame.AcceptedAt && link.Peer != frame.Origin
        && link.Takes(Subtypes.CapabilityFor(frame.Subtype));

    private void Sync(Neighbour link)
    {
        link.Syncs--;
        link.Tell(new LinkControl.Sync((long)(clock.Now - MemberSince).TotalMilliseconds));
    }

    private void TellUrgent()
    {
        DateTimeOffset now = clock.Now;
        foreach (Neighbour link in neighbours.All)
            counts.CountIds(link.FlushUrgent(now));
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
        DateTimeOffset now = clock.Now;
        bool goesOn = saysAll && Repeat(kept.Services, canWait: true, now);
        foreach (Neighbour link in neighbours.All)
            counts.CountIds(link.Flush(saysAll, now));
        if (goesOn)
            StartRound();
    }

    private void StartHeart()
    {
        if (!clock.IsRunning("heart"))
            clock.Every("heart", rules.Heartbeat, OnHeartbeat);
    }

    // Beats only while somebody may lack something that was said lately.
    private void OnHeartbeat()
    {
        DateTimeOffset now = clock.Now;
        var goesOn = false;
        foreach (Neighbour link in neighbours.All)
        {
            if (link.Syncs > 0)
                Sync(link);
            goesOn |= link.Syncs > 0;
        }

        goesOn |= Repeat(kept.Messages, canWait: false, now) | Repeat(kept.Services, canWait: false, now);
        TellUrgent();
        if (!goesOn)
            clock.Cancel("heart");
    }

    private bool Repeat(FrameHistory history, bool canWait, DateTimeOffset now)
    {
        var any = false;
        // Who has it says so within a round of its own.
        TimeSpan pause = canWait ? rules.Round : rules.Heartbeat, patience = canWait ? 1.25 * rules.Round : rules.Heartbeat / 2;
        TimeSpan most = pause * (rules.Repeats + 1);
        foreach (KeptFrame frame in history.Newest)
        {
            TimeSpan age = now - frame.KeptAt;
            if (age > most)
                break;
            if (CanWait(frame.Subtype) != canWait)
                continue;
            any |= age < patience;
            if (age < patience || frame.Repeats >= rules.Repeats)
                continue;
            frame.Repeats++;
            foreach (Neighbour link in neighbours.All)
            {
                if (!Lacks(link, frame))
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
