using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Handles the control frames that native peers exchange on a link: responds to them or dispatches them to the responsible actor.</summary>
/// <param name="hasKey">Whether this peer signs its frames.</param>
/// <param name="output">Sends pongs.</param>
/// <param name="onPong">Receives the responses to this peer's pings.</param>
/// <param name="router">Receives hop acknowledgements and gossip control frames.</param>
/// <param name="network">Receives events about the neighbour and about members.</param>
/// <param name="end">Closes the link.</param>
internal sealed class ControlFrames(
    bool hasKey, RemoteEnd remote, LinkOutput output, Action<LinkControl.Pong> onPong, IActorRef router, IActorRef network, Action<LinkEnding> end)
{
    public void Take(LinkControl control)
    {
        switch (control)
        {
            case LinkControl.Hello hello:
                remote.Learn(hello.Capabilities);
                remote.MarkNative();
                network.Tell(new HelloHeard(remote.Id, hello.Agent, hello.Capabilities, hello.Links));
                break;
            case LinkControl.Ping ping:
                output.SendControl(new LinkControl.Pong(ping.Nonce));
                break;
            case LinkControl.Pong pong:
                onPong(pong);
                break;
            case LinkControl.Taken taken:
                router.Tell(new NetworkRouterProtocol.FrameTaken(remote.Id, taken.Frame));
                break;
            case LinkControl.NoWay refused:
                router.Tell(new NetworkRouterProtocol.FrameRefused(remote.Id, refused.Frame));
                break;
            case LinkControl.KeyMissing when !hasKey:
                network.Tell(new KeyMissed(remote.Id));
                break;
            case LinkControl.Handover handover:
                network.Tell(new HandoverHeard(remote.Id, handover.Peers));
                break;
            case LinkControl.KnownMembers or LinkControl.Announcements or LinkControl.Membership:
                network.Tell(new MembersHeard(remote.Id, control));
                break;
            case LinkControl.Goodbye goodbye:
                if (goodbye.Reason == MeshErrors.KeyMissing && !hasKey)
                    network.Tell(new KeyMissed(remote.Id));
                end(new LinkEnding(goodbye.Reason, OnPurpose: true, LeftNetwork: goodbye.Reason == LinkReasons.LeftNetwork));
                break;
            case LinkControl.Have or LinkControl.Want or LinkControl.DontWant or LinkControl.Prune or LinkControl.Graft or LinkControl.Sync
                or LinkControl.Behind or LinkControl.Skipped or LinkControl.Wake or LinkControl.Zone:
                router.Tell(new NetworkRouterProtocol.TakeNotice(remote.Id, control));
                break;
        }
    }
}
