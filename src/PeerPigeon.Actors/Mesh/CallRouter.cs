using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.MeshProtocol;
using PublishBroadcast = PeerPigeon.Actors.NetworkRouterProtocol.PublishBroadcast;
using PublishDirect = PeerPigeon.Actors.NetworkRouterProtocol.PublishDirect;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Validates the calls that send or store something, and passes each to the actor of its network that carries it out and replies.</summary>
internal sealed class CallRouter(MeshActorContext context, MeshConnection connection)
{
    private readonly MeshChildren _children = context.Children;
    private readonly NetworkDispatch _dispatch = context.Dispatch;

    /// <returns>False if the call is unknown.</returns>
    public bool TryRoute(ICommand call, IActorRef caller)
    {
        switch (call)
        {
            case QueueCallSender.Calls: _children.Durable.Tell(call, caller); return true;
            case UseDht { Command: DhtProtocol.Unsubscribe m }: _dispatch.SendAll(context.Subscriptions.End(m)); return true;
        }

        try
        {
            return TryRouteIn(CallNetworks.NetworkOf(call, context.Status), call, caller);
        }
        catch (MeshException error)
        {
            caller.Tell(new Refused(error.Code, error.Message));
            return true;
        }
    }

    private bool TryRouteIn(NetworkName network, ICommand call, IActorRef caller)
    {
        if (RefusalOf(call, network) is { } refused)
        {
            caller.Tell(refused);
            return true;
        }

        switch (call)
        {
            case SendBroadcast { Options.Group: { } group } m: PublishToGroup(m, group, caller); break;
            case SendBroadcast m: Publish(new PublishBroadcast(Subtypes.Chat, RawJson.FromString(m.Content), m.Options), caller); break;
            case SendJson m: Publish(new PublishDirect(m.To, m.Content, m.Options), caller); break;
            case TellOn m: Publish(new PublishBroadcast(m.Subtype, m.Content, SendOptions.Default, m.Trail), caller); break;
            case UseStorage m: OnUseStorage(m, caller); break;
            case UseDht { Command: DhtProtocol.Subscribe subscribe } m: OnSubscribe(subscribe, m.Rule, network, caller); break;
            case UseDht m: _dispatch.Send(new NetworkProtocol.ToDht(network, m.Command), caller); break;
            case SendBytes m: _children.Networks.Tell(new NetworkProtocol.SendBinaryTo(network, m.To, m.Bytes), caller); break;
            case SendStream m: _children.Networks.Tell(new NetworkProtocol.OpenStreamTo(network, m.To, m.Stream), caller); break;
            case MeetNewcomers m: _children.Networks.Tell(new NetworkProtocol.MeetNewcomers(network, m.Hub), caller); break;
            default: return false;
        }

        return true;
    }

    // The stores work while the mesh is disconnected, and apply the policy themselves.
    private Refused? RefusalOf(ICommand call, NetworkName network)
    {
        if (call is UseStorage)
            return null;
        return SendRefusals.OfPolicy(call, context.Mesh.ManagedIn(network))
            ?? SendRefusals.OfVersion(call, context.Mesh.Outdated)
            ?? SendRefusals.Of(call, context.Status, connection.IsConnected);
    }

    // Messages always enter at the home router, whichever network they were validated for. During a fallback, that router escalates them.
    private void Publish(NetworkRouterProtocol.IPublication publication, IActorRef caller) =>
        _dispatch.Send(new NetworkProtocol.ToRouter(context.Home, publication), caller);

    private void PublishToGroup(SendBroadcast command, string group, IActorRef caller)
    {
        if (!context.View.Groups.TryFind(group, out GroupKey? key))
        {
            caller.Tell(new Refused(MeshErrors.NotEncrypted, $"this peer has no key for group '{group}'; call AddGroupKey first"));
            return;
        }

        string from = context.Mesh.Ports.Key is { } own ? BrowserCipher.SigningKeyOf(own) : "";
        RawJson content = key.Seal(RawJson.FromString(command.Content), from, context.Clock.UnixTime, context.Random);
        Publish(new PublishBroadcast(Subtypes.Encrypted, content, command.Options), caller);
    }

    private void OnUseStorage(UseStorage call, IActorRef caller)
    {
        if (call.Command is StorageProtocol.AwaitCopies && context.View.Overlay.AwaitsServer)
            _children.Networks.Tell(new NetworkProtocol.MembersWanted(Members: null));
        IActorRef owner = DurableActor.Handles(call) ? _children.Durable : _children.Storage;
        owner.Tell(call, caller);
    }

    private void OnSubscribe(DhtProtocol.Subscribe subscribe, InFallback rule, NetworkName network, IActorRef caller)
    {
        int limit = context.Mesh.Settings.Dht.Watches;
        subscribe = subscribe with { Changed = context.Handlers.WrapSubscriber(subscribe.Changed) };
        NetworkProtocol.ToDht? start = context.Subscriptions.TryAdd(subscribe, rule, network, limit);
        if (start is null)
            caller.Tell(new Refused(MeshErrors.Busy, $"{limit} keys (dht.watches) are already watched; end some subscriptions first"));
        else
            _dispatch.Send(start, caller);
    }
}
