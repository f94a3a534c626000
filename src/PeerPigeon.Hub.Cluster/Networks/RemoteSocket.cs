using Akka.Actor;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Cluster;

/// <summary>A proxy socket for a client at another process, which keeps the hub's ordinary actors unaware of the cluster.</summary>
/// <param name="process">The actor at that process that delivers frames to the session.</param>
internal sealed class RemoteSocket(IActorRef process, PeerId peer) : IHubSocket
{
    /// <summary>The actor at the client's process that delivers frames to its session.</summary>
    public IActorRef Process { get; } = process;

    /// <inheritdoc />
    public string? RemoteAddress => null;

    /// <inheritdoc />
    /// <remarks>The process with the real socket counts pending bytes and drops slow readers.</remarks>
    public long PendingBytes => 0;

    /// <summary>Creates a placeholder session with such a socket.</summary>
    public static HubSession Open(IActorRef process, PeerId peer)
    {
        HubSession session = new(new RemoteSocket(process, peer), unhandledLimit: 1) { Peer = peer, IsRemote = true };
        session.Attach(ActorRefs.Nobody);
        return session;
    }

    /// <inheritdoc />
    public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
    {
        Process.Tell(new NetworkMessages.Deliver(peer, utf8), ActorRefs.NoSender);
        return SendOutcome.Sent;
    }

    /// <inheritdoc />
    public void Ping()
    {
    }

    /// <inheritdoc />
    public void Close(int code, string reason)
    {
    }
}
