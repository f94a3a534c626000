using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// The sharded entity that records which process owns each peer id of one partition. It does not resolve conflicts: it passes them to the owning
/// process, which pings its session as a single-process hub does.
/// </summary>
internal sealed class IdRegistryActor : UntypedActor
{
    private readonly Dictionary<PeerId, IActorRef> _holders = [];

    public static Props Props() => Akka.Actor.Props.Create<IdRegistryActor>();

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case IdMessages.Claim m: OnClaim(m); break;
            case IdMessages.Release m: OnRelease(m.Peer); break;
            case Terminated m: OnTerminated(m.ActorRef); break;
            default: Unhandled(message); break;
        }
    }

    private void OnClaim(IdMessages.Claim claim)
    {
        if (_holders.TryGetValue(claim.Peer, out IActorRef? holder) && !holder.Equals(Sender))
        {
            if (!claim.IsSettled)
            {
                holder.Tell(new IdMessages.Contend(claim.Peer, claim.Number, IsAsked: false), Sender);
                return;
            }

            if (!claim.IsRepeated)
            {
                Sender.Tell(new IdMessages.Repeat(claim.Peer, claim.Number, claim.SentAt));
                return;
            }

            holder.Tell(new IdMessages.Lost(claim.Peer));
        }

        Context.Watch(Sender);
        _holders[claim.Peer] = Sender;
        Sender.Tell(new IdMessages.Granted(claim.Peer, claim.Number));
    }

    private void OnRelease(PeerId peer)
    {
        if (_holders.TryGetValue(peer, out IActorRef? holder) && holder.Equals(Sender))
            _holders.Remove(peer);
    }

    private void OnTerminated(IActorRef process)
    {
        foreach (PeerId peer in _holders.Where(entry => entry.Value.Equals(process)).Select(entry => entry.Key).ToArray())
            _holders.Remove(peer);
    }
}
