using Akka.Actor;
using PeerPigeon.Actors;

namespace Leases;

/// <summary>Lets one robot of its warehouse at a time use the lift.</summary>
public sealed class LeaseServer : ReceiveActor
{
    public const string Topic = "lift.lease";

    public static readonly TimeSpan Term = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time;
    private string? _holder;
    private long _grantedAt;

    /// <param name="mediator">The mediator of the server's mesh.</param>
    /// <param name="time">Only its timestamps are used, because a wall clock can jump.</param>
    /// <param name="hasBug">Plants the bug: the server forgets that its previous run may have granted a lease.</param>
    public LeaseServer(IActorRef mediator, TimeProvider time, bool hasBug)
    {
        _time = time;
        _holder = hasBug ? null : "a robot of the previous run";
        _grantedAt = time.GetTimestamp();
        mediator.Tell(new MeshPubSub.Serve<string>(Topic, Self));
        Receive<TopicMessage<string>>(request => Sender.Tell(TryGrant(request.Value)));
        Receive<MeshPubSub.SubscribeAck>(_ => { });
    }

    private bool TryGrant(string robot)
    {
        bool isFree = _holder is null || _time.GetElapsedTime(_grantedAt) >= Term;
        if (!isFree && _holder != robot)
            return false;
        _holder = robot;
        _grantedAt = _time.GetTimestamp();
        return true;
    }
}
