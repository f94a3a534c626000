using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Applies backpressure to publishers by delaying the replies to their calls (docs/internals/algorithms.md, "Slow members").</summary>
/// <remarks>
/// The fastest neighbour sets the pace, until the backlog of a slower one is full. Replies are released one by one as that backlog drains. A
/// neighbour slower than <c>link.min-rate</c> is ignored. A backlog can stand still for many seconds, because a transport reopens its window in large
/// steps, and its limit can fall far below its size. So while another neighbour keeps up, publishers also get an allowance every second.
/// </remarks>
/// <param name="neighbours">The router's open links, with their backlogs.</param>
/// <param name="report">Names the neighbour that holds the publishers back.</param>
internal sealed class PublisherBackpressure(MeshSettings settings, Neighbours neighbours, IActorClock clock, Action<PeerId> report)
{
    private const string Timer = "backpressure";
    private const int TicksBeforeReport = 3;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    // Only half of the in-flight limit, so that held replies do not get callers rejected that do not await their sends.
    private readonly int _maxHeld = settings.Link.PacesPublishers ? settings.Router.InFlight / 2 : 0;
    private readonly SortedSet<PeerId> _congested = [];
    private readonly Queue<(IActorRef Asker, object Answer, long Bytes)> _held = [];
    private MonotonicTime _reportedAt = MonotonicTime.MinValue;
    private long _allowance;
    private int _ticks;
    private bool _hasHeld;
    private bool _hasReleased;

    /// <summary>The backlog bytes of the broadcasts whose replies are held.</summary>
    public long HeldBytes { get; private set; }

    /// <summary>Sends a reply now, or holds it until the backlog has room.</summary>
    /// <param name="bytes">The size of the broadcast in the backlog.</param>
    public void Reply(IActorRef replyTo, SendOptions options, object answer, long bytes = 0)
    {
        if (options.IsUrgent || _held.Count >= _maxHeld || Excess() <= 0)
        {
            replyTo.Tell(answer);
            return;
        }

        _held.Enqueue((replyTo, answer, bytes));
        HeldBytes += bytes;
        _hasHeld = true;
        SpendAllowance();
        if (!clock.IsRunning(Timer))
            clock.Every(Timer, Tick, OnTick);
    }

    public void OnCongested(PeerId neighbour) => _congested.Add(neighbour);

    /// <summary>A link is no longer congested, or has closed.</summary>
    public void OnClear(PeerId neighbour)
    {
        _congested.Remove(neighbour);
        Release();
    }

    /// <summary>Sends the held replies for which the backlog now has room.</summary>
    public void Release()
    {
        if (_held.Count > 0)
            Release(Excess());
    }

    public void ReleaseAll() => Release(excess: 0);

    private void Release(long excess)
    {
        while (_held.TryPeek(out (IActorRef Asker, object Answer, long Bytes) first) && HeldBytes - first.Bytes >= excess)
        {
            ReleaseFirst();
            _hasReleased = true;
        }
    }

    private void SpendAllowance()
    {
        while (_allowance > 0 && _held.Count > 0)
            _allowance -= ReleaseFirst();
    }

    private long ReleaseFirst()
    {
        (IActorRef asker, object answer, long bytes) = _held.Dequeue();
        HeldBytes -= bytes;
        asker.Tell(answer);
        return bytes;
    }

    private void OnTick()
    {
        bool isStalled = _held.Count > 0 && !_hasReleased;
        bool isIdle = _held.Count == 0 && !_hasHeld;
        _ticks = isIdle ? 0 : _ticks + 1;
        _allowance = 0;
        _hasHeld = false;
        _hasReleased = false;
        if (isIdle)
        {
            clock.Cancel(Timer);
            return;
        }

        Excess(out bool doesOneKeepUp, out Neighbour? slowest);
        if (slowest is null)
            return;
        if (_ticks >= TicksBeforeReport && clock.Now - _reportedAt >= ReportInterval)
        {
            _reportedAt = clock.Now;
            report(slowest.Peer);
        }

        // At least one message, and otherwise half of the drained bytes, so that the backlog still shrinks.
        if (isStalled && doesOneKeepUp)
            _allowance = Math.Max(1, (long)((slowest.Backlog.DrainRate ?? 0) * Tick.TotalSeconds / 2));
        SpendAllowance();
    }

    private long Excess() => Excess(out _, out _);

    // The bytes at the end of the backlog whose publishers have to wait.
    private long Excess(out bool doesOneKeepUp, out Neighbour? slowest)
    {
        long? ofFastest = null;
        long beyondLimit = 0;
        slowest = null;
        foreach (Neighbour neighbour in neighbours.All)
        {
            NeighbourBacklog backlog = neighbour.Backlog;
            if (backlog.IsBlocked && backlog.BytesPerSecond < settings.Link.MinRate)
                continue;
            // The data of a congested link queues where it cannot be counted.
            long waiting = backlog.IsBlocked ? backlog.Bytes : _congested.Contains(neighbour.Peer) ? long.MaxValue : 0;
            ofFastest = Math.Min(ofFastest ?? waiting, waiting);
            beyondLimit = Math.Max(beyondLimit, backlog.Bytes - LimitOf(backlog));
            if (backlog.IsBlocked && !(backlog.Bytes <= slowest?.Backlog.Bytes))
                slowest = neighbour;
        }

        doesOneKeepUp = ofFastest == 0;
        return Math.Max(ofFastest ?? 0, beyondLimit);
    }

    // A backlog is also full when its frames would expire before their turn.
    private long LimitOf(NeighbourBacklog backlog) =>
        (long)Math.Min(settings.Link.BacklogBytes, (backlog.DrainRate ?? long.MaxValue) * settings.Router.SeenWindow.TotalSeconds * 0.75);
}
