using Akka.Actor;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Represents a session at another process that claims an id in use here. It sends the challenge and the outcome to that process.</summary>
internal sealed class RemoteClaimActor(PeerId peer, long number, IActorRef process) : UntypedActor
{
    public static Props Props(PeerId peer, long number, IActorRef process) => Akka.Actor.Props.Create<RemoteClaimActor>(peer, number, process);

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SessionProtocol.Challenge challenge:
                process.Tell(new IdMessages.Challenge(peer, number, challenge.Nonce), Context.Parent);
                break;
            case SessionProtocol.Accept:
                process.Tell(new IdMessages.Yielded(peer, number), Context.Parent);
                Context.Stop(Self);
                break;
            case SessionProtocol.End:
                process.Tell(new IdMessages.Refused(peer, number), Context.Parent);
                Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>A no-op socket for a remote session.</summary>
    internal sealed class NoSocket : IHubSocket
    {
        public static readonly NoSocket Instance = new();

        public string? RemoteAddress => null;

        public long PendingBytes => 0;

        public SendOutcome TrySend(ReadOnlyMemory<byte> utf8) => SendOutcome.Closed;

        public void Ping()
        {
        }

        public void Close(int code, string reason)
        {
        }
    }
}
