using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Counts the reachable peers of the home network from hub and link events, as input for the fallback policy.</summary>
/// <remarks>
/// A peer is present if it was introduced or counted in home and not reported gone. It becomes unreachable if it stays unlinked for
/// <see cref="FallbackRules.ReachTimeout"/> while the local peer is in home with no link at all. It is then not counted until it is linked, rejoins,
/// or the local peer has been away for a backoff of 30 s, 1 min … 5 min. With one open home link, the others count as reachable through the mesh.
/// A native hub lists up to eight ids; beyond that, its totals are used for the peers not known by id.
/// See docs/internals/decisions/0007-whom-the-census-counts.md for the rationale.
/// </remarks>
internal sealed class HomeCensus
{
    /// <summary>The maximum number of peers tracked individually; further peers are not tracked.</summary>
    public const int MostTracked = 512;

    private readonly TimeSpan _reachTimeout;
    private readonly HubReport _hub;
    private readonly HomePeerTable _peers;
    private int _links;
    private bool _isWaitingForServer;

    /// <summary>Creates an empty census.</summary>
    /// <param name="self">The local peer, which is never counted.</param>
    /// <param name="former">The local peer's previous ids, which are not counted either.</param>
    /// <param name="rules">The settings.</param>
    public HomeCensus(PeerId self, IReadOnlySet<PeerId> former, FallbackRules rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        _reachTimeout = rules.ReachTimeout;
        _hub = new(rules.HubWarmup);
        _peers = new(self, former);
    }

    /// <summary>The peer counts of the home network at one moment.</summary>
    /// <param name="IsKnown">Whether the counts are reliable.</param>
    /// <param name="Home">Other reachable peers in home; while unknown, only those with an open link.</param>
    /// <param name="Return"><paramref name="Home"/> plus the peers that have also fallen back.</param>
    /// <param name="HasLink">Whether a link is open in home.</param>
    public readonly record struct Numbers(bool IsKnown, int Home, int Return, bool HasLink);

    /// <summary>Counts the home peers, present or fallen back, that are excluded because no link to them opened.</summary>
    public int CountUnreachable(MonotonicTime now)
    {
        var moment = new EvaluationClock(now);
        return _peers.Peers.Count(peer => !peer.IsReachable(moment) && (peer.IsPresent(moment) || peer.IsElsewhere(moment)));
    }

    /// <summary>Peers of home as the hub counts them, this one included; null where it does not count.</summary>
    public int? HubCount => _hub.Counts is { } counts ? counts.Active + counts.Away : null;

    /// <summary>Unknown ids that were not remembered because there are too many.</summary>
    public long Overflows => _peers.Overflows;

    /// <summary>The numbers at <paramref name="now"/>.</summary>
    public Numbers Count(MonotonicTime now) => Count(now, out _);

    /// <summary>The numbers at <paramref name="now"/>.</summary>
    /// <param name="now">The time.</param>
    /// <param name="nextChange">When they may next change without new input, always after <paramref name="now"/>; null if never.</param>
    public Numbers Count(MonotonicTime now, out MonotonicTime? nextChange)
    {
        var moment = new EvaluationClock(now);
        MarkUnreachable(moment);
        Numbers numbers = _hub.IsHomeKnown(moment) ? CountKnown(moment) : new(IsKnown: false, _links, _links, _links > 0);
        nextChange = moment.NextChange;
        return numbers;
    }

    /// <summary>Records the loss of the hub connection, and discards what the hub reported.</summary>
    public void SignalingLost(MonotonicTime now)
    {
        if (!_hub.IsConnected)
            return;
        _hub.OnDisconnected(hadPeers: Count(now).Return > 0, now);
        foreach (HomePeer peer in _peers.Peers)
            peer.Forget();
    }

    /// <summary>The hub has accepted us, in home or elsewhere.</summary>
    /// <param name="hubCounts">Whether the hub announced that it sends peer counts.</param>
    /// <param name="inHome">Whether the hub session is in the home network.</param>
    /// <param name="now">The time.</param>
    public void SignalingGained(bool hubCounts, bool inHome, MonotonicTime now)
    {
        _hub.OnConnected(hubCounts, now);
        Moved(inHome, now);
    }

    /// <summary>
    /// Records that the hub session moved into or out of home. A hub without peer counts reports nothing about home to peers that are away.
    /// </summary>
    public void Moved(bool inHome, MonotonicTime now)
    {
        if (inHome == _hub.IsInHome)
            return;
        _hub.IsInHome = inHome;
        foreach (HomePeer peer in _peers.Peers)
        {
            if (inHome)
                peer.Expect(now, until: now + _reachTimeout);
            else
            {
                peer.TryAgainLater(now);
                if (!_hub.SendsCounts)
                    peer.Leave();
            }
        }
    }

    /// <summary>The hub introduced a peer in home, or one announced itself there.</summary>
    public void Seen(PeerId peer, MonotonicTime now)
    {
        if (_peers.FindOrAdd(peer, now) is { } here)
            Arrive(here, now);
    }

    /// <summary>Records that the peer left home or its session ended, and discards any earlier sighting of it elsewhere.</summary>
    public void Gone(PeerId peer)
    {
        if (_peers.Find(peer) is not { } gone)
            return;
        gone.Leave();
        gone.ForgetSighting();
    }

    /// <summary>A link opened in home.</summary>
    public void Linked(PeerId peer, MonotonicTime now)
    {
        if (_peers.FindOrAdd(peer, now, isLinked: true) is not { IsLinked: false } linked)
            return;
        linked.Link();
        _links++;
        _hub.OnPeerSeen();
    }

    /// <summary>Records a closed home link. If it was the last one, the reach timeout restarts for all present peers.</summary>
    public void Unlinked(PeerId peer, MonotonicTime now)
    {
        if (_peers.Find(peer) is not { IsLinked: true } unlinked)
            return;
        unlinked.Unlink();
        if (--_links > 0)
            return;
        foreach (HomePeer other in _peers.Peers)
            other.RestartReachTimeout(now);
    }

    /// <summary>Applies the peer counts sent by the hub.</summary>
    public void Counted(NetworkCountsData counts, MonotonicTime now)
    {
        ArgumentNullException.ThrowIfNull(counts);
        _hub.Counts = counts;
        foreach (PeerId id in counts.Ids.Concat(counts.AwayIds))
            _peers.FindOrAdd(id, now);
        bool allHere = counts.Active <= counts.Ids.Length, allAway = counts.Away <= counts.AwayIds.Length;
        foreach (HomePeer peer in _peers.Peers)
        {
            bool here = counts.Ids.Contains(peer.Id);
            if (here)
                Arrive(peer, now);
            else if (allHere)
                peer.Leave();
            peer.IsAway = counts.AwayIds.Contains(peer.Id) || (!allAway && peer.IsAway && !here);
            if (peer.IsAway)
                _hub.OnPeerSeen();
        }
    }

    /// <summary>A peer of our home was recognised in the global network.</summary>
    public void Sighted(PeerId peer, MonotonicTime now)
    {
        if (_peers.FindOrAdd(peer, now) is not { } away)
            return;
        away.Sight(now + FallbackRules.SightingAge);
        _hub.OnPeerSeen();
    }

    /// <summary>Records whether this peer waits for a server beside other leaves. It makes them no offers, so none is unreachable.</summary>
    internal void SetWaitingForServer(bool isWaiting, MonotonicTime now)
    {
        if (_isWaitingForServer == isWaiting)
            return;
        _isWaitingForServer = isWaiting;
        foreach (HomePeer peer in _peers.Peers)
            peer.RestartReachTimeout(now);
    }

    private void Arrive(HomePeer peer, MonotonicTime now)
    {
        peer.Arrive(now);
        _hub.OnPeerSeen();
    }

    // While in home without any link, present peers must be linked within the reach timeout.
    private void MarkUnreachable(EvaluationClock moment)
    {
        if (!_hub.IsConnected || !_hub.IsInHome || _links > 0 || _isWaitingForServer)
            return;
        foreach (HomePeer peer in _peers.Peers)
            peer.MarkUnreachableAfter(_reachTimeout, moment);
    }

    private Numbers CountKnown(EvaluationClock moment)
    {
        int here = 0, away = 0, hidden = 0, hiddenAway = 0;
        foreach (HomePeer peer in _peers.Peers)
        {
            bool isPresent = peer.IsPresent(moment), isReachable = peer.IsReachable(moment);
            if (peer.IsLinked || (isPresent && isReachable))
                here++;
            else if (isPresent)
                hidden++;
            else if (isReachable && peer.IsElsewhere(moment))
                away++;
            else if (peer.IsAway)
                hiddenAway++;
        }

        if (_hub.Counts is { } counts)
        {
            // Also count the peers that the hub did not list by id.
            if (counts.Active > counts.Ids.Length)
                here = Math.Max(here, counts.Active - (_hub.IsInHome ? 1 : 0) - hidden);
            if (counts.Away > counts.AwayIds.Length)
                away = Math.Max(away, counts.Away - (_hub.IsInHome ? 0 : 1) - hiddenAway);
        }

        return new(IsKnown: true, here, here + away, _links > 0);
    }
}
