using Akka.Actor;

namespace PeerPigeon.Actors;

/// <summary>
/// Recognizes calls, the messages whose sender (the application or a bridge) awaits a reply, and fails those that can no longer be answered.
/// </summary>
internal static class Calls
{
    public static void Refuse(object message, IActorRef asker, string code, string reason)
    {
        if (message is MessagingProtocol.ICommand)
            (message as MessagingProtocol.ICall)?.Fail(new(code, reason));
        else if (IsCall(message))
            asker.Tell(new MeshProtocol.Refused(code, reason), ActorRefs.NoSender);
    }

    private static bool IsCall(object message) => message switch
    {
        MeshProtocol.ICommand or StorageProtocol.ICommand => true,
        NetworkProtocol.ToRouter to => IsCall(to.Command),
        NetworkProtocol.ToDht or NetworkProtocol.SendBinaryTo or NetworkProtocol.OpenStreamTo or TransferProtocol.OpenToMember => true,
        GlobalRouterProtocol.Escalated or GlobalRouterProtocol.CarriedHome => true,
        NetworkRouterProtocol.IPublication => true,
        DhtProtocol.Put or DhtProtocol.Get or DhtProtocol.Delete or DhtProtocol.Subscribe => true,
        RemotePeerProtocol.SendBinary or RemotePeerProtocol.OpenStream or RemotePeerProtocol.SendChunk or RemotePeerProtocol.EndStream => true,
        _ => false,
    };
}
