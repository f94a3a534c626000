using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Whom the home network has, as far as one peer can tell. Fed with facts, asked for numbers.</summary>
/// <remarks>
/// Present is who was introduced or counted in home and not reported gone. Who is present and has not been linked for
/// <see cref="FallbackRules.ReachTimeout"/>, while the peer is in home and has no link there at all, is unreachable: left out until
/// it is linked, comes anew, or the peer has been away for 30 s, 1 min … 5 min. With one open home link the others are reached
/// through the mesh.
/// What a native hub counts is exact up to eight ids; beyond that its numbers stand for those that are not known by id.
/// docs/decisions/0007-whom-the-census-counts.md says why it counts as it does.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HomeCensus
{
    /// <summary>Peers that are remembered one by one; beyond, those heard of last are not.</summary>
    public const int MostTracked = 512;

    private readonly TimeSpan _reachTimeout;
    private readonly HubReport _hub;
    private readonly HomeRoll _roll;
    private int _links;

    /// <summary>Knows nobody.</summary>
    /// <param name="self">Who is never counted.</param>
    /// <param name="former">Ids that this peer had before; nor are they.</param>
    /// <param name="rules">The settings.</param>
    public HomeCensus(PeerId self, IReadOnlySet<PeerId> former, FallbackRules rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        _reachTimeout = rules.ReachTimeout;
        _hub = new(rules.HubWarmup);
        _roll = new(self, former);
    }

    /// <summary>What is known of home.</summary>
    /// <param name="IsKnown">Whether it can be believed.</param>
    /// <param name="Home">Others in home that can be reached; while unknown those alone with an open link.</param>
    /// <param name="Return"><paramref name="Home"/> and those that are away like ourselves.</param>
    /// <param name="HasLink">Whether a link is open in home.</param>
    public readonly record struct Numbers(bool IsKnown, int Home, int Return, bool HasLink);

    /// <summary>Peers of home, there or away like ourselves, that are left out of the numbers because no link to them opened.</summary>
    public int CountUnreachable(DateTimeOffset now)
    {
        var moment = new Moment(now);
        return _roll.Peers.Count(peer => !peer.IsReachable(moment) && (peer.IsPresent(moment) || peer.IsElsewhere(moment)));
    }

    /// <summary>Peers of home as the hub counts them, this one included; null where it does not count.</summary>
    public int? HubCount => _hub.Counts is { } counts ? counts.Active + counts.Away : null;

    /// <summary>Unknown ids that were not remembered because there are too many.</summary>
    public long Overflows => _roll.Overflows;

    /// <summary>The numbers at <paramref name="now"/>.</summary>
    public Numbers Count(DateTimeOffset now) => Count(now, out _);

    /// <summary>When the numbers may change without news; null: never.</summary>
    public DateTimeOffset? NextChange(DateTimeOffset now)
    {
        Count(now, out DateTimeOffset? nextChange);
        return nextChange;
    }

    /// <summary>The numbers at <paramref name="now"/>.</summary>
    /// <param name="now">The time.</param>
    /// <param name="nextChange">Until when they hold if there is no news, always later than <paramref name="now"/>; null: for ever.</param>
    public Numbers Count(DateTimeOffset now, out DateTimeOffset? nextChange)
    {
        var moment = new Moment(now);
        GiveUpUnreachable(moment);
        Numbers numbers = _hub.IsHomeKnown(moment) ? CountKnown(moment) : new(IsKnown: false, _links, _links, _links > 0);
        nextChange = moment.NextChange;
        return numbers;
    }

    /// <summary>The hub connection is gone: what it told no longer counts.</summary>
    public void SignalingLost(DateTimeOffset now)
    {
        if (!_hub.IsConnected)
            return;
        _hub.Lose(hadPeers: Count(now).Return > 0, now);
        foreach (HomePeer peer in _roll.Peers)
            peer.Forget();
    }

    /// <summary>The hub has accepted us, in home or elsewhere.</summary>
    /// <param name="hubCounts">Whether it said that it sends counts.</param>
    /// <param name="inHome">Whether we are in home there.</param>
    /// <param name="now">The time.</param>
    public void SignalingGained(bool hubCounts, bool inHome, DateTimeOffset now)
    {
        _hub.Gain(hubCounts, now);
        Moved(inHome, now);
    }

    /// <summary>The hub session is in home from now on, or away. A hub that does not count tells nothing of home to those who are away.</summary>
    public void Moved(bool inHome, DateTimeOffset now)
    {
        if (inHome == _hub.IsInHome)
            return;
        _hub.IsInHome = inHome;
        foreach (HomePeer peer in _roll.Peers)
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
    public void Seen(PeerId peer, DateTimeOffset now)
    {
        if (_roll.FindOrAdd(peer, now) is { } here)
            Arrive(here, now);
    }

    /// <summary>The peer said goodbye in home, or its session ended. That it was seen elsewhere before says nothing any more.</summary>
    public void Gone(PeerId peer)
    {
        if (_roll.Find(peer) is not { } gone)
            return;
        gone.Leave();
        gone.ForgetSighting();
    }

    /// <summary>A link opened in home.</summary>
    public void Linked(PeerId peer, DateTimeOffset now)
    {
        if (_roll.FindOrAdd(peer, now, isLinked: true) is not { IsLinked: false } linked)
            return;
        linked.Link();
        _links++;
        _hub.SawSomebody();
    }

    /// <summary>A link ended in home. With the last one, everybody who is present has as long as ever to be linked.</summary>
    public void Unlinked(PeerId peer, DateTimeOffset now)
    {
        if (_roll.Find(peer) is not { IsLinked: true } unlinked)
            return;
        unlinked.Unlink();
        if (--_links > 0)
            return;
        foreach (HomePeer other in _roll.Peers)
            other.BePatient(now);
    }

    /// <summary>The hub says how many there are.</summary>
    public void Counted(NetworkCountsData counts, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(counts);
        _hub.Counts = counts;
        foreach (PeerId id in counts.Ids.Concat(counts.AwayIds))
            _roll.FindOrAdd(id, now);
        bool allHere = counts.Active <= counts.Ids.Length, allAway = counts.Away <= counts.AwayIds.Length;
        foreach (HomePeer peer in _roll.Peers)
        {
            bool here = counts.Ids.Contains(peer.Id);
            if (here)
                Arrive(peer, now);
            else if (allHere)
                peer.Leave();
            peer.IsAway = counts.AwayIds.Contains(peer.Id) || (!allAway && peer.IsAway && !here);
            if (peer.IsAway)
                _hub.SawSomebody();
        }
    }

    /// <summary>A peer of our home was recognised in the global network.</summary>
    public void Sighted(PeerId peer, DateTimeOffset now)
    {
        if (_roll.FindOrAdd(peer, now) is not { } away)
            return;
        away.Sight(now + FallbackRules.SightingAge);
        _hub.SawSomebody();
    }

    private void Arrive(HomePeer peer, DateTimeOffset now)
    {
        peer.Arrive(now);
        _hub.SawSomebody();
    }

    // In home without a link: whoever is present has to be linked in time.
    private void GiveUpUnreachable(Moment moment)
    {
        if (!_hub.IsConnected || !_hub.IsInHome || _links > 0)
            return;
        foreach (HomePeer peer in _roll.Peers)
            peer.GiveUpAfter(_reachTimeout, moment);
    }

    private Numbers CountKnown(Moment moment)
    {
        int here = 0, away = 0, hidden = 0, hiddenAway = 0;
        foreach (HomePeer peer in _roll.Peers)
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
            // Those beyond the ids that the hub names are somebody too.
            if (counts.Active > counts.Ids.Length)
                here = Math.Max(here, counts.Active - (_hub.IsInHome ? 1 : 0) - hidden);
            if (counts.Away > counts.AwayIds.Length)
                away = Math.Max(away, counts.Away - (_hub.IsInHome ? 0 : 1) - hiddenAway);
        }

        return new(IsKnown: true, here, here + away, _links > 0);
    }
}
