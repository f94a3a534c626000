using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Opens and accepts the on-demand links of busy sessions, up to <c>messaging.links</c> in each direction.</summary>
/// <remarks>
/// A session also works without a link, so a link never displaces another, and a peer at its limit refuses. Only a few handshakes run at once. They
/// take longer on a slow line, which paces them to its speed.
/// </remarks>
internal sealed class SessionLinks
{
    private const int MaxOffers = 8, MaxAnswers = 16;

    // A handshake with an unreachable member stops counting after this time, so that it does not hold up the others.
    private static readonly TimeSpan HandshakeSlot = TimeSpan.FromSeconds(4), PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MinBackoff = TimeSpan.FromSeconds(5), MaxBackoff = TimeSpan.FromMinutes(16);

    private readonly MeshContext _mesh;
    private readonly OnDemandLinks _links;
    private readonly IActorClock _clock;
    private readonly Lazy<Random> _random;
    private readonly Queue<(PeerId Member, LinkUse Use)> _waiting = [];
    private readonly HashSet<PeerIdentity> _wanted = [];        // waiting, or opened by this class and not yet closed
    private readonly TwoGenerationDictionary<PeerIdentity, (int Failures, MonotonicTime Until, long Incarnation)> _backoff = new(4096);
    private readonly List<(OnDemandLink Link, MonotonicTime StartedAt)> _offers = [], _answers = [];

    public SessionLinks(MeshContext mesh, OnDemandLinks links, IActorClock clock)
    {
        _mesh = mesh;
        _links = links;
        _clock = clock;
        _random = new(mesh.Ports.NewRandom);
        links.Closed += OnClosed;
    }

    private int Limit => _mesh.Settings.Messaging.Links;

    public void Request(OnDemandProtocol.LinkWanted request)
    {
        // The sessions do not know an open link if their actor has restarted.
        if (_links.Publish(request.Member))
            return;
        if (Limit == 0 || _mesh.IsFallbackNetwork || _links.FindMember(request.Member) is not { } member)
            return;

        // A member in fallback accepts no links for sessions, so only tunnels get one.
        LinkUse use = UseFor(member);
        bool isWorthALink = use == LinkUse.Sessions || request.HasTunnel;
        bool isBackingOff = _backoff.TryGetValue(member.Id, out (int, MonotonicTime Until, long Incarnation) backoff)
            && backoff.Incarnation == member.Incarnation && _links.Now < backoff.Until;
        if (!isWorthALink || isBackingOff || !HasRoom(use))
            return;
        if (!_wanted.Add(member.Id))
            return;

        _waiting.Enqueue((member.Id, use));
        OpenWaiting();
    }

    public void OnOffer(PeerId from, RawJson offer)
    {
        OnDemandLink? known = _links.Find(from, LinkUse.Sessions);
        // Of two simultaneous offers, both ends keep the one from the lower id.
        if (known is { IsOpen: false, IsOutgoing: true } && _mesh.Self.ToLowerCase() < from.ToLowerCase())
            return;
        OnDemandLink? link = _links.Answer(from, LinkUse.Sessions, offer, () =>
            known is null or { IsOpen: false, IsOutgoing: true } && _links.Count(LinkUse.Sessions, isOutgoing: false) >= Limit
                ? $"it already has {Limit} links for sessions (messaging.links)"
            : CountRunning(_answers) >= MaxAnswers ? "it is opening too many links at once"
            : null);
        if (link is not null)
            _answers.Add((link, _links.Now));
    }

    private static LinkUse UseFor(MemberFact member) =>
        member.Capabilities.Contains(Capabilities.SessionLinks) ? LinkUse.Sessions : LinkUse.OutgoingStreams;

    private bool HasRoom(LinkUse use) => _links.Count(use, isOutgoing: true) < (use == LinkUse.Sessions ? Limit : _mesh.Settings.Stream.Links);

    private int CountRunning(List<(OnDemandLink Link, MonotonicTime StartedAt)> handshakes)
    {
        handshakes.RemoveAll(handshake => HasHandshakeEnded(handshake.Link, handshake.StartedAt));
        return handshakes.Count;
    }

    private bool HasHandshakeEnded(OnDemandLink link, MonotonicTime startedAt)
    {
        bool hasOpened = link.IsOpen && link.OpenedAt >= startedAt;
        return hasOpened || _links.Find(link.Actor) is null || _links.Now - startedAt >= HandshakeSlot;
    }

    private void OpenWaiting()
    {
        while (CountRunning(_offers) < MaxOffers && _waiting.TryDequeue(out (PeerId Member, LinkUse Use) next))
        {
            if (_links.FindMember(next.Member) is { } member && _links.Find(member.Id, next.Use) is null && HasRoom(next.Use))
                _offers.Add((_links.Open(member, next.Use), _links.Now));
            else
                _wanted.Remove(next.Member);
        }

        if (_waiting.Count > 0 && !_clock.IsRunning(this))
            _clock.Once(this, PollInterval, OpenWaiting);
    }

    // A link that closes early counts as a failure too, so that neither a bad path nor evictions cause a stream of handshakes.
    private void OnClosed(OnDemandLink link, string reason)
    {
        MemberFact member = link.Member;
        if (link.Use != UseFor(member) || !_wanted.Remove(member.Id))
            return;
        TimeSpan stable = link.Use == LinkUse.Sessions ? _mesh.Settings.Messaging.LinkIdle : MaxBackoff;
        _ = _backoff.TryGetValue(member.Id, out (int Failures, MonotonicTime, long Incarnation) before);
        int failures = reason == OnDemandLinks.Restarted || (link.IsOpen && _links.Now - link.OpenedAt >= stable) ? 0
            : before.Incarnation == member.Incarnation ? before.Failures + 1
            : 1;
        double seconds = failures == 0 ? 0 : Math.Min(Math.ScaleB(MinBackoff.TotalSeconds, failures - 1), MaxBackoff.TotalSeconds);
        _backoff.Set(member.Id, (failures, _links.Now + TimeSpan.FromSeconds(seconds * (1 - (_random.Value.NextDouble() / 2))), member.Incarnation));
    }
}
