using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Manages links that are opened on demand for streams and tunnels to members that are not neighbours. They are not part of the topology.
/// </summary>
/// <remarks>Streams go only from the peer that opened a link, so two peers that open one to each other need not agree on anything.</remarks>
/// <param name="mesh">The context of the local mesh.</param>
/// <param name="network">The network.</param>
/// <param name="context">Makes the actors of the links. Its parent passes signals on.</param>
/// <param name="isUsed">Whether an incoming transfer needs a link.</param>
/// <param name="clock">Schedules the check for idle links.</param>
internal sealed class StreamLinks(MeshContext mesh, NetworkName network, IActorContext context, Func<IActorRef, bool> isUsed, IActorClock clock)
{
    private const int MaxAttempts = 3;
    private const int MaxWaiting = 64;

    private readonly StreamSettings _settings = mesh.Settings.Stream;
    private readonly List<StreamLink> _links = [];
    private int _lastNumber;

    /// <summary>The members of the network.</summary>
    public ImmutableArray<MemberFact> Members { get; set; } = [];

    public void Open(TransferProtocol.OpenToMember open, IActorRef asker)
    {
        StreamLink? link = Find(open.To, isOutgoing: true);
        if (Refusal(open, link) is { } refused)
        {
            asker.Tell(refused);
            return;
        }

        if (link is null)
            Offer(link = Add(FindMember(open.To)!, isOutgoing: true), failedKind: null);
        link.Waiting.Add((open.Stream, asker));
        if (link.IsOpen)
            DispatchWaiting(link);
    }

    /// <summary>Opens a link for a session, unless that would displace another. A session also works without one.</summary>
    public void OpenForSession(PeerId to)
    {
        if (FindMember(to) is { } member && Find(to, isOutgoing: true) is null && _links.Count(link => link.IsOutgoing) < _settings.Links)
            Offer(Add(member, isOutgoing: true), failedKind: null);
    }

    public void OnPacket(NetworkRouterProtocol.LinkRecordsReceived packet, IActorRef actor)
    {
        _links.Find(link => link.Actor.Equals(actor))?.UsedAt = clock.Now;
        mesh.Messaging?.Tell(SessionProtocol.PacketReceived.OnLink(network, packet));
    }

    public void OnSignal(TransferProtocol.Signal signal)
    {
        if (!StreamLinkSignals.TryUnwrap(signal.Data, out RawJson data, out bool byOpener))
            mesh.Counters.Drop(DropReason.MalformedSignal);
        else if (signal.Kind == SignalKind.Offer && byOpener)
            OnOffer(signal.Peer, data);
        else if (Find(signal.Peer, isOutgoing: !byOpener) is { } link)
            link.Actor.Tell(new TakeSignal(signal.Kind, data));
        else
            mesh.Counters.Drop(DropReason.StaleSignal);
    }

    /// <summary>Handles a message from the actor of a link.</summary>
    public void On(object message, IActorRef actor)
    {
        if (_links.Find(known => known.Actor.Equals(actor)) is not { } link)
            return;
        switch (message)
        {
            case SignalReady m:
                Signal(link.Member.Id, m.Kind, StreamLinkSignals.Wrap(m.Data, link.IsOutgoing), link.SignalsThroughMesh);
                break;
            case LinkOpened { Link.IsProven: false } when !link.IsOutgoing:
                Close(link, MeshErrors.KeyMissing);
                break;
            case LinkOpened m:
                (link.IsOpen, link.IsSealed, link.UsedAt) = (true, m.Link.IsSealed, clock.Now);
                PublishLinks();
                DispatchWaiting(link);
                break;
            case HandshakeFailed { Diagnosis: { } diagnosis } m when link is { IsOutgoing: true, Attempts: < MaxAttempts }:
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
                (link.Streams, link.UsedAt) = (link.Streams - 1, clock.Now);
                break;
        }
    }

    /// <summary>Fails all waiting streams because the network is stopping.</summary>
    public void RefuseAll()
    {
        foreach (StreamLink link in _links)
            Refuse(link, LinkReasons.LeftNetwork);
    }

    private static void DispatchWaiting(StreamLink link)
    {
        foreach ((OpenStream stream, IActorRef asker) in link.Waiting)
            link.Actor.Tell(stream, asker);
        link.Streams += link.Waiting.Count;
        link.Waiting.Clear();
    }

    private static void Refuse(StreamLink link, string reason)
    {
        foreach ((_, IActorRef asker) in link.Waiting)
            asker.Tell(new MeshProtocol.Refused(MeshErrors.PeerUnreachable, $"no link to member {link.Member.Id} could be opened: {reason}"));
        link.Waiting.Clear();
    }

    private MeshProtocol.Refused? Refusal(TransferProtocol.OpenToMember open, StreamLink? link)
    {
        if (link is not null)
            return link.Waiting.Count < MaxWaiting ? null : OutgoingStreams.Busy(_settings, open.To);
        string? obstacle = mesh.IsFallbackNetwork ? "in the fallback network streams reach only neighbours"
            : FindMember(open.To) is not { } member ? $"it is not a known member of '{network}'"
            : open.Stream.Transfer is null || !member.Capabilities.Contains(Capabilities.Streams) ? "its version accepts streams only from neighbours"
            : mesh.Ports.Key is null ? "members open a link for a stream only to a peer with a key; do not set a peer id"
            : null;
        if (obstacle is not null)
            return new(MeshErrors.UnknownPeer, $"no open link to peer {open.To}, and {obstacle}");
        return HasRoom(isOutgoing: true)
            ? null
            : new(MeshErrors.Busy, $"{_settings.Links} links (stream.links) already carry streams to other members; await one of them first");
    }

    private void OnOffer(PeerId from, RawJson offer)
    {
        StreamLink? link = Find(from, isOutgoing: false);
        MemberFact? member = FindMember(from);
        ILinkTransport? transport = mesh.Ports.Links.FirstOrDefault(kind => kind.Handles(offer));
        string? refusal = mesh.IsFallbackNetwork || member is not { IsProven: true } || !member.Capabilities.Contains(Capabilities.Streams)
                ? "it does not know this peer as a proven member of its home network"
            : transport is null ? "no kind of link in common"
            : link is null && !HasRoom(isOutgoing: false) ? $"it already has {_settings.Links} links for streams (stream.links)"
            : null;
        if (refusal is not null)
        {
            mesh.Counters.Drop(DropReason.StreamRefused);
            RawJson answer = new LinkRefusal(refusal, []).ToAnswer(offer);
            Signal(from, SignalKind.Answer, StreamLinkSignals.Wrap(answer, byOpener: false), throughMesh: false);
            return;
        }

        // An open link is replaced only after the new one has opened and proved the peer's id.
        link ??= Add(member!, isOutgoing: false);
        link.UsedAt = clock.Now;
        link.Actor.Tell(new TakeOffer(transport!, offer, mesh.Self, member!.Capabilities));
    }

    private void Offer(StreamLink link, string? failedKind)
    {
        (link.Attempts, link.UsedAt) = (link.Attempts + 1, clock.Now);
        link.Actor.Tell(new MakeOffer(LinkNeed.None, mesh.Self, link.Member.Capabilities) { FailedKind = failedKind });
    }

    // An idle link makes way for a new one.
    private bool HasRoom(bool isOutgoing)
    {
        StreamLink[] links = [.. _links.Where(link => link.IsOutgoing == isOutgoing)];
        if (links.Length < _settings.Links)
            return true;
        if (links.Where(link => link.IsOpen && IsIdle(link)).MinBy(link => link.UsedAt) is not { } idle)
            return false;
        Close(idle, "idle");
        return true;
    }

    private StreamLink Add(MemberFact member, bool isOutgoing)
    {
        Props props = RemotePeerActor.Props(mesh, network, member.Id, router: context.Self, streams: context.Self);
        var link = new StreamLink(member, isOutgoing, context.Watch(context.ActorOf(props, $"{member.Id}.{++_lastNumber}")));
        _links.Add(link);
        if (!clock.IsRunning("links"))
            clock.Every("links", _settings.LinkIdle / 4, CloseIdle);
        return link;
    }

    private void Close(StreamLink link, string reason)
    {
        _links.Remove(link);
        PublishLinks();
        Refuse(link, reason);
        link.Actor.Tell(new CloseLink(reason, Notify: false));
        context.Unwatch(link.Actor).Tell(PoisonPill.Instance);
    }

    // The opener closes first, since only it knows whether another stream is about to begin.
    private void CloseIdle()
    {
        foreach (StreamLink link in _links.Where(link => link.IsOpen).ToArray())
        {
            if (!IsIdle(link))
                link.UsedAt = clock.Now;
            else if (clock.Now - link.UsedAt >= _settings.LinkIdle * (link.IsOutgoing ? 1 : 2))
                Close(link, "idle");
        }

        if (_links.Count == 0)
            clock.Cancel("links");
    }

    private void PublishLinks() => mesh.Messaging?.Tell(new SessionProtocol.OnDemandLinks(
        network,
        _links.Where(link => link.IsSealed).DistinctBy(link => (PeerIdentity)link.Member.Id)
            .ToImmutableDictionary(link => (PeerIdentity)link.Member.Id, link => link.Actor)));

    private bool IsIdle(StreamLink link) => link.Streams <= 0 && !isUsed(link.Actor);

    private void Signal(PeerId to, SignalKind kind, RawJson data, bool throughMesh) =>
        context.Parent.Tell(new TransferProtocol.Signal(to, kind, data, throughMesh));

    private StreamLink? Find(PeerId peer, bool isOutgoing) => _links.Find(link => link.IsOutgoing == isOutgoing && link.Member.Id.SameBytes(peer));

    private MemberFact? FindMember(PeerId peer) => Members.FirstOrDefault(member => member.Id.SameBytes(peer));

    private sealed class StreamLink(MemberFact member, bool isOutgoing, IActorRef actor)
    {
        public MemberFact Member => member;

        /// <summary>Whether this peer opened it.</summary>
        public bool IsOutgoing => isOutgoing;

        public IActorRef Actor => actor;

        /// <summary>Streams that wait for it to open.</summary>
        public List<(OpenStream Stream, IActorRef Asker)> Waiting { get; } = [];

        public bool IsOpen { get; set; }

        public bool IsSealed { get; set; }

        public int Attempts { get; set; }

        public bool SignalsThroughMesh { get; set; }

        /// <summary>Outgoing streams on it.</summary>
        public int Streams { get; set; }

        public DateTimeOffset UsedAt { get; set; }
    }
}
