using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Connects and disconnects a mesh, and changes its home and active network.</summary>
internal sealed class MeshConnection(MeshActorContext context, HubEvents hub, HomeCounter home)
{
    private static readonly FallbackStatus NotWatched = new(FallbackPhase.Home, HomePeers: null, Since: null, NextCheck: null);

    private readonly MeshChildren _children = context.Children;
    private readonly MeshReport _report = context.Report;
    private readonly OverlayView _overlay = context.View.Overlay;
    private readonly List<IActorRef> _disconnectCallers = [];

    /// <summary>Whether the application has connected the mesh and is not disconnecting it. The hub may be unreachable meanwhile.</summary>
    public bool IsConnected => Status.IsActive && !IsDisconnecting;

    private bool IsDisconnecting => _disconnectCallers.Count > 0;

    private MeshStatus Status => context.Status;

    /// <returns>False if the message is neither a decision of the fallback supervisor nor a step of a disconnect.</returns>
    public bool TryHandle(object message)
    {
        switch (message)
        {
            case FallbackProtocol.Assessed or FallbackProtocol.Switched when !IsConnected: break;
            case FallbackProtocol.Assessed m: OnAssessed(m); break;
            case FallbackProtocol.Switched m: OnSwitched(m); break;
            case SignalingProtocol.HubLeft: _children.Networks.Tell(new NetworkProtocol.LeaveAll()); break;
            case NetworkProtocol.AllLeft: CompleteDisconnect(); break;
            default: return false;
        }

        return true;
    }

    /// <param name="url">Null for the hub of the status.</param>
    /// <returns>The reply.</returns>
    public object Connect(Uri? url)
    {
        url ??= Status.SignalingUrl;
        if (RefusalOf(url) is { } refused)
            return refused;

        if (!Status.IsActive)
        {
            WarnOfName(context.Home);
            JoinHome();
            _children.Storage.Tell(new StorageProtocol.Connecting());      // before the reply, so that the next read already waits
        }

        _overlay.IsHubLost = url is null;
        Watch(url);
        _report.Change(
            MeshStatusChange.Connecting,
            url is null ? "looking for members in the LAN" : $"connecting to {WebSocketSignalingConnector.Describe(url)}",
            Status with { SignalingUrl = url, IsActive = true, Connected = false });
        return new Done();
    }

    /// <summary>Leaves the hub, and then all networks. <see cref="CompleteDisconnect"/> replies to the caller.</summary>
    public void Disconnect(IActorRef caller)
    {
        bool hasBegun = IsDisconnecting;
        _disconnectCallers.Add(caller);
        if (hasBegun)
            return;
        WarnOfLastCopies();
        context.Dispatch.Close();
        _children.Fallback.Tell(new FallbackProtocol.Unwatch());
        _children.Signaling.Tell(new SignalingProtocol.Disconnect());
    }

    public void CompleteDisconnect()
    {
        if (!IsDisconnecting)
            return;
        _report.UnlinkAll("mesh disconnected");
        IActorRef[] callers = [.. _disconnectCallers];
        _disconnectCallers.Clear();
        MeshStatus gone = AtHome(Status) with { IsActive = false };
        if (Status.IsInFallbackMode)
            Move($"back home in '{gone.NetworkName}': disconnected", gone);
        _report.Change(MeshStatusChange.Disconnected, "disconnected", gone with { Connected = false });
        hub.PublishSpares();
        _children.Monitor.Tell(new MonitorProtocol.Review());
        foreach (IActorRef caller in callers)
            caller.Tell(new Done());
    }

    /// <returns>The reply.</returns>
    public object ChangeHome(ChangeNetwork command)
    {
        if (Status.IsActive)
        {
            _overlay.CompleteChange(command.Number);
            return new Refused(
                MeshErrors.ConnectedAlready,
                $"cannot move from network '{Status.NetworkName}' to '{command.Network}' while connected; disconnect first");
        }

        Move($"home network is now '{command.Network}'", Status with { NetworkName = command.Network, OriginalNetworkName = command.Network });
        _overlay.CompleteChange(command.Number);
        return new Done();
    }

    /// <summary>Connects again at home after a fault, which has ended all links, if the application still wants to be connected.</summary>
    public void Recover()
    {
        _overlay.ForgetMembers(Status.NetworkName);
        _overlay.ForgetMembers(context.Home);
        _report.UnlinkAll(LinkReasons.InternalFault);
        if (!Status.IsActive)
            return;
        JoinHome();
        Move($"restarting in '{context.Home}': internal error", AtHome(Status) with { Connected = false });
        Watch(Status.SignalingUrl);
    }

    private static MeshStatus AtHome(MeshStatus status) =>
        status with { NetworkName = status.OriginalNetworkName, IsInFallbackMode = false, Fallback = NotWatched };

    private Refused? RefusalOf(Uri? url)
    {
        MeshContext mesh = context.Mesh;
        if (url is null && mesh.Ports.Lan is null)
            return new(MeshErrors.NoSignalingUrl, "no hub to connect to; set SignalingUrl or LanDiscovery, or pass a URL");
        bool isOpenInLan = mesh is { Ports: { Lan: not null, Networks: null }, NetworkSecret: null };
        if (url is not null && isOpenInLan && LanSettings.HasToken(context.View.HubTokens.Restore(url)))
            return new(MeshErrors.BadCommand, LanSettings.BypassesToken);
        return IsDisconnecting ? new(MeshErrors.Busy, "the mesh is disconnecting; connect again when that is done") : null;
    }

    private void JoinHome()
    {
        home.Reset();
        _children.Networks.Tell(new NetworkProtocol.SetHome(context.Home));
        _children.Networks.Tell(new NetworkProtocol.JoinNetwork(context.Home));
    }

    // The fallback supervisor connects to the hub, because it decides in which network the peer appears there.
    private void Watch(Uri? url)
    {
        if (url is null)
        {
            _children.Networks.Tell(new NetworkProtocol.HubAvailability(IsGone: true) { IsNone = true });
            return;
        }

        // Messages queued in the global network may be carried home at any moment.
        _children.GlobalRouter.Tell(new GlobalRouterProtocol.SetHome(context.Home));
        _children.Fallback.Tell(new FallbackProtocol.Watch(url, context.Home, context.IsUnlisted, Status.AllowGlobalFallback));
    }

    private void OnAssessed(FallbackProtocol.Assessed assessed)
    {
        _report.On(assessed);
        home.OnAssessed(assessed);
    }

    // The supervisor's commands, such as Escalate, pass through here to get behind every message that was accepted in the former network.
    private void OnSwitched(FallbackProtocol.Switched switched)
    {
        // The supervisor decided this before it knew that fallback is forbidden, and is about to leave "global" again.
        if (switched.Network != context.Home && !Status.AllowGlobalFallback)
            return;
        foreach (NetworkProtocol.ICommand command in switched.Then)
            _children.Networks.Tell(command);

        // Messages that are accepted from here on must reach the home router behind these commands.
        context.Dispatch.Synchronize(context.Home);
        if (switched.Network == Status.NetworkName)
            _report.On(switched.Assessed);
        else
            Move(switched.Reason, _report.With(switched));
    }

    // Every change of the home or active network passes here, and reaches the features ahead of any later call.
    private void Move(string reason, MeshStatus next)
    {
        if (next.OriginalNetworkName != context.Home)
            _children.NotifyStores(new StorageProtocol.MoveHome(next.OriginalNetworkName));
        _report.Change(MeshStatusChange.Network, reason, next);
        context.Dispatch.SendAll(context.Subscriptions.Follow(Status));
    }

    private void WarnOfName(NetworkName network)
    {
        if (NameSpelling.Pitfall(network) is { } pitfall)
            MeshLog.NameMistakable.To(context.Log, NameSpelling.Visible(network), pitfall);
    }

    // Users expect records in memory to end with the mesh, but not that a disconnect releases them too.
    private void WarnOfLastCopies()
    {
        if (context.View.Endpoints.IsStopping || _overlay.LinksOf(context.Home).Count > 0)
            return;
        int count = context.Mesh.Ports.Records is MemoryRecordStorage memory ? memory.CountOf(context.Home) : 0;
        if (count > 0)
            MeshLog.RecordsReleased.To(context.Log, count, context.Home);
    }
}
