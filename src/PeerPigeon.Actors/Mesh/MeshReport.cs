using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Mesh;

/// <summary>
/// Maintains the status, links and members of a mesh. It publishes each change to the <see cref="MeshView"/> at once, and queues an event for the
/// application.
/// </summary>
/// <param name="view">Receives the state.</param>
/// <param name="handlers">Invokes the application's handlers.</param>
/// <param name="log">Receives problems that need an operator's attention.</param>
internal sealed class MeshReport(MeshView view, ApplicationHandlers handlers, ILoggingAdapter log, TimeSpan hubWarmup)
{
    private ImmutableSortedDictionary<NetworkName, NetworkProtocol.PeersCounted> _counted =
        ImmutableSortedDictionary<NetworkName, NetworkProtocol.PeersCounted>.Empty;
    private ImmutableArray<UnreachablePeer> _unreachable = [];
    private bool _isKeyMissed;

    public MeshStatus Status { get; private set; } = view.Status;

    /// <summary>Publishes a new status.</summary>
    /// <param name="message">A human-readable description.</param>
    /// <param name="next">The new status. This method fills in the peer counts.</param>
    /// <param name="errorCode">One of <see cref="MeshErrors"/>, if something is wrong.</param>
    public void Change(MeshStatusChange change, string message, MeshStatus next, string? errorCode = null)
    {
        NetworkProtocol.PeersCounted? counted = _counted.GetValueOrDefault(next.NetworkName);
        // During a switch a peer may be linked in both networks.
        int peers = view.Overlay.Links is [var only] ? only.Count : view.Overlay.Links.SelectMany(links => links.Entries.Keys).Distinct().Count();
        Status = next with
        {
            ConnectedCount = peers,
            TotalPeerCount = peers + (counted?.Connecting ?? 0),
            DiscoveredCount = counted?.Discovered ?? 0,
            Hub = new(next.Connected, next.SignalingUrl, next.Connected ? next.Hub.HomeCount : null)
            {
                IsOwnAddress = next is { Connected: false, IsActive: true, Hub.IsOwnAddress: true },
                HasRefusedToken = next is { Connected: false, IsActive: true, Hub.HasRefusedToken: true },
            },
            UnreachablePeers = _unreachable,
        };
        view.Overlay.Publish(Status);
        var changed = new MeshStatusChanged(change, message, view.WithCounters(Status), errorCode);
        view.Events.RaiseInline(changed);
        handlers.Enqueue(() => view.Events.Raise(changed));
    }

    public void On(SignalingProtocol.HubConnecting connecting) =>
        Change(
            MeshStatusChange.Connecting, $"connecting to {Redact(connecting.Hub)}", Status with { Connected = false, SignalingUrl = connecting.Hub });

    public void On(SignalingProtocol.HubJoined joined)
    {
        view.Overlay.IsHubLost = false;
        view.Overlay.HubWarmupLeft = (int)Math.Clamp((hubWarmup.TotalMilliseconds - joined.Description?.UptimeMs) ?? 0, 0, int.MaxValue);
        string who = joined.Description is { } hub ? $"{hub.Name} {hub.Version}" : "hub";
        Change(
            MeshStatusChange.Connected, $"connected to {who} at {Redact(joined.Hub)}", Status with { Connected = true, SignalingUrl = joined.Hub });
    }

    public void On(SignalingProtocol.HubLost lost)
    {
        view.Overlay.IsHubLost |= lost.Next is null || lost.Pause > TimeSpan.Zero;
        HubStatus hub = Status.Hub with { IsOwnAddress = lost.Cause == HubLoss.OwnAddress, HasRefusedToken = lost.Cause == HubLoss.TokenRefused };
        MeshStatus next = Status with { Connected = false, Hub = hub };
        if (hub.IsOwnAddress)
        {
            Change(MeshStatusChange.Reconnecting, $"waiting for others at {Redact(lost.Hub)}", next);
            return;
        }

        string state = lost.Cause == HubLoss.IdInUse ? "is connected to another process with this peer's id" : "is unreachable";
        string retry = lost.Next is { } other ? Redact(other) : "again";
        Change(
            MeshStatusChange.Reconnecting,
            $"hub {Redact(lost.Hub)} {state}: {lost.Reason}; trying {retry} in {lost.Pause.TotalSeconds:0.0} s",
            next);
        if (lost.Cause == HubLoss.IdInUse)
        {
            Change(
                MeshStatusChange.Error,
                $"another process uses peer id {Status.PeerId}, and hub {Redact(lost.Hub)} accepts only one of them; "
                + "give each its own state directory or id",
                Status,
                MeshErrors.IdInUse);
        }
    }

    // Applications print these messages, and the URL may contain a token.
    private static string Redact(Uri hub) => WebSocketSignalingConnector.Describe(hub);

    public void On(FallbackProtocol.Assessed assessed) =>
        Change(MeshStatusChange.Peers, $"'{Status.OriginalNetworkName}': {Describe(assessed.Status)}", With(assessed));

    /// <summary>The status after a fallback or a return.</summary>
    public MeshStatus With(FallbackProtocol.Switched switched) => With(switched.Assessed) with
    {
        NetworkName = switched.Network,
        IsInFallbackMode = switched.Network != Status.OriginalNetworkName,
    };

    /// <summary>Reports that members know this peer's key and reject its unsigned messages.</summary>
    public void ReportMissingKey()
    {
        if (_isKeyMissed)
            return;
        _isKeyMissed = true;
        MeshLog.KeyMissed.To(log, Status.PeerId);
        Change(
            MeshStatusChange.Error,
            $"members know peer id {Status.PeerId} by its key and ignore its unsigned messages; "
            + "start it with the state directory that has the key, or under another id",
            Status,
            MeshErrors.KeyMissing);
    }

    public void On(LinkTable links)
    {
        LinkTable before = view.Overlay.LinksOf(links.Network);
        view.Overlay.Publish(links);
        foreach (LinkChange change in links.ChangesSince(before))
        {
            PeerId peer = change.Entry.Peer;
            string kind = change.Entry.Link!.Kind;
            if (change is LinkChange.Opened)
                OnLinked(new PeerLinked(peer, links.Network, kind));
            else if (change is LinkChange.Closed closed)
                OnUnlinked(new PeerUnlinked(peer, links.Network, kind, closed.Closure.Reason));
        }
    }

    public void On(NetworkProtocol.PeersCounted counted)
    {
        _counted = _counted.SetItem(counted.Network, counted);
        if (counted.Network == Status.NetworkName)
            Change(MeshStatusChange.Peers, $"peers known in '{counted.Network}': {counted.Discovered}", Status);
    }

    public void On(LanProtocol.Counted counted)
    {
        if (Status.LanPeerCount is { } before && before != counted.Peers)
            Change(MeshStatusChange.Peers, $"members found in the LAN: {counted.Peers}", Status with { LanPeerCount = counted.Peers });
    }

    /// <summary>Publishes the list of unreachable peers, and reports each new entry as an error.</summary>
    public void On(NetworkProtocol.PeersUnreachable report)
    {
        ImmutableArray<UnreachablePeer> before = _unreachable;
        _unreachable = [.. before.Where(peer => peer.NetworkName != report.Network), .. report.Peers];
        UnreachablePeer[] added = [.. report.Peers.Where(peer => !before.Any(known => known.PeerId == peer.PeerId))];
        foreach (UnreachablePeer peer in added)
        {
            MeshLog.PeerUnreachable.To(log, view.Overlay.LabelOf(peer.PeerId), peer.NetworkName, peer.Cause, peer.Remedy);
            Change(
                MeshStatusChange.Error,
                $"found {peer.PeerId.ToShortString()} in '{peer.NetworkName}', but cannot reach it: {peer.Cause}. To fix it, {peer.Remedy}",
                Status, MeshErrors.PeerUnreachable);
        }

        if (added.Length == 0)
            Change(MeshStatusChange.Peers, $"unreachable peers in '{report.Network}': {report.Peers.Length}", Status);
    }

    /// <summary>Clears the state of a network that has stopped.</summary>
    public void Forget(NetworkName network, string reason)
    {
        _counted = _counted.Remove(network);
        if (network == Status.OriginalNetworkName)
            On(new LanProtocol.Counted(0, IsSearching: false));
        if (_unreachable.Any(peer => peer.NetworkName == network))
            On(new NetworkProtocol.PeersUnreachable(network, []));
        view.Overlay.ForgetMembers(network);
        Unlink(network, reason);
    }

    /// <summary>Reports the links of all networks as closed.</summary>
    public void UnlinkAll(string reason)
    {
        _unreachable = [];
        On(new LanProtocol.Counted(0, IsSearching: false));
        foreach (LinkTable links in view.Overlay.Links)
            Unlink(links.Network, reason);
        _counted = _counted.Clear();
    }

    public void On(MembersProtocol.MembersChanged changed)
    {
        ImmutableArray<MemberFact> before = view.Overlay.MembersOf(changed.Network)?.Members ?? [];
        view.Overlay.PublishMembers(changed);
        // Both lists are sorted by ring position.
        var place = 0;
        foreach (MemberFact member in changed.Members)
        {
            while (place < before.Length && before[place].Position < member.Position)
                place++;
            if (place == before.Length || before[place].Id != member.Id)
                handlers.Enqueue(() => view.Events.Raise(new MemberJoined(OverlayView.Describe(member, changed.Network))));
        }

        foreach (PeerId gone in changed.Gone)
        {
            if (before.FirstOrDefault(member => member.Id == gone) is { } left)
                handlers.Enqueue(() => view.Events.Raise(new MemberLeft(gone, changed.Network) { Name = left.Profile?.Name }));
        }
    }

    private MeshStatus With(FallbackProtocol.Assessed assessed) =>
        Status with { Fallback = assessed.Status, Hub = Status.Hub with { HomeCount = assessed.HubCount } };

    private static string Describe(FallbackStatus status)
    {
        string peers = status.HomePeers switch
        {
            null => "peer count unknown",
            1 => "1 other peer",
            int count => $"{count} other peers",
        };
        return $"{status.State.ToString().ToLowerInvariant()}, {peers}";
    }

    // One link at a time, so that each status change has the count after its own link closed.
    private void Unlink(NetworkName network, string reason)
    {
        foreach (PeerId peer in view.Overlay.LinksOf(network).Entries.Keys)
            On(view.Overlay.LinksOf(network).Close(new LinkClosure(peer, reason)));
    }

    private void OnLinked(PeerLinked linked)
    {
        Change(MeshStatusChange.Peers, $"linked with {linked.PeerId.ToShortString()}", Status);
        view.Events.RaiseInline(linked);
        handlers.Enqueue(() => view.Events.Raise(linked));
    }

    private void OnUnlinked(PeerUnlinked unlinked)
    {
        Change(MeshStatusChange.Peers, $"no longer linked with {unlinked.PeerId.ToShortString()}: {unlinked.Reason}", Status);
        handlers.Enqueue(() => view.Events.Raise(unlinked));
    }
}
