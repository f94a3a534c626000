using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Compatibility.Legacy;
using PeerPigeon.Actors.Internal.Overlay.Datagrams;
using PeerPigeon.Actors.Internal.Overlay.NetworkRouter;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors;

// The path of an incoming frame: validation, then forwarding and delivery.
public sealed partial class NetworkRouterActor
{
    private void OnLinkRecords(LinkRecordsReceived received)
    {
        if (_neighbours.Find(received.From) is { IsGraylisted: true })
            Drop(DropReason.Silenced, received.Inbound);
        else
            _dispatcher.Dispatch(received);
    }

    private void OnForeignNetwork(RouteFrame route)
    {
        _mesh.Counters.Drop(DropReason.WrongNetwork);
        Penalize(route.Via, Misbehaviour.WrongNetwork);
        _log.Debug(
            "Frame {Frame} for {Foreign} on a link of {Network} from {Peer} dropped", route.Frame.Id, route.Frame.Network, _network, route.Via);
        route.Inbound.Release();
    }

    // A graylisted neighbour is still penalized for forgeries. Otherwise it would keep its link for as long as it is graylisted.
    private void OnGraylistedFrame(RouteFrame route)
    {
        if (_checks.IsForged(route.Frame, route.Via, _clock.Now))
            Penalize(route.Via, Misbehaviour.ForgedSignature);
        Drop(DropReason.Silenced, route.Inbound);
    }

    private void OnRoute(RouteFrame route)
    {
        GossipFrame frame = route.Frame;
        MonotonicTime now = _clock.Now;
        Neighbour? link = _neighbours.Find(route.Via);
        link?.CountReceived(frame.Utf8.Length, now);
        var signature = new SignatureCheck(frame, _mesh.Ports.Verifier);
        // Only in the neighbour's own spelling: version 0.2.0 forwards frames that name it in another one.
        if (link is { IsSealed: true } && frame.From == route.Via && EndsHere(frame))
            signature.Trust();
        if (_checks.Validate(frame, signature, route.Via, now) is { } reason)
        {
            OnRefused(frame, route.Via, reason);
            Drop(reason, route.Inbound);
            return;
        }

        _credit.RecordFirstDelivery(route.Via, frame, now);
        _checks.Remember(frame, signature.Status, now);
        _routes.Learn(frame, signature, route.Via, now);
        if (frame.Subtype == Subtypes.Beacon && !_beacons.TryAccept(frame, route.Via, now))
            Drop(DropReason.Outranked, route.Inbound);
        else if (IsRouted(frame))
            OnRouted(route, signature);
        else if (!HasValidContent(frame))
            Drop(DropReason.InvalidContent, route.Inbound);
        else
            OnBroadcast(route, signature);
        _searches.OnActivity(frame.From);
    }

    // Floods of documents exist for older members, and would reach members that may not read them.
    private static bool IsAmongMembers(GossipFrame frame, Roster roster) =>
        frame is { IsSigned: true, Subtype: not Subtypes.Document } && roster.IsMember(frame.From) && (frame.To is not { } to || roster.IsMember(to));

    private bool EndsHere(GossipFrame frame) => IsRouted(frame) ? frame.To!.Value.SameBytes(_mesh.Self) : _gossip.EndsHere(frame);

    // A replay is not penalized: the forwarding neighbour may never have seen the original.
    private void OnRefused(GossipFrame frame, PeerId via, DropReason reason)
    {
        switch (reason)
        {
            case DropReason.Duplicate:
                OnDuplicate(frame, via);
                break;
            case DropReason.TtlSpent or DropReason.PathLoop when IsRouted(frame):
                _routed.Refuse(frame, via);
                break;
            case DropReason.ForgedSignature:
                Penalize(via, Misbehaviour.ForgedSignature);
                break;
            case DropReason.SignatureMissing:
                NotifyKeyMissing(frame.From, via);
                break;
        }
    }

    private static bool IsRouted(GossipFrame frame) => frame.To is not null && Subtypes.IsRouted(frame.Subtype);

    private void OnDuplicate(GossipFrame frame, PeerId via)
    {
        _credit.RecordRelaying(via, frame.From, frame.Subtype);
        if (IsRouted(frame))
        {
            _routed.OnDuplicate(frame, via);
            return;
        }

        if (GossipRelay.Carries(frame.Subtype))
            _gossip.OnDuplicate(frame, via);
        else if (frame.Subtype == Subtypes.Beacon)
            _beacons.OnDuplicate(frame, via);
        _routes.LearnAlternative(frame, via);
    }

    // Without this notice, a neighbour that no longer has its key would never learn that its frames are dropped.
    private void NotifyKeyMissing(PeerId origin, PeerId via)
    {
        if (origin == via && _neighbours.Find(via) is { AcksHops: true, IsNotifiedOfMissingKey: false } link)
        {
            link.IsNotifiedOfMissingKey = true;
            link.SendControl(new LinkControl.KeyMissing());
        }
    }

    private void OnBroadcast(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        if (frame.Subtype == Subtypes.Search)
            _routed.AnswerSearch(frame, route.Via);
        if (LegacyEncryption.Carries(frame.Subtype))
            _legacyEncryption.OnKeyExchange(frame, route.Via);
        if (GossipRelay.Carries(frame.Subtype))
            _gossip.Spread(frame, route.Via, signature.IsTrusted);
        else
            _beacons.Forward(frame, route.Via);

        if (frame.Subtype is Subtypes.Chat or Subtypes.Encrypted)
        {
            if (!_encryption.TryOpenForMembers(frame, out RawJson opened))
            {
                Drop(DropReason.NotOpened, route.Inbound);
                return;
            }

            if (frame.Subtype == Subtypes.Chat && _encryption.IsPrivate && !IsChatContent(opened))
            {
                Drop(DropReason.InvalidContent, route.Inbound);
                return;
            }

            if (frame.Message == frame.Id)
                Confirm(route, signature);
            _meshActor.Tell(new Deliver(frame, route.Via, route.Inbound) { Standing = signature.Status, Opened = opened });
        }
        else if (Subtypes.IsRouted(frame.Subtype))
            route.Inbound.Release();                // a routed subtype without a recipient
        else
            DispatchToHandler(route, signature);
    }

    // The confirmation verifies the signature, and then needs the route that this proves.
    private void Confirm(RouteFrame route, SignatureCheck signature)
    {
        bool wasVerified = signature.Status == FrameStanding.Verified;
        _confirmations.ConfirmSoon(route.Frame, signature);
        if (!wasVerified && signature.Status == FrameStanding.Verified && route.Frame.To is null)
            _routes.Learn(new ConfirmRoute(route.Frame, route.Via));
    }

    private void OnRouted(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        _neighbours.SendHopReply(route.Via, new LinkControl.Taken(frame.Id));
        if (!frame.To!.Value.SameBytes(_mesh.Self))
        {
            if (frame.Subtype != Subtypes.Confirm || _confirmations.MayForward(frame))
                _routed.Forward(frame, route.Via);
            route.Inbound.Release();
        }
        else if (frame.Subtype == Unicast.Subtype)
            _dispatcher.Dispatch(route, signature);
        else if (_handlers.ContainsKey(frame.Subtype))
            DispatchToHandler(route, signature);
        else
            OnAddressedToUs(route, signature);
    }

    private void OnAddressedToUs(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        switch (frame.Subtype)
        {
            case Subtypes.Ack:
                _direct.OnNotice(frame, signature, route.Via);
                route.Inbound.Release();
                break;
            case Subtypes.Confirm:
                _tracked.OnConfirmed(frame, signature);
                route.Inbound.Release();
                break;
            case Subtypes.DirectMessage:
                if (_received.Receive(route, signature) is { } reason)
                    Drop(reason, route.Inbound);
                break;
            default:
                Drop(DropReason.UnknownType, route.Inbound);
                break;
        }
    }

    private void DispatchToHandler(RouteFrame route, SignatureCheck signature)
    {
        if (_handlers.TryGetValue(route.Frame.Subtype, out IActorRef? handler))
            handler.Tell(new Heard(route.Frame, route.Via) { Standing = signature.Status });
        route.Inbound.Release();
    }

    // Version 1.1.3 neither delivers nor forwards a chat whose content is not text.
    // In a private network, the content can be checked only after decryption.
    private bool HasValidContent(GossipFrame frame) => frame.Subtype != Subtypes.Chat || _encryption.IsPrivate || IsChatContent(frame.Content);

    private static bool IsChatContent(RawJson content) =>
        content.Utf8.Span is [(byte)'"', > (byte)' ' and < 0x7F and not ((byte)'"' or (byte)'\\'), ..]     // fast path without decoding
        || (content.TryGetString(out string? text) && !string.IsNullOrWhiteSpace(text))
        || (content.TryGetMember("encrypted", out RawJson encrypted) && encrypted.Kind == RawJsonKind.True);

    private static void Penalize(PeerId neighbour, Misbehaviour kind) => Context.Parent.Tell(new ScoringProtocol.Misbehaved(neighbour, kind));

    private void Drop(DropReason reason, InboundFrame inbound)
    {
        _mesh.Counters.Drop(reason);
        if (_encryption.HasOtherKey && !_hasLoggedOutdatedKey && _managed is null)
        {
            _hasLoggedOutdatedKey = true;
            MeshLog.KeyOutdated.To(_log, _network);
        }

        inbound.Release();
    }
}
