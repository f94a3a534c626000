using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Reverse-path routes: for each origin, the neighbours through which its frames arrived.</summary>
/// <remarks>
/// There are two tables. An origin can be forged, so an ordinary frame yields only a hint. A signed announcement yields a verified route, which a
/// fresher one replaces, but never a hint or a flood of hints for fake origins. A verified route can still fail, because a neighbour may drop frames;
/// hints are tried next.
/// </remarks>
internal sealed class LearnedRoutes
{
    private static readonly TimeSpan FreshAge = TimeSpan.FromSeconds(10);

    private readonly RouteTable _hints;
    private readonly RouteTable _verified;
    private readonly TimeSpan _hintAge;
    private readonly TimeSpan _verifiedAge;

    /// <summary>Empty tables.</summary>
    /// <param name="capacity">The maximum number of origins in each table; the least recently learned is evicted first.</param>
    /// <param name="hintAge">How long a hint is valid.</param>
    /// <param name="verifiedAge">How long a verified route is valid.</param>
    public LearnedRoutes(int capacity, TimeSpan hintAge, TimeSpan verifiedAge)
    {
        _hints = new(capacity);
        _verified = new(capacity);
        _hintAge = hintAge;
        _verifiedAge = verifiedAge;
    }

    /// <summary>The number of origins that have a route hint.</summary>
    public int Hints => _hints.Count;

    /// <summary>Origins that were verified.</summary>
    public int Verified => _verified.Count;

    /// <summary>Notes that a frame of <paramref name="origin"/> came first through <paramref name="neighbour"/>.</summary>
    /// <param name="origin">The frame's claimed origin.</param>
    /// <param name="frame">The frame's id.</param>
    /// <param name="neighbour">The neighbour that delivered it.</param>
    /// <param name="now">The time.</param>
    /// <param name="claimsKey">Whether the frame has a signature, valid or not. Legacy peers never sign.</param>
    /// <param name="mayDetour">
    /// Whether the frame may have taken a detour, as routed frames do; it then does not replace a valid hint.
    /// </param>
    /// <param name="links">The hop count to the origin on this path, according to the frame.</param>
    /// <returns>Whether anything was learned.</returns>
    public bool Learn(PeerId origin, FrameId frame, PeerId neighbour, MonotonicTime now, bool claimsKey, bool mayDetour = false, int links = 1)
    {
        if (mayDetour && _hints.Find(origin) is { Hops.Count: > 0 } known && now - known.At <= _hintAge)
            return false;
        RouteTable.Route hint = _hints.Touch(origin, now);
        hint.Begin(frame, neighbour, links);
        hint.ClaimsKey |= claimsKey;
        return true;
    }

    /// <summary>Adds an alternative next hop: another neighbour has the frame from which the route was learned.</summary>
    /// <param name="origin">The frame's claimed origin.</param>
    /// <param name="frame">The frame's id.</param>
    /// <param name="neighbour">The neighbour that also delivered or announced it.</param>
    /// <param name="links">The hop count to the origin on this path. A path that leads through this peer is ignored.</param>
    public void LearnAgain(PeerId origin, FrameId frame, PeerId neighbour, int links = 1)
    {
        if (_hints.Find(origin) is { } hint && hint.Frame == frame)
            hint.TryAdd(neighbour, links);
        if (_verified.Find(origin) is { } verified && verified.Frame == frame)
            verified.TryAdd(neighbour, links);
    }

    /// <summary>Notes that an announcement which <paramref name="origin"/> signed came through <paramref name="neighbour"/>.</summary>
    /// <param name="origin">The signer.</param>
    /// <param name="neighbour">The neighbour that delivered it.</param>
    /// <param name="incarnation">The origin's incarnation number.</param>
    /// <param name="sequence">The announcement's sequence number in that incarnation.</param>
    /// <param name="frame">The frame that carried it, if known. Neighbours that deliver the same frame later become alternatives.</param>
    /// <param name="now">The time.</param>
    /// <returns>Whether it was fresher than the known announcement.</returns>
    public bool Verify(PeerId origin, PeerId neighbour, long incarnation, long sequence, FrameId? frame, MonotonicTime now)
    {
        (long, long) freshness = (incarnation, sequence);
        if (_verified.Find(origin) is { } known && known.Freshness.CompareTo(freshness) >= 0)
        {
            if (known.Freshness == freshness)
                known.TryAdd(neighbour, links: 1);
            return false;
        }

        RouteTable.Route route = _verified.Touch(origin, now);
        route.Freshness = freshness;
        if (frame is not null && route.Frame == frame)      // already learned from this frame, when its signature was verified on arrival
            return true;
        RouteTable.Route? hint = frame is not null && _hints.Find(origin) is { } last && last.Frame == frame ? last : null;
        route.Begin(frame, neighbour, hint?.LinksOf(neighbour) ?? RouteTable.UnknownLinks);
        // Copies that arrived during the signature check are already recorded in the hint.
        foreach (PeerId hop in hint?.Hops ?? [])
            route.TryAdd(hop, hint!.LinksOf(hop));
        return true;
    }

    /// <summary>Confirms the route through <paramref name="neighbour"/>, which delivered a frame signed by <paramref name="origin"/>.</summary>
    /// <param name="origin">The signer.</param>
    /// <param name="neighbour">The neighbour that delivered it.</param>
    /// <param name="frame">The frame's id.</param>
    /// <param name="signedAt">The frame's timestamp. A frame older than the last one is ignored as a replay.</param>
    /// <param name="now">The time.</param>
    /// <param name="links">The hop count to the origin on this path, according to the frame.</param>
    /// <param name="mayDetour">
    /// Whether the frame may have taken a detour; it then does not replace a shorter route younger than the hint age. Otherwise it answered a route
    /// search or arrived after another route failed, and broadcasts replace its route only after the hint age.
    /// </param>
    /// <returns>Whether the route was updated.</returns>
    public bool Confirm(PeerId origin, PeerId neighbour, FrameId frame, long signedAt, MonotonicTime now, int links = 1, bool mayDetour = false)
    {
        RouteTable.Route? known = _verified.Find(origin);
        bool isDetour = mayDetour && known is not null && now - known.At <= _hintAge && known.IsShorterThan(links);
        if (known?.SignedAt > signedAt || isDetour)
            return false;
        RouteTable.Route route = _verified.Touch(origin, now);
        route.SignedAt = signedAt;
        route.Prefer(frame, neighbour, links);
        if (!mayDetour)
            route.Proved = (neighbour, now);
        return true;
    }

    /// <summary>
    /// Replaces the route with <paramref name="neighbour"/>, which first delivered a broadcast signed by <paramref name="origin"/>. A recently
    /// confirmed next hop stays preferred, because a neighbour that delivers broadcasts may still drop replies.
    /// </summary>
    /// <remarks>Applies only to origins that are already verified: keys are free to create, and a flood of them must not evict others.</remarks>
    /// <inheritdoc cref="Confirm" />
    public bool Renew(PeerId origin, PeerId neighbour, FrameId frame, long signedAt, MonotonicTime now, int links)
    {
        if (_verified.Find(origin) is not { } known || known.SignedAt > signedAt || known.Frame == frame)
            return false;
        RouteTable.Route route = _verified.Touch(origin, now);
        route.SignedAt = signedAt;
        if (route.Proved is { } proved && now - proved.At <= _hintAge && route.Hops.Contains(proved.Hop))
        {
            int kept = route.LinksOf(proved.Hop);
            route.Begin(frame, neighbour, links);
            route.Prefer(frame, proved.Hop, kept);
        }
        else
            route.Begin(frame, neighbour, links);
        return true;
    }

    /// <summary>Demotes a neighbour that had no route to <paramref name="target"/>, so that others are tried first.</summary>
    public void Fail(PeerId target, PeerId neighbour)
    {
        _hints.Find(target)?.Demote(neighbour);
        _verified.Find(target)?.Demote(neighbour);
    }

    /// <summary>
    /// The next hops to <paramref name="target"/>, best first: verified routes, then hints. Empty if there is no valid route.
    /// </summary>
    /// <param name="target">The destination.</param>
    /// <param name="now">The time.</param>
    /// <param name="verified">How many of them are verified.</param>
    public ImmutableArray<PeerId> WaysTo(PeerId target, MonotonicTime now, out int verified)
    {
        RouteTable.Route? sure = _verified.Find(target), hint = _hints.Find(target);
        ImmutableArray<PeerId> first = sure is not null && now - sure.At <= _verifiedAge ? [.. sure.Hops] : [];
        verified = first.Length;
        return hint is not null && now - hint.At <= _hintAge ? [.. first, .. hint.Hops.Where(hop => !first.Contains(hop))] : first;
    }

    /// <summary>The next hops of the verified route to <paramref name="target"/>, however old it is.</summary>
    internal IReadOnlyList<PeerId> LastVerifiedHops(PeerId target) => _verified.Find(target)?.Hops ?? [];

    /// <summary>Whether the best route to <paramref name="target"/> was learned moments ago, or has recently worked where another failed.</summary>
    internal bool IsFresh(PeerId target, MonotonicTime now) => (_verified.Find(target) ?? _hints.Find(target)) is { Hops: [var best, ..] } route
        && (now - route.At <= FreshAge || (route.Proved is { } proved && proved.Hop == best && now - proved.At <= _hintAge));

    /// <summary>Whether anything of this peer was ever accepted and is still remembered.</summary>
    public bool Knows(PeerId peer) => IsProven(peer) || _hints.Find(peer) is not null;

    /// <summary>Whether the peer is remembered to have proved possession of its id's key.</summary>
    public bool IsProven(PeerId peer) => _verified.Find(peer) is not null;

    /// <summary>Whether a frame in this peer's name had a signature, which suggests a native peer. The claim is not verified.</summary>
    public bool ClaimsKey(PeerId peer) => _hints.Find(peer) is { ClaimsKey: true };

    /// <summary>Removes a disconnected neighbour from all routes. Verified origins stay verified.</summary>
    public void ForgetNeighbour(PeerId neighbour)
    {
        _hints.ForgetNeighbour(neighbour, keepEmpty: false);
        _verified.ForgetNeighbour(neighbour, keepEmpty: true);
    }
}
