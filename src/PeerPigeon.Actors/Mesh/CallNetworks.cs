using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MeshProtocol;
using static PeerPigeon.Actors.Messaging.MessagingProtocol;
using static PeerPigeon.Actors.Common.NetworkRules;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Applies the <see cref="NetworkRules"/> to the calls of all features.</summary>
internal static class CallNetworks
{
    /// <summary>The network of a command to the mesh actor.</summary>
    /// <exception cref="MeshException">It needs a network that the peer is not in.</exception>
    public static NetworkName NetworkOf(MeshProtocol.ICommand command, MeshStatus status)
    {
        (InFallback rule, NetworkName? begunIn) = command switch
        {
            SendBroadcast m => (ForMessage(m.Options.InGlobal, status), m.Options.Network),
            SendJson m => (ForMessage(m.Options.InGlobal, status), m.Options.Network),
            SendStream { Network: { } begun } => (begun.IsGlobal ? InFallback.Follows : InFallback.StaysHome, begun),
            SendBytes or SendStream => (ForMessage(inGlobal: false, status), null),
            UseDht m => (m.Rule, m.Network),
            UseStorage m => (InFallback.StaysHome, m.Network),
            _ => (InFallback.StaysHome, default(NetworkName?)),
        };
        NetworkName network = Select(rule, status);
        return begunIn is { } former && former != network ? throw Changed(former) : network;
    }

    /// <summary>The network of a publication, request, lookup or byte stream.</summary>
    /// <exception cref="MeshException">It needs a network that the peer is not in.</exception>
    public static NetworkName NetworkOf(INetworkCall call, CallOptions options, MeshView view)
    {
        MeshStatus status = view.Status;
        if (!IsAway(status))
            return status.OriginalNetworkName;
        if (options.InGlobal)
            return Select(InFallback.Follows, status);
        return Select(HasLocalReceiver(call, view) ? InFallback.StaysHome : InFallback.Fails, status);
    }

    private static bool HasLocalReceiver(INetworkCall call, MeshView view)
    {
        return call switch
        {
            Publication m => Has(m.Payload.Topic, endpoint => endpoint is Subscription),
            OutgoingCall m => Serves(m.To, m.Payload.Topic),
            Lookup m => Serves(m.To, m.Topic),
            ConfirmProfile m => Serves(m.Members, topic: null),
            OpenTunnel m => m.Candidates.Contains(view.Status.PeerId),
            _ => false,
        };

        bool Serves(To to, string? topic)
        {
            MeshStatus self = view.Status;
            bool isAddressed = to.Matches(self.PeerId, self.Name, self.Tags, view.Managed?.Access.RolesOf(self.PeerId));
            return isAddressed && (topic is null || Has(topic, endpoint => endpoint is not Subscription));
        }

        bool Has(string topic, Func<Endpoint, bool> isOfKind) => view.Endpoints.Match(topic).Any(isOfKind);
    }
}
