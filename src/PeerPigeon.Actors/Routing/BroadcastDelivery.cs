using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Delivers an accepted broadcast to the application, or to the actor that handles its subtype.</summary>
/// <param name="routed">Carries the confirmation that the origin may have asked for.</param>
internal sealed class BroadcastDelivery(RouterContext context, RoutedMessages routed)
{
    public void Deliver(RouteFrame route, SignatureCheck signature)
    {
        string subtype = route.Frame.Subtype;
        if (subtype is Subtypes.Chat or Subtypes.Encrypted)
            DeliverToApplication(route, signature);
        else if (Subtypes.IsRouted(subtype))
            route.Inbound.Release();      // a routed subtype without a recipient
        else
            context.DeliverToHandler(route, signature);
    }

    private void DeliverToApplication(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        if (!context.Encryption.TryOpenForMembers(frame, out RawJson opened))
        {
            context.Drop(DropReason.NotOpened, route.Inbound);
            return;
        }

        if (frame.Subtype == Subtypes.Chat && context.Encryption.IsPrivate && !ChatContent.IsValid(opened))
        {
            context.Drop(DropReason.InvalidContent, route.Inbound);
            return;
        }

        bool wantsConfirmation = frame.Message == frame.Id;
        if (wantsConfirmation)
            routed.Confirm(route, signature);
        context.MeshActor.Tell(new Deliver(frame, route.Via, route.Inbound) { Standing = signature.Status, Opened = opened });
    }
}
