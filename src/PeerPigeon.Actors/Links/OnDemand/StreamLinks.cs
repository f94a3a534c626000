using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Actors.Members;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Opens and accepts the on-demand links of streams, up to <c>stream.links</c> in each direction.</summary>
/// <remarks>
/// Streams go only from the peer that opened a link, so two peers that open one to each other need not agree on anything. A stream waits in a queue
/// while either end is at its limit, and then survives an outage for as long as a running one does. The queue moves, because a transfer whose
/// receiver stalls is aborted, and a link whose sender has stalled is not counted.
/// </remarks>
internal sealed class StreamLinks
{
    private const int MaxWaiting = 64, MaxQueued = 4096;

    // The end of the refusal by a peer at its limit. The opener recognises it, so it is part of the protocol.
    private const string LimitReached = " links for streams (stream.links)";

    private static readonly TimeSpan MinBackoff = TimeSpan.FromSeconds(1), MaxBackoff = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan FirstTransferTime = TimeSpan.FromSeconds(10), StallTime = TimeSpan.FromMinutes(1);

    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly OnDemandLinks _links;
    private readonly IActorClock _clock;
    private readonly Lazy<Random> _random;
    private readonly List<WaitingStream> _queue = [];

    public StreamLinks(MeshContext mesh, NetworkName network, OnDemandLinks links, IActorClock clock)
    {
        _mesh = mesh;
        _network = network;
        _links = links;
        _clock = clock;
        _random = new(mesh.Ports.NewRandom);
        links.Opened += OnOpened;
        links.Released += AdvanceSoon;
        links.Closed += OnClosed;
    }

    private StreamSettings Settings => _mesh.Settings.Stream;

    public void Open(OnDemandProtocol.OpenToMember open, IActorRef asker, SuccessorWatch? watch)
    {
        OnDemandLink? link = _links.Find(open.To, LinkUse.OutgoingStreams);
        if (link is null && Refusal(open) is { } refused)
        {
            asker.Tell(refused);
            return;
        }

        WaitingStream stream = new(link?.Member ?? _links.FindMember(open.To)!, open.Stream, asker, _links.Now) { SuccessorWatch = watch };

        // The receiver keeps an interrupted transfer only for a limited time.
        _queue.Insert(open.Stream.IsResumed ? 0 : _queue.Count, stream);
        Advance();
        if (_queue.Count <= MaxQueued)
            return;
        _queue[^1].Refuse(MeshErrors.Busy, $"{MaxQueued} streams already wait for one of {Settings.Links} links (stream.links); await some first");
        _queue.RemoveAt(_queue.Count - 1);
    }

    public void OnOffer(PeerId from, RawJson offer) => _links.Answer(from, LinkUse.IncomingStreams, offer, () =>
        _links.Find(from, LinkUse.IncomingStreams) is not null || HasRoom(LinkUse.IncomingStreams) ? null : Full(Settings.Links));

    /// <summary>Ends the wait of the streams whose receiver is gone.</summary>
    public void OnMembers(MembersProtocol.MembersChanged list)
    {
        Review(_queue, list);
        foreach (OnDemandLink link in _links.All)
            Review(link.Waiting, list);
    }

    /// <summary>Fails all waiting streams because the network is stopping.</summary>
    public void RefuseAll()
    {
        foreach (WaitingStream stream in _links.All.SelectMany(link => link.Waiting).Concat(_queue))
            stream.RefuseAsUnreachable(LinkReasons.LeftNetwork);
    }

    private static string Full(int limit) => $"it already has {limit}{LimitReached}";

    private static void DispatchWaiting(OnDemandLink link)
    {
        foreach (WaitingStream waiting in link.Waiting)
            link.Actor.Tell(waiting.Stream, waiting.Asker);
        link.Streams += link.Waiting.Count;
        link.Waiting.Clear();
    }

    private void Review(List<WaitingStream> streams, MembersProtocol.MembersChanged list) => streams.RemoveAll(stream =>
    {
        MemberFact receiver = stream.Member;
        if (_links.FindMember(receiver.Id) is not null)
        {
            stream.HasReceiverStopped = false;
            return false;
        }

        bool hasState = receiver.Capabilities.Contains(Capabilities.Disk) || receiver.Profile is { HasState: true };
        if (!hasState && list.Stopped.Any(receiver.Id.SameBytes))
            stream.HasReceiverStopped = true;

        // The sender of an interrupted transfer decides for itself whether to try again.
        if (stream.Stream.IsResumed)
            stream.RefuseAsUnreachable("it is no longer a member");
        else if (stream.SuccessorWatch?.IsReplacedIn(list) == true)
            stream.RefuseAsUnreachable(SuccessorWatch.Reason);
        else
            return false;
        return true;
    });

    private void OnOpened(OnDemandLink link)
    {
        DispatchWaiting(link);
        AdvanceSoon(link);
    }

    private void OnClosed(OnDemandLink link, string reason)
    {
        MonotonicTime now = _links.Now;
        bool isFull = reason.EndsWith(LimitReached, StringComparison.Ordinal);
        List<WaitingStream> postponed = [];
        foreach (WaitingStream stream in link.Waiting)
        {
            MonotonicTime failingSince = stream.FailingSince ?? now;
            bool survivesOutage = stream is { HasWaited: true, HasReceiverStopped: false, Stream.IsResumed: false };
            if (isFull ? reason != Full(0) : survivesOutage && now - failingSince < Settings.ResumeTimeout)
                postponed.Add(Postpone(stream) with { FailingSince = isFull ? null : failingSince });
            else
                stream.RefuseAsUnreachable(reason);
        }

        _queue.InsertRange(0, postponed);
        link.Waiting.Clear();
        AdvanceSoon(link);
    }

    private WaitingStream Postpone(WaitingStream stream)
    {
        double seconds = Math.Min(Math.ScaleB(MinBackoff.TotalSeconds, stream.Refusals), MaxBackoff.TotalSeconds);
        TimeSpan delay = TimeSpan.FromSeconds(seconds * (1 - (_random.Value.NextDouble() / 2)));
        return stream with { HasWaited = true, Refusals = stream.Refusals + 1, NotBefore = _links.Now + delay };
    }

    // Deferred, because advancing closes idle links, and so raises the event that calls this.
    private void AdvanceSoon(OnDemandLink link)
    {
        if (link.Use == LinkUse.OutgoingStreams && _queue.Count > 0)
            _clock.Next(Advance);
    }

    // Gives each queued stream a link if it can, in order.
    private void Advance()
    {
        MonotonicTime now = _links.Now;
        bool hasRoom = true;
        _queue.RemoveAll(stream =>
        {
            if (stream.Stream.Cancellation.IsCancellationRequested)
                stream.RefuseAsUnreachable("the caller has cancelled the stream");
            else if (_links.Find(stream.Member.Id, LinkUse.OutgoingStreams) is { } link)
                Attach(stream, link);
            else if (stream.NotBefore <= now && StillHasRoom())
                Attach(stream, _links.Open(_links.FindMember(stream.Member.Id) ?? stream.Member, LinkUse.OutgoingStreams));
            else
                return false;
            return true;
        });

        if (_queue.Where(stream => stream.NotBefore > now).MinBy(stream => stream.NotBefore) is { } next)
            _clock.Once(this, next.NotBefore - now, Advance);

        // Once one stream has found no room, later ones must not overtake it.
        bool StillHasRoom()
        {
            hasRoom = hasRoom && HasRoom(LinkUse.OutgoingStreams);
            return hasRoom;
        }
    }

    private void Attach(WaitingStream stream, OnDemandLink link)
    {
        if (link.Waiting.Count < MaxWaiting)
            link.Waiting.Add(stream with { HasWaited = stream.HasWaited || _links.Now > stream.QueuedAt });
        else
            stream.Asker.Tell(OutgoingStreams.Busy(Settings, link.Member.Id));
        if (link.IsOpen)
            DispatchWaiting(link);
    }

    private MeshProtocol.Refused? Refusal(OnDemandProtocol.OpenToMember open)
    {
        string? obstacle = _mesh.IsFallbackNetwork ? "in the fallback network streams reach only neighbours"
            : _links.FindMember(open.To) is not { } member ? $"it is not a known member of '{_network}'"
            : open.Stream.Transfer is null || !member.Capabilities.Contains(Capabilities.Streams) ? "its version accepts streams only from neighbours"
            : _mesh.Ports.Key is null ? "members open a link for a stream only to a peer with a key; do not set a peer id"
            : null;
        return obstacle is not null ? new(MeshErrors.UnknownPeer, $"no open link to peer {open.To}, and {obstacle}")
            : Settings.Links == 0 ? new(MeshErrors.Busy, $"peer {open.To} is not a neighbour, and stream.links is 0; raise that setting")
            : null;
    }

    // An idle link makes way for a new one.
    private bool HasRoom(LinkUse use)
    {
        int count = _links.Count(use, isOutgoing: use == LinkUse.OutgoingStreams);
        if (count < Settings.Links || count - _links.All.Count(link => link.Use == use && _links.Now - link.ReceivedAt >= StallTime) < Settings.Links)
            return true;
        if (_links.All.Where(link => link.Use == use && CanEvict(link)).MinBy(link => link.UsedAt) is not { } idle)
            return false;
        _links.Close(idle, OnDemandLinks.Idle);
        return true;
    }

    // An accepted link is idle until its first transfer arrives, and the senders that wait would evict one another's links.
    private bool CanEvict(OnDemandLink link)
    {
        bool awaitsFirstTransfer = !link.IsOutgoing && link.ReceivedAt is null && _links.Now - link.OpenedAt < FirstTransferTime;
        return link.IsOpen && _links.IsIdle(link) && !awaitsFirstTransfer;
    }
}
