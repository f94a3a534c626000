using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The one route search and backoff that all traffic to a member shares.</summary>
/// <remarks>
/// A search is flooded, and a frame for a dead member explores much of the network. So a member that leaves a search unanswered counts as
/// unreachable until any frame of it arrives. In the meantime one frame per interval probes it, and the others are held or dropped.
/// </remarks>
internal sealed class RouteSearches(
    MeshContext mesh, Neighbours neighbours, KnownRoutes routes, OwnFrames frames, GossipRelay gossip, LinkQueues queues,
    MemberInquiries members, IActorClock clock)
{
    // Doublings of direct-message.retry-after. Probes stay frequent enough that a direct message to a member that is back gets a turn.
    private const int MaxSearchDoublings = 4, MaxProbeDoublings = 2, RememberedSearches = 3, SearchesBeforeSuspicion = 3;

    private readonly RouterSettings _settings = mesh.Settings.Router;
    private readonly TwoGenerationDictionary<PeerIdentity, Backoff> _backoffs = new(1024);

    /// <summary>Raised when a frame arrives from a member for which frames were held.</summary>
    public event Action<PeerId>? Reachable;

    /// <summary>Floods a search, unless it is too early for another one or this peer's own line is congested.</summary>
    /// <param name="budget">A further limit, across members.</param>
    public void Search(PeerId member, RateLimit? budget = null)
    {
        MonotonicTime now = clock.Now;
        Backoff? backoff = Find(member);
        bool isTooEarly = now < backoff?.SearchedAt + Interval(backoff?.Unanswered - 2 ?? 0, MaxSearchDoublings);
        if (isTooEarly || neighbours.Contains(member) || queues.IsLineQueued)
            return;
        if (budget?.TryTake(now) == false)
            return;

        GossipFrame frame = frames.Make(Subtypes.Search, RawJson.From(new JObject { ["peer"] = member.ToString() }));
        backoff ??= new();
        _backoffs.Set(member, backoff);
        if (backoff.Unanswered == 0)
        {
            backoff.UnreachableAt = now + _settings.SearchTimeout;
            backoff.NextProbeAt = backoff.UnreachableAt;
        }

        backoff.Unanswered++;
        if (backoff.Unanswered == SearchesBeforeSuspicion && routes.IsKeyed(member))
            members.Doubt(member);
        backoff.SearchedAt = now;
        backoff.Searches = [frame.Id, .. backoff.Searches.Take(RememberedSearches - 1)];
        gossip.Publish(frame);
        mesh.Counters.Routing.Count(RoutingEvent.SearchSent);
    }

    /// <summary>Whether a routed frame may be sent to the member now.</summary>
    /// <remarks>A legacy peer does not answer searches, so its silence proves nothing.</remarks>
    public bool TrySend(PeerId member)
    {
        MonotonicTime now = clock.Now;
        if (Find(member) is not { Unanswered: > 0 } backoff || now < backoff.UnreachableAt)
            return true;
        if (!routes.IsKeyed(member) || neighbours.Contains(member))
            return true;
        if (now < backoff.NextProbeAt)
        {
            backoff.HasHeld = true;
            return false;
        }

        // Probes slow down later than searches, so that a single message keeps all of its attempts.
        backoff.NextProbeAt = now + Interval(backoff.Unanswered - 4, MaxProbeDoublings);
        return true;
    }

    /// <summary>Defers a frame until the member is found, if a search may still be answered. It replaces an earlier deferred frame.</summary>
    /// <remarks>On slow lines, the answer often takes longer than <c>search-timeout</c>.</remarks>
    public bool TryDefer(PeerId member, Action send)
    {
        if (Find(member) is not { Unanswered: > 0 } backoff || clock.Now >= backoff.SearchedAt + (2 * _settings.SearchTimeout))
            return false;
        backoff.Deferred = send;
        return true;
    }

    /// <summary>Whether two searches in a row have timed out.</summary>
    public bool HasFailed(PeerId member) => Find(member) switch
    {
        { Unanswered: > 2 } => true,
        { Unanswered: 2 } backoff => backoff.SearchedAt + _settings.SearchTimeout <= clock.Now,
        _ => false,
    };

    /// <summary>Handles the response to a search.</summary>
    /// <returns>Whether it is the first response to a search of this peer.</returns>
    public bool OnFound(RouteNotice.Found found)
    {
        if (Find(found.Peer) is not { } backoff || !backoff.Searches.Contains(found.Search))
            return false;
        backoff.Unanswered = 0;
        backoff.HasHeld = false;
        backoff.Searches = Array.FindAll(backoff.Searches, search => search != found.Search);
        backoff.SendDeferred();
        return true;
    }

    /// <summary>A frame of the member has arrived.</summary>
    public void OnActivity(PeerId member)
    {
        if (!_backoffs.TryGetValue(member, out Backoff? backoff))
            return;
        bool hasHeld = backoff.HasHeld;
        backoff.Unanswered = 0;
        backoff.HasHeld = false;
        backoff.SendDeferred();
        if (hasHeld)
            Reachable?.Invoke(member);
    }

    private TimeSpan Interval(int doublings, int max) => _settings.RetryAfter * (1 << Math.Clamp(doublings, 0, max));

    // Ignore an old failure, and one from before the clock was set back.
    private Backoff? Find(PeerId member) => _backoffs.TryGetValue(member, out Backoff? backoff)
        && backoff.SearchedAt <= clock.Now && clock.Now - backoff.SearchedAt < 2 * Interval(MaxSearchDoublings, MaxSearchDoublings)
        ? backoff
        : null;

    private sealed class Backoff
    {
        public FrameId[] Searches { get; set; } = [];

        public int Unanswered { get; set; }

        public MonotonicTime SearchedAt { get; set; }

        public MonotonicTime UnreachableAt { get; set; }

        public MonotonicTime NextProbeAt { get; set; }

        public bool HasHeld { get; set; }

        public Action? Deferred { get; set; }

        public void SendDeferred()
        {
            Action? send = Deferred;
            Deferred = null;
            send?.Invoke();
        }
    }
}
