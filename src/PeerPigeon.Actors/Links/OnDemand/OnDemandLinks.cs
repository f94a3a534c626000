using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Opens, publishes and closes links to members that are not neighbours. They are not part of the topology, and carry no gossip.</summary>
/// <remarks><see cref="StreamLinks"/> and <see cref="SessionLinks"/> decide which links to open and to accept.</remarks>
/// <param name="context">Makes the actors of the links. Its parent passes signals on.</param>
/// <param name="router">Sends datagrams and direct messages on the links.</param>
/// <param name="isUsed">Whether an incoming transfer needs a link.</param>
/// <param name="clock">Schedules the check for idle links.</param>
internal sealed class OnDemandLinks(
    MeshContext mesh, NetworkName network, IActorContext context, IActorRef router, Func<IActorRef, bool> isUsed, IActorClock clock)
{
    public const string Idle = "idle", Restarted = "the member has restarted";

    private const int MaxAttempts = 3;

    private readonly Dictionary<(PeerIdentity Peer, LinkUse Use), OnDemandLink> _links = [];
    private readonly Dictionary<IActorRef, OnDemandLink> _byActor = [];
    private readonly int[] _counts = new int[2 * Enum.GetValues<LinkUse>().Length];
    private ImmutableDictionary<PeerIdentity, LinkEntry> _published = [];
    private ImmutableArray<MemberFact> _members = [];
    private Dictionary<PeerIdentity, MemberFact>? _memberIndex;
    private int _lastNumber;

    public event Action<OnDemandLink>? Opened;

    /// <summary>Raised when an outgoing stream has ended on a link.</summary>
    public event Action<OnDemandLink>? Released;

    /// <summary>Raised with the reason, also for a link that never opened.</summary>
    public event Action<OnDemandLink, string>? Closed;

    public IEnumerable<OnDemandLink> All => _links.Values;

    public MonotonicTime Now => clock.Now;

    public OnDemandLink? Find(PeerId peer, LinkUse use) => _links.GetValueOrDefault((peer, use));

    public OnDemandLink? Find(IActorRef actor) => _byActor.GetValueOrDefault(actor);

    public MemberFact? FindMember(PeerId peer) =>
        (_memberIndex ??= _members.DistinctBy(member => (PeerIdentity)member.Id).ToDictionary(member => (PeerIdentity)member.Id))
        .GetValueOrDefault(peer);

    public int Count(LinkUse use, bool isOutgoing) => CountOf(use, isOutgoing);

    public bool IsIdle(OnDemandLink link) => link.Streams <= 0 && (link.Use == LinkUse.Sessions || !isUsed(link.Actor));

    public OnDemandLink Open(MemberFact member, LinkUse use)
    {
        OnDemandLink link = Add(member, use, isOutgoing: true);
        Offer(link, failedKind: null);
        return link;
    }

    /// <summary>Answers an offer, or refuses it if its sender is not a proven member or the caller has an objection.</summary>
    /// <returns>Null if it was refused.</returns>
    public OnDemandLink? Answer(PeerId from, LinkUse use, RawJson offer, Func<string?> objection)
    {
        MemberFact? member = FindMember(from);
        ILinkTransport? transport = mesh.Ports.Links.FirstOrDefault(kind => kind.Handles(offer));
        string? refusal = mesh.IsFallbackNetwork || member is not { IsProven: true } || !member.Capabilities.Contains(Capabilities.Streams)
                ? "it does not know this peer as a proven member of its home network"
            : transport is null ? "no kind of link in common"
            : objection();
        if (refusal is not null)
        {
            if (use != LinkUse.Sessions)
                mesh.Counters.Drop(DropReason.StreamRefused);
            Signal(from, use, SignalKind.Answer, new LinkRefusal(refusal, []).ToAnswer(offer), throughMesh: false);
            return null;
        }

        // An open link is replaced only after the new one has opened and proved the peer's id.
        OnDemandLink link = Find(from, use) ?? Add(member!, use, isOutgoing: false);
        if (link is { IsOpen: false, IsOutgoing: true })
        {
            CountOf(use, isOutgoing: true)--;
            link.IsOutgoing = false;
            CountOf(use, isOutgoing: false)++;
        }

        link.UsedAt = Now;
        link.Actor.Tell(new TakeOffer(transport!, offer, mesh.Self, member!.Capabilities));
        return link;
    }

    /// <summary>Checks the links to members that may have died, because an idle link takes long to notice that by itself.</summary>
    public void OnMembers(ImmutableArray<MemberFact> members)
    {
        _members = members;
        _memberIndex = null;
        foreach (OnDemandLink link in _links.Values.ToArray())
        {
            MemberFact before = link.Member;
            link.Member = FindMember(before.Id) ?? before with { IsSuspected = true };
            bool hasRestarted = before.Profile?.Run is { } run && link.Member.Profile?.Run is { } newRun && run != newRun;
            if (hasRestarted && link.Use == LinkUse.Sessions)
                Close(link, Restarted);
            else if (link.Member.Incarnation != before.Incarnation || (link.Member.IsSuspected && !before.IsSuspected))
                link.Actor.Tell(new Probe { AllowsSlowLine = link.Member.Incarnation == before.Incarnation });
        }
    }

    /// <summary>Handles a message from the actor of a link.</summary>
    public void On(object message, OnDemandLink link)
    {
        switch (message)
        {
            case SignalReady m:
                Signal(link.Member.Id, link.Use, m.Kind, m.Data, link.SignalsThroughMesh);
                break;
            case LinkOpened { Link.IsProven: false } when !link.IsOutgoing:
                Close(link, MeshErrors.KeyMissing);
                break;
            case LinkOpened m:
                link.Entry = new(link.Member.Id, link.Actor, m.Link, link.IsOutgoing, clock.UtcNow) { Capabilities = link.Member.Capabilities };
                link.OpenedAt = Now;
                link.UsedAt = link.OpenedAt;
                Publish(link.Member.Id);
                Opened?.Invoke(link);
                break;
            case HandshakeFailed { Diagnosis: { } diagnosis } m when link is { IsOutgoing: true, IsOpen: false, Attempts: < MaxAttempts }:
                // No answer: the member may be at another hub, or at none.
                link.SignalsThroughMesh |= diagnosis == LinkDiagnosis.NoAnswer;
                Offer(link, diagnosis == LinkDiagnosis.NoAnswer ? null : m.Kind);
                break;
            case HandshakeFailed m when !link.IsOpen:
                Close(link, m.Diagnosis is { } why ? $"{why.Cause}; {why.Remedy}" : m.Reason);
                break;
            case LinkClosed { Reason: not LinkReasons.Replaced } m:
                Close(link, m.Reason);
                break;
            case Terminated:
                Close(link, LinkReasons.InternalFault);
                break;
            case TransferProtocol.Released:
                link.Streams--;
                link.UsedAt = Now;
                Released?.Invoke(link);
                break;
        }
    }

    public void Close(OnDemandLink link, string reason)
    {
        _links.Remove((link.Member.Id, link.Use));
        _byActor.Remove(link.Actor);
        CountOf(link.Use, link.IsOutgoing)--;
        if (link.IsOpen)
            Publish(link.Member.Id);
        Closed?.Invoke(link, reason);
        link.Actor.Tell(new CloseLink(reason, Notify: false));
        context.Unwatch(link.Actor).Tell(PoisonPill.Instance);
    }

    /// <summary>Tells the router, the sessions and the documents which link to use for a member.</summary>
    /// <returns>Whether there is one.</returns>
    public bool Publish(PeerId peer)
    {
        LinkEntry? best = Enum.GetValues<LinkUse>().Select(use => Find(peer, use)?.Entry).FirstOrDefault(entry => entry is { IsSealed: true });
        if (best is null && !_published.ContainsKey(peer))
            return false;
        _published = best is null ? _published.Remove(peer) : _published.SetItem(peer, best);
        OnDemandProtocol.LinksChanged snapshot = new(network, _published, peer);
        router.Tell(snapshot);
        foreach (IActorRef receiver in mesh.Receivers.Values)
            receiver.Tell(snapshot);
        return best is not null;
    }

    private ref int CountOf(LinkUse use, bool isOutgoing) => ref _counts[(2 * (int)use) + (isOutgoing ? 1 : 0)];

    private OnDemandLink Add(MemberFact member, LinkUse use, bool isOutgoing)
    {
        Props props = RemotePeerActor.Props(mesh, network, member.Id, router: context.Self, streams: context.Self);
        OnDemandLink link = new(member, use, context.Watch(context.ActorOf(props, $"{member.Id}.{++_lastNumber}"))) { IsOutgoing = isOutgoing };
        _links[(member.Id, use)] = _byActor[link.Actor] = link;
        CountOf(use, isOutgoing)++;
        if (!clock.IsRunning("links"))
            clock.Every("links", Enum.GetValues<LinkUse>().Min(IdleTimeout) / 4, CloseIdle);
        return link;
    }

    private void Offer(OnDemandLink link, string? failedKind)
    {
        link.Attempts++;
        link.UsedAt = Now;
        link.Actor.Tell(new MakeOffer(LinkNeed.None, mesh.Self, link.Member.Capabilities) { FailedKind = failedKind });
    }

    private TimeSpan IdleTimeout(LinkUse use) => use == LinkUse.Sessions ? mesh.Settings.Messaging.LinkIdle : mesh.Settings.Stream.LinkIdle;

    // The opener closes first, since only it knows whether another stream is about to begin.
    private void CloseIdle()
    {
        foreach (OnDemandLink link in _links.Values.Where(link => link.IsOpen).ToArray())
        {
            if (!IsIdle(link))
                link.UsedAt = Now;
            else if (Now - link.UsedAt >= IdleTimeout(link.Use) * (link.IsOutgoing ? 1 : 2))
                Close(link, Idle);
        }

        if (_links.Count == 0)
            clock.Cancel("links");
    }

    private void Signal(PeerId to, LinkUse use, SignalKind kind, RawJson data, bool throughMesh) =>
        context.Parent.Tell(new OnDemandProtocol.Signal(to, kind, StreamLinkSignals.Wrap(data, use), throughMesh));
}
