using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Decides on the tunnels that members open in one network, and passes each to its listener.</summary>
internal sealed class TunnelAcceptor(NetworkContext network, EndpointRegistry endpoints)
{
    /// <inheritdoc cref="ISessionAcceptor.Accept" />
    public Tunnel Accept(ServerSession session, long id, string service)
    {
        try
        {
            Func<Tunnel, bool> listener = Find(session.Peer, service);
            if (endpoints.IncomingTunnels.TryAdd(session.Peer, service, network.Context.Mesh.Settings.Services) is { } limit)
                throw new MeshException(MeshErrors.Busy, $"the member has accepted {limit}; close some, or raise its limit");
            Tunnel tunnel = new(session, id, service, endpoints.IncomingTunnels)
            {
                IsIncoming = true, PeerName = session.ClientName,
                ReportLoss = reason => network.Context.ReportStream(service, MemberLabel.Of(session.Peer, session.ClientName), reason),
            };
            if (service == ServiceNames.Remoting)
                tunnel.Accept();
            if (listener(tunnel))
                return tunnel;
            tunnel.Detach(error: null);
            tunnel.Close();
            throw new MeshException(MeshErrors.PeerUnreachable, $"member {network.Self} does not accept this peer");
        }
        catch (MeshException refusal) when (service != ServiceNames.Remoting)
        {
            network.Context.ReportStream(service, MemberLabel.Of(session.Peer, session.ClientName), $"refused: {refusal.Message}");
            throw;
        }
    }

    private Func<Tunnel, bool> Find(PeerId client, string service)
    {
        if (network.IsFallback)
            return static _ => false;
        if (network.Sessions.Transport.DenyTunnel(client, network.Self, service) is { } denied)
            throw denied;
        if (service == ServiceNames.Remoting)
            return endpoints.RemotingListener ?? (static _ => false);
        EndpointRegistry.Snapshot current = endpoints.Current;
        bool offersServices = !current.IsDraining && !network.Name.IsGlobal;
        if (offersServices && endpoints.Match(ServiceNames.TopicOf(service)).OfType<ServiceListener>().FirstOrDefault() is { } found)
            return found.TryAccept;

        throw new MeshException(
            MeshErrors.NoHandler,
            $"member {MemberLabel.Of(network.Self, network.OwnName)} has no service {Labels.Quote(service)}; check the name, or expose it there");
    }
}
