using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Bridges;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Delivers incoming messages, binary data and streams to the application.</summary>
/// <remarks>
/// A frame is released only after the application has handled its message, so a slow application applies backpressure to its neighbours.
/// </remarks>
/// <param name="mesh">Checks signatures, and counts.</param>
/// <param name="view">Raises the events.</param>
/// <param name="bridged">Filters bridged messages.</param>
/// <param name="log">Receives the exceptions of the application's handlers.</param>
internal sealed class Deliveries(MeshContext mesh, MeshView view, BridgedMessages bridged, ILoggingAdapter log)
{
    /// <summary>Checks a message's signature and delivers it.</summary>
    /// <param name="deliver">The frame that carries it.</param>
    /// <param name="router">Learns the route to the origin, if the signature is valid.</param>
    public void Deliver(NetworkRouterProtocol.Deliver deliver, IActorRef router)
    {
        GossipFrame frame = deliver.Frame;
        FrameStanding status = deliver.Standing == FrameStanding.Unchecked ? mesh.Ports.Verifier.Judge(frame) : deliver.Standing;
        bool verified = status == FrameStanding.Verified;
        // Only a flooded frame confirms a route: a routed one may have taken a detour. The router has already learned from those that it verified.
        if (verified && frame.To is null && deliver.Standing == FrameStanding.Unchecked)
            router.Tell(new NetworkRouterProtocol.ConfirmRoute(frame, deliver.Via));
        if (status == FrameStanding.Forged)
            mesh.Counters.Drop(DropReason.ForgedSignature);
        else if (mesh.Outdated.Contains(frame.From))
            mesh.Counters.Drop(DropReason.Forbidden);
        else if (!verified && mesh.Ports.PeerKeys.IsProven(frame.From))
            mesh.Counters.Drop(DropReason.SignatureMissing);      // the router had no time to check it
        else if (mesh.ManagedIn(frame.Network) is not null && !verified)
            mesh.Counters.Drop(DropReason.SignatureMissing);
        else if (MayUse(frame.From, frame.Network, frame.Subtype == Subtypes.DirectMessage ? PolicyFeatures.Direct : PolicyFeatures.Broadcast)
            && bridged.Admit(frame, verified, out BridgeTrail? trail))
        {
            MeshMessage message = Read(frame, deliver, verified, trail);
            message.Json.Bind(view.Serializer);
            mesh.Counters.CountDelivered();
            Dispatch(message, deliver.Inbound);
            view.Events.RaiseDelivered(frame, deliver.Opened.IsAbsent ? frame.Content : deliver.Opened, verified, trail);
            return;
        }

        deliver.Inbound.Release();
    }

    /// <summary>A neighbour sent bytes.</summary>
    public void Deliver(NetworkProtocol.BinaryArrived arrived)
    {
        if (MayUse(arrived.Peer, arrived.Network, PolicyFeatures.Direct))
            Raise(() => view.Events.Raise(new MeshBinary(arrived.Peer, arrived.Network, arrived.Bytes)), arrived.Frame.Release);
        else
            arrived.Frame.Release();
    }

    /// <summary>A neighbour began a stream.</summary>
    public void Deliver(MeshStream stream)
    {
        stream.Shutdown = view.Ending;
        if (!MayUse(stream.From, stream.NetworkName, PolicyFeatures.Files))
            stream.Abort("the policy does not allow the sender to use files");
        else if (!view.Events.HasStreamReader)
            stream.Abort("this peer does not accept streams");
        else
            Raise(() => view.Events.Raise(stream));
    }

    private MeshMessage Read(GossipFrame frame, NetworkRouterProtocol.Deliver deliver, bool verified, BridgeTrail? trail)
    {
        RawJson payload = deliver.Opened.IsAbsent ? frame.Content : deliver.Opened;
        bool isForGroup = view.Groups.TryOpen(payload, out RawJson opened);
        if (isForGroup)
            payload = opened;
        else if (JsonChildren.IsContainer(payload))
            payload = new(payload.Utf8.ToArray());      // it stays unparsed, and the message outlives its frame
        JToken content = RawTokens.Of(payload);
        NetworkName network = view.Overlay.NameOf(frame.Network);

        // Only what this peer decrypted counts: any sender can label clear text as encrypted, or name an addressee in a broadcast.
        return new(
            verified ? frame.From.ToLowerCase() : frame.From, content, network, frame.IdText, frame.Timestamp, frame.Hops,
            Direct: frame.Subtype == Subtypes.DirectMessage, Encrypted: deliver.IsForUsAlone || isForGroup, verified)
        {
            Bridged = BridgedMessages.Describe(trail),
        };
    }

    private bool MayUse(PeerId sender, NetworkName network, string feature) =>
        mesh.ManagedIn(network)?.Access.Deny(sender, Permission.Use, feature) is null;

    private void Dispatch(MeshMessage message, InboundFrame frame)
    {
        ImmutableArray<MessageFeed> feeds = view.Events.Feeds;
        var claim = new FrameClaim(frame, feeds.Length + 1);
        foreach (MessageFeed feed in feeds)
            feed.Add(message, claim);
        Raise(() => view.Events.Raise(message), claim.Release);
    }

    // The handler queue needs no limit here: the receive windows of the links bound it.
    private void Raise(Action raise, Action? release = null) => view.Events.Handlers.Run(() =>
    {
        try
        {
            raise();
        }
        catch (Exception error)
        {
            ApplicationFaults.Report(error);
            MeshLog.HandlerThrew.To(log, error);
        }

        release?.Invoke();
    });
}
