using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Sends a router's datagrams: on a sealed link to the member if there is one, and otherwise as signed, routed frames.</summary>
internal sealed class UnicastSender(MeshContext mesh, Neighbours neighbours, OwnFrames frames, RoutedFrames routed)
{
    public void Send(Unicast datagram)
    {
        if (datagram.Attempt == 0 && mesh.Ports.Key is not null
            && neighbours.Find(datagram.To) is { IsSealed: true } near && near.Supports(Capabilities.LinkRecords))
            near.Send(new(new LinkControl.Records(datagram.Encode()).Encode()));
        else
            routed.Send(frames.Make(Unicast.Subtype, datagram.Encode(), datagram.To), datagram.Attempt);
    }

    /// <summary>Handles the public command, whose content is already encoded.</summary>
    public void Send(NetworkRouterProtocol.SendRouted command)
    {
        if (command.Subtype == Unicast.Subtype)
            Send(new Unicast(command.To, UnicastKind.Record, command.Content, command.Way));
        else
            routed.Send(frames.Make(command.Subtype, command.Content, command.To), command.Way);
    }
}
