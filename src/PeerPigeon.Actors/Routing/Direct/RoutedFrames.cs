using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Sends and forwards frames addressed to a single member, trying one next hop at a time.</summary>
/// <remarks>
/// A native neighbour acknowledges or refuses each frame; if it does neither, the next candidate is tried. Legacy neighbours do not acknowledge, so a
/// frame that they should forward is not tracked. A message addressed to them is tracked until they prove receipt.
/// </remarks>
internal sealed class RoutedFrames
{
    // Beyond this many hops a frame tries only the best next hop, so that it backtracks near its origin instead of exploring the end of every branch.
    private const int MaxBacktrackHops = 16;
    private const int BulkBytes = 4096;

    private readonly MeshContext _mesh;
    private readonly Neighbours _neighbours;
    private readonly KnownRoutes _routes;
    private readonly NextHops _nextHops;
    private readonly LinkQueues _queues;
    private readonly OwnFrames _frames;
    private readonly IActorClock _clock;
    private readonly IActorRef _networkActor;
    private readonly Transits _pendingForwards;
    private readonly SeenFrames _handed;                            // messages whose receipt a legacy neighbour has proved
    private MonotonicTime _armedFor = MonotonicTime.MaxValue;

    public RoutedFrames(RouterContext context, NextHops nextHops)
    {
        _mesh = context.Mesh;
        _neighbours = context.Neighbours;
        _routes = context.Routes;
        _frames = context.Frames;
        _clock = context.Clock;
        _networkActor = context.NetworkActor;
        _nextHops = nextHops;
        _queues = _mesh.Sending.Queues;
        RouterSettings settings = _mesh.Settings.Router;
        _handed = new(settings.SeenCapacity / 16, settings.SeenWindow, _clock.Now);
        _pendingForwards = new(settings.InTransit, settings.InTransitBytes, settings.HopTimeout, settings.AcknowledgeTimeout / 2);
    }

    /// <summary>Raised when every next hop for one of this peer's frames has failed.</summary>
    public event Action<GossipFrame>? NoNextHop;

    /// <summary>Raised when one of this peer's direct messages has reached its recipient, a legacy neighbour.</summary>
    public event Action<FrameId, PeerId>? Handed;

    /// <summary>Whether the links or the next hops are so slow that a missing answer is probably only late.</summary>
    public bool IsCongested => _pendingForwards.IsCongested(_clock.Now) || _queues.IsCongested;

    /// <summary>Sends a frame of this peer.</summary>
    /// <param name="firstHopIndex">0 for the best known route; a higher number selects another first hop.</param>
    /// <param name="first">The preferred first hop, used if it is a candidate.</param>
    public void Send(GossipFrame frame, int firstHopIndex = 0, PeerId? first = null)
    {
        PeerId to = frame.To!.Value;
        ImmutableArray<PeerId> nextHops = _nextHops.ForOwn(frame, firstHopIndex);
        if (first is { } preferred && nextHops.Contains(preferred) && !nextHops[0].SameBytes(to))
            nextHops = [preferred, .. nextHops.Where(hop => hop != preferred)];
        Dispatch(frame, from: null, frame.Utf8, nextHops);
    }

    /// <summary>Sends a route notice to a frame's origin, if possible through the neighbour that delivered the frame.</summary>
    public void Notify(PeerId origin, RouteNotice notice, PeerId via)
    {
        GossipFrame frame = _frames.Make(Subtypes.Ack, notice.Encode(), origin);
        if (via != origin || !TrySendOnDemand(frame))
            Send(frame, first: via);
    }

    /// <summary>Sends a frame of this peer on an on-demand link to its addressee, if there is one.</summary>
    public bool TrySendOnDemand(GossipFrame frame)
    {
        if (_nextHops.OnDemandLinkTo(frame.To!.Value) is not { } link)
            return false;
        link.Actor.Tell(new RemotePeerProtocol.SendPacket(frame.Utf8));
        return true;
    }

    /// <summary>Forwards a frame that is addressed to another member.</summary>
    public void Forward(GossipFrame frame, PeerId via)
    {
        PeerId to = frame.To!.Value;
        ImmutableArray<PeerId> nextHops = _nextHops.ForForwarded(frame, via);
        if (ReverseHop(frame) is { } back && !_neighbours.Contains(to) && CanTake(back, frame, via))
            nextHops = [back, .. nextHops.Where(hop => hop != back)];
        if (frame.Hops > MaxBacktrackHops && nextHops.Length > 1)
            nextHops = [nextHops[0]];
        if (!nextHops.IsEmpty)
            _mesh.Counters.CountForwarded(1);
        Dispatch(frame, via, nextHops.IsEmpty ? default : frame.EncodeForward(_mesh.Self), nextHops);
    }

    /// <summary>Acknowledges or refuses a duplicate routed frame.</summary>
    public void OnDuplicate(GossipFrame frame, PeerId via)
    {
        if (frame.To!.Value.SameBytes(_mesh.Self) || _pendingForwards.CameFrom(frame.Id, via))
            _neighbours.SendHopReply(via, new LinkControl.Taken(frame.Id));
        else
            Refuse(frame, via);
    }

    /// <summary>Notifies the previous hop that it must try another route for the frame.</summary>
    public void Refuse(GossipFrame frame, PeerId via) => _neighbours.SendHopReply(via, new LinkControl.NoWay(frame.Id));

    /// <summary>Responds to a search for this peer, or for a legacy neighbour or a leaf, which do not respond themselves.</summary>
    public void AnswerSearch(GossipFrame frame, PeerId via)
    {
        if (!frame.Content.TryGetMember("peer", out RawJson member)
            || !member.TryGetString(out string? text) || !PeerId.TryParse(text, out PeerId wanted))
            return;
        if (!wanted.SameBytes(_mesh.Self) && _neighbours.Find(wanted) is not ({ IsNative: false } or { Role: LinkRole.Leaf }))
            return;
        Count(RoutingEvent.SearchAnswered);
        bool isLeafWithKey = _neighbours.Find(wanted) is { Signs: true };
        Notify(frame.From, new RouteNotice.Found(frame.Id, wanted) { HasKey = isLeafWithKey }, via);
    }

    /// <summary>Handles a next hop's acknowledgement.</summary>
    public void OnTaken(FrameId frame, PeerId neighbour) => _pendingForwards.Taken(frame, neighbour, _clock.Now);

    /// <summary>Handles a next hop's refusal by trying the next candidate.</summary>
    public void OnRefused(FrameId frame, PeerId neighbour)
    {
        if (_pendingForwards.NoWay(frame, neighbour, _clock.Now) is not { } step)
            return;
        // Beyond the backtracking limit only one hop is tried, so a refusal is no evidence against the route.
        if (step.Transit.Frame is { Hops: < MaxBacktrackHops, To: { } to })
            _routes.Fail(to, neighbour);
        if (step is TransitStep.Send)
            Count(RoutingEvent.WayChanged);
        Perform(step);
    }

    /// <summary>Handles a legacy neighbour's proof that it received a message.</summary>
    public void OnReceived(FrameId message, PeerId by)
    {
        if (_neighbours.Find(by) is not { } neighbour)
            return;
        neighbour.HasShownReceipt = true;
        if (_handed.Add(message, _clock.Now))
            Count(RoutingEvent.HandedToForeign);
        if (_pendingForwards.Received(message, by, _clock.Now) is { } transit)
            ReportHanded(transit.Frame, transit.From);
    }

    /// <summary>Reroutes the frames that were pending on a closed link.</summary>
    public void Reroute(PeerId neighbour)
    {
        foreach (TransitStep step in _pendingForwards.Lost(neighbour, _clock.Now))
            Perform(step);
    }

    // An acknowledgement takes the reverse path of its message, which is the most recently proven route.
    private PeerId? ReverseHop(GossipFrame frame) =>
        frame.CanForward && frame.Subtype == Subtypes.Ack && RouteNotice.TryRead(frame.Content, out RouteNotice? notice)
            ? notice switch
            {
                RouteNotice.Arrived arrived => _pendingForwards.BringerOf(arrived.Message),
                RouteNotice.Handed handed => _pendingForwards.BringerOf(handed.Message),
                _ => null,
            }
            : null;

    private bool CanTake(PeerId hop, GossipFrame frame, PeerId via) => hop != via && _neighbours.AcksHops(hop) && !frame.Path.Contains(hop);

    private void Dispatch(GossipFrame frame, PeerId? from, ReadOnlyMemory<byte> utf8, ImmutableArray<PeerId> nextHops)
    {
        if (nextHops.IsEmpty)
            NoNextHopFor(frame, from);
        else if (_pendingForwards.TryBegin(frame, from, utf8, nextHops) is { } transit)
        {
            Count(_routes.KindOf(frame.To!.Value, nextHops[0]));
            Perform(_pendingForwards.Next(transit, _clock.Now));
        }
        else
        {
            Count(RoutingEvent.TransitFull);
            SendToHop(frame, from, utf8, nextHops[0]);
        }
    }

    private void Perform(TransitStep step)
    {
        switch (step)
        {
            case TransitStep.GiveUp { Transit: var transit }:
                NoNextHopFor(transit.Frame, transit.From);
                break;
            case TransitStep.Send { Transit: var transit, Hop: var hop } when !_neighbours.Contains(hop):
                Perform(_pendingForwards.Next(transit, _clock.Now));
                break;
            case TransitStep.Send { Transit: var transit, Hop: var hop } when IsForLegacy(transit.Frame, hop):
                HandOver(transit, hop);
                break;
            case TransitStep.Send { Transit: var transit, Hop: var hop }:
                if (!_neighbours.AcksHops(hop))
                    EndUnacknowledged(transit, hop);
                else
                    Arm();
                transit.BytesFromHop = _queues.BytesFrom(hop);
                SendToHop(transit.Frame, transit.From, transit.Utf8, hop);
                break;
        }
    }

    // A neighbour without hop acknowledgements may drop the frame silently, so the previous hop tries other routes too. The recipient discards
    // duplicates.
    private void EndUnacknowledged(Transit transit, PeerId hop)
    {
        _pendingForwards.End(transit);
        if (transit.From is { } via && !hop.SameBytes(transit.Frame.To!.Value))
            Refuse(transit.Frame, via);
    }

    private void SendToHop(GossipFrame frame, PeerId? from, ReadOnlyMemory<byte> utf8, PeerId hop)
    {
        if (_neighbours.Find(hop) is not { } link)
            return;
        if (IsForLegacy(frame, hop))
            link.SendForReceipt(UnderMessageId(frame, from), frame.Message!.Value);
        else if (link.IsNative || !IsDirectMessage(frame) || _routes.IsKeyed(frame.To!.Value))
            link.Send(new RemotePeerProtocol.SendFrame(utf8));
        else
            link.Send(new RemotePeerProtocol.SendFrame(UnderMessageId(frame, from)));
    }

    private static bool IsDirectMessage(GossipFrame frame) => frame.Subtype == Subtypes.DirectMessage && frame.Message is not null;

    private bool IsForLegacy(GossipFrame frame, PeerId hop) => IsDirectMessage(frame) && hop.SameBytes(frame.To!.Value) && !_neighbours.IsNative(hop);

    // A legacy peer deduplicates by frame id. Using the message id as frame id lets it recognize retries and copies from other routes.
    private ReadOnlyMemory<byte> UnderMessageId(GossipFrame frame, PeerId? from)
    {
        GossipFrame handed = frame.Id == frame.Message ? frame : frame.WithId(frame.Message!.Value);
        return from is null ? handed.Utf8 : handed.EncodeForward(_mesh.Self);
    }

    private void HandOver(Transit transit, PeerId hop)
    {
        bool isDelivered = _handed.Contains(transit.Frame.Message!.Value);
        if (isDelivered)
            _mesh.Counters.Drop(DropReason.DuplicateDirect);
        // A legacy peer without a DHT never proves receipt, so the link is trusted to have delivered the message.
        if (isDelivered || (transit.IsRepeated && _neighbours.Find(hop) is not { HasShownReceipt: true }))
        {
            _pendingForwards.End(transit);
            ReportHanded(transit.Frame, transit.From);
            return;
        }

        Arm();
        SendToHop(transit.Frame, transit.From, transit.Utf8, hop);
    }

    private void ReportHanded(GossipFrame frame, PeerId? from)
    {
        FrameId message = frame.Message!.Value;
        PeerId to = frame.To!.Value;
        if (from is { } via)
            Notify(frame.From, new RouteNotice.Handed(message, to), via);
        else
            Handed?.Invoke(message, to);
    }

    private void NoNextHopFor(GossipFrame frame, PeerId? from)
    {
        _mesh.Counters.Drop(DropReason.NoRoute);
        if (from is { } via)
            Refuse(frame, via);
        else
            NoNextHop?.Invoke(frame);
    }

    // Timeouts that fall due within a tenth of hop-timeout are handled together.
    private void Arm()
    {
        if (_pendingForwards.Due is not { } due || due >= _armedFor)
            return;
        _armedFor = due;
        _clock.Once("transit", due + (_mesh.Settings.Router.HopTimeout / 10) - _clock.Now, OnDue);
    }

    private void OnDue()
    {
        _armedFor = MonotonicTime.MaxValue;
        foreach (TransitStep step in _pendingForwards.Overdue(_clock.Now, IsQueued))
        {
            // A copy would wait in the same queues, and multiply their load. The frame's origin repeats it, with backoff.
            if (step is TransitStep.Send { Transit: { IsRepeated: true } late } && AgeOf(late) >= LinkQueues.MaxWait)
            {
                _pendingForwards.End(late);
                continue;
            }

            if (step is TransitStep.Send { Transit.IsRepeated: true, Hop: var silent })
            {
                Count(RoutingEvent.HopRepeated);
                _networkActor.Tell(new MembersProtocol.ProbeWanted(silent));
            }
            else if (step is TransitStep.Send)
                Count(RoutingEvent.WayChanged);
            Perform(step);
        }

        Arm();
    }

    private bool IsQueued(Transit transit)
    {
        if (AgeOf(transit) >= LinkQueues.MaxWait)
            return false;

        bool waitsForHop = _pendingForwards.IsBehindOthers(transit, _clock.Now) || _queues.IsQueuedFor(transit.Hop);
        return waitsForHop || IsAckBehindData(transit) || _queues.IsCongested;
    }

    // The queue in which the next hop's acknowledgement waits shows only in the data that keeps arriving from it.
    private bool IsAckBehindData(Transit transit)
    {
        long before = transit.BytesFromHop;
        transit.BytesFromHop = _queues.BytesFrom(transit.Hop);
        return transit.BytesFromHop - before >= BulkBytes && AgeOf(transit) < 4 * _mesh.Settings.Router.HopTimeout;
    }

    private void Count(RoutingEvent what) => _mesh.Counters.Routing.Count(what);

    private TimeSpan AgeOf(Transit transit) => _clock.Now - transit.SentAt;
}
