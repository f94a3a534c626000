using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>The gossip counters of one mesh. Written by its actors, read from any thread.</summary>
internal sealed class GossipCounters
{

    private readonly Tally _sent = new();
    private readonly Tally _received = new();
    private readonly Tally _duplicates = new();
    private readonly Tally _slowed = new();
    private readonly Tally _ids = new();
    private readonly Tally _repeated = new();
    private readonly Tally _pulls = new();
    private readonly Tally _served = new();
    private readonly Tally _repairs = new();
    private readonly Tally _grafts = new();
    private readonly Tally _prunes = new();
    private readonly Tally _broken = new();
    private readonly Tally _refused = new();
    private readonly Tally _forgotten = new();
    private readonly Tally _overflows = new();
    private readonly Tally _unconfirmed = new();
    private readonly Tally _seenForgotten = new();
    private readonly Tally _missed = new();
    private long _backlogBytes;

    /// <summary>Full frames sent, counted once per link.</summary>
    public long Sent => _sent.Count;

    /// <summary>Frames received for the first time.</summary>
    public long Received => _received.Count;

    /// <summary>Duplicate frames received.</summary>
    public long Duplicates => _duplicates.Count;

    /// <summary>Frames that were delayed because their link exceeded <c>scoring.frames-per-second</c>.</summary>
    public long Slowed => _slowed.Count;

    /// <summary>Frame ids announced to neighbours, counted once per neighbour.</summary>
    public long IdsSent => _ids.Count;

    /// <summary>Frame ids that were announced again.</summary>
    public long IdsRepeated => _repeated.Count;

    /// <summary>Frames requested, including retries.</summary>
    public long Pulls => _pulls.Count;

    /// <summary>Frames sent because a neighbour asked for them.</summary>
    public long Served => _served.Count;

    /// <summary>Requested frames that arrived.</summary>
    public long Repairs => _repairs.Count;

    /// <summary>Links added to a broadcast tree at the neighbour's request.</summary>
    public long Grafts => _grafts.Count;

    /// <summary>Links removed from a broadcast tree at the neighbour's request.</summary>
    public long Prunes => _prunes.Count;

    /// <summary>Frames that a neighbour announced but did not deliver.</summary>
    public long BrokenPromises => _broken.Count;

    /// <summary>Requested frames that were withheld.</summary>
    public long PullsRefused => _refused.Count;

    /// <summary>Frames evicted early from the history.</summary>
    public long Forgotten => _forgotten.Count;

    /// <summary>Ids of missed frames that were dropped because their table was full.</summary>
    public long Overflows => _overflows.Count;

    /// <summary>Confirmations of tracked broadcasts that were dropped.</summary>
    public long ConfirmationsShed => _unconfirmed.Count;

    /// <summary>Generations of frame ids evicted early (<c>router.seen-capacity</c>): frames may then be delivered twice.</summary>
    public long SeenForgotten => _seenForgotten.Count;

    /// <summary>Broadcasts of others that this peer reported as missed.</summary>
    public long Missed => _missed.Count;

    /// <summary>Bytes of broadcasts that wait for slow neighbours now.</summary>
    public long BacklogBytes => Interlocked.Read(ref _backlogBytes);

    internal void CountMissed(long broadcasts) => _missed.Add(broadcasts);

    internal void AddBacklog(long bytes) => Interlocked.Add(ref _backlogBytes, bytes);

    internal void CountSent(int links) => _sent.Add(links);

    internal void CountReceived(int hops)
    {
        _received.Add(1);
        MeshHistograms.GossipHops.Record(hops);
    }

    internal void CountSlowed() => _slowed.Add(1);

    internal void CountDuplicate() => _duplicates.Add(1);

    internal void CountIds(int ids) => _ids.Add(ids);

    internal void CountRepeated(int ids) => _repeated.Add(ids);

    internal void CountPulls(int frames) => _pulls.Add(frames);

    internal void CountServed() => _served.Add(1);

    internal void CountRepair() => _repairs.Add(1);

    internal void CountGraft() => _grafts.Add(1);

    internal void CountPrune() => _prunes.Add(1);

    internal void CountBrokenPromise() => _broken.Add(1);

    internal void CountPullRefused() => _refused.Add(1);

    internal void CountForgotten(long frames) => _forgotten.Add(frames);

    internal void CountOverflows(long ids) => _overflows.Add(ids);

    internal void CountSeenForgotten(long generations) => _seenForgotten.Add(generations);

    internal void CountConfirmationShed() => _unconfirmed.Add(1);

    private sealed class Tally
    {
        private long _count;

        public long Count => Interlocked.Read(ref _count);

        public void Add(long count)
        {
            if (count != 0)
                Interlocked.Add(ref _count, count);
        }
    }
}
