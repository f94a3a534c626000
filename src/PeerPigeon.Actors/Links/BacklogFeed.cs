using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>
/// The link's side of the router's <see cref="Routing.Backlog"/>: signals when the router should queue broadcasts, and fetches them in batches.
/// </summary>
/// <param name="router">The router, which owns the backlog.</param>
internal sealed class BacklogFeed(PeerId peer, IActorRef router)
{
    private const long MinBatchBytes = 16 * 1024;
    private const int RateSeconds = 10;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private readonly Queue<(MonotonicTime At, long Sent)> _samples = [];
    private MonotonicTime _reportedAt;
    private bool _isFetching, _hasReportedSinceFetch;

    /// <summary>Whether the router keeps broadcasts back.</summary>
    public bool IsBlocked { get; private set; }

    /// <summary>Reports the link as blocked, with its throughput, at most once per second while broadcasts are queued.</summary>
    /// <param name="sent">Bytes that the link has sent so far.</param>
    public void OnWaiting(long sent, MonotonicTime now)
    {
        if (IsBlocked && now - _reportedAt < ReportInterval)
            return;
        if (!IsBlocked)
            _samples.Clear();
        IsBlocked = true;
        _hasReportedSinceFetch = true;
        _reportedAt = now;
        _samples.Enqueue((now, sent));
        (MonotonicTime since, long before) = _samples.Count > RateSeconds ? _samples.Dequeue() : _samples.Peek();
        long? rate = _samples.Count >= RateSeconds ? (long)((sent - before) / (now - since).TotalSeconds) : null;
        router.Tell(new LinkBlocked(peer, rate));
    }

    /// <summary>Fetches more before the link runs dry.</summary>
    /// <param name="queued">Bytes of broadcasts that wait at the link.</param>
    /// <param name="window">Bytes that the link takes at a time.</param>
    public void OnDrained(long queued, long window)
    {
        long batch = Math.Max(MinBatchBytes, window);
        if (!IsBlocked || _isFetching || queued > batch)
            return;
        _isFetching = true;
        _hasReportedSinceFetch = false;
        router.Tell(new FetchBacklog(peer, batch));
    }

    /// <summary>The batch has arrived.</summary>
    /// <remarks>
    /// A report that was sent after the request reaches the router after this answer has left, and makes it queue broadcasts again. The link must
    /// then keep fetching, or they would never be sent.
    /// </remarks>
    /// <param name="isBlocked">Whether the router still kept broadcasts back when it answered.</param>
    public void OnFetched(bool isBlocked)
    {
        _isFetching = false;
        IsBlocked = IsBlocked && (isBlocked || _hasReportedSinceFetch);
    }

    public void Reset()
    {
        _isFetching = false;
        IsBlocked = false;
    }
}
