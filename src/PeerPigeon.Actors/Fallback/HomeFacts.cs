using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Fallback;

/// <summary>
/// Feeds hub events and link changes into the <see cref="HomeCensus"/> of one home network, and derives the input of the fallback policy.
/// </summary>
internal sealed class HomeFacts
{
    private readonly MeshContext _mesh;
    private readonly NetworkName _home;
    private readonly FallbackMemory _memory;
    private readonly HomeCensus _census;
    private readonly FallbackRules _rules;
    private bool _isAtMember;

    /// <summary>Starts with the currently linked neighbours as the only known peers.</summary>
    /// <param name="mesh">The identity and settings of the local peer.</param>
    /// <param name="memory">Has the open links.</param>
    public HomeFacts(MeshContext mesh, NetworkName home, FallbackMemory memory, MonotonicTime now)
    {
        _mesh = mesh;
        _home = home;
        _memory = memory;
        _rules = mesh.Settings.Fallback.Rules;

        // A leaf that has lost its server waits for it before it links with other leaves.
        TimeSpan wait = mesh.Settings.NodeType == NodeType.Leaf ? Uplinks.MaxWait : TimeSpan.Zero;
        _census = new(mesh.Self, mesh.FormerIds, _rules with { ReachTimeout = _rules.ReachTimeout + wait });
        foreach (PeerId peer in memory.HomeLinks.Entries.Keys)
            _census.Linked(peer, now);
    }

    /// <summary>The hub's count of peers in the home network; null if the hub does not count, or knows only newcomers.</summary>
    public int? HubCount => _isAtMember ? null : _census.HubCount;

    /// <inheritdoc cref="HomeCensus.Count(MonotonicTime, out MonotonicTime?)" />
    /// <remarks>A member's hub knows only that member and newcomers. It can show that home has peers, but not that it is empty.</remarks>
    public HomeCensus.Numbers Count(MonotonicTime now, out MonotonicTime? nextChange)
    {
        HomeCensus.Numbers numbers = _census.Count(now, out nextChange);
        return _isAtMember && numbers.Home < _rules.Threshold ? numbers with { IsKnown = false } : numbers;
    }

    /// <inheritdoc cref="HomeCensus.CountUnreachable" />
    public int CountUnreachable(MonotonicTime now) => _census.CountUnreachable(now);

    /// <summary>Builds the input of the fallback policy.</summary>
    /// <remarks>A peer in fallback that has enough links at home can return even while no hub reports a count.</remarks>
    public FallbackHealth Health(HomeCensus.Numbers numbers, bool isAllowed) => new(
        numbers.IsKnown || (_memory.IsInGlobal && _memory.HomeLinks.Count >= _rules.ReturnThreshold), numbers.Home, numbers.Return,
        isAllowed && !_home.IsGlobal, _memory.HomeLinks.Count > 0, _memory.GlobalLinks.Count > 0);

    public void On(SignalingProtocol.HubJoined joined, MonotonicTime now)
    {
        _isAtMember = joined.IsMember;
        _census.SignalingGained(joined.Description?.Capabilities.Contains(Capabilities.Counts) ?? false, joined.Network == _home, now);
    }

    public void On(SignalingProtocol.HubMoved moved, MonotonicTime now) => _census.Moved(moved.Network == _home, now);

    public void On(NetworkProtocol.PeersCounted counted, MonotonicTime now) => _census.SetWaitingForServer(counted.WaitsWithLeaves, now);

    public void OnHubLost(MonotonicTime now) => _census.SignalingLost(now);

    /// <summary>Handles a signal from the hub, or from a peer through the hub.</summary>
    /// <returns>Whether it concerns home.</returns>
    public bool On(SignalMessage message, MonotonicTime now)
    {
        NetworkName network = message.Network ?? NetworkName.Global;
        if (network == _home)
            OnHomeSignal(message, now);
        else if (network.IsGlobal && message.Kind == SignalKind.PeerDiscovered)
            OnFoundInGlobal(message, now);
        else
            return false;
        return true;
    }

    /// <summary>The links of a network changed.</summary>
    /// <param name="links">The new snapshot.</param>
    /// <param name="isAway">Whether our hub session is in the global network. In that case this peer left home, not the neighbour.</param>
    public void On(LinkTable links, bool isAway, MonotonicTime now)
    {
        if (links.Network == _home)
        {
            foreach (LinkChange change in links.ChangesSince(_memory.HomeLinks))
            {
                if (change is LinkChange.Opened)
                    _census.Linked(change.Entry.Peer, now);
                if (change is LinkChange.Closed)
                    _census.Unlinked(change.Entry.Peer, now);
                if (change is LinkChange.Closed { Closure.Reason: LinkReasons.LeftNetwork } && !isAway)
                    _census.Gone(change.Entry.Peer);      // the peer announced that it left
            }

            _memory.HomeLinks = links;
        }
        else if (links.Network.IsGlobal)
            _memory.GlobalLinks = links;
    }

    private void OnHomeSignal(SignalMessage message, MonotonicTime now)
    {
        switch (message.Kind)
        {
            case SignalKind.NetworkCounts when message.FromSystem && NetworkCountsData.TryRead(message.Data, out NetworkCountsData? counts, out _):
                _census.Counted(_mesh.ManagedIn(_home)?.WithoutRemoved(counts) ?? counts, now);
                break;
            case SignalKind.PeerDiscovered when PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _):
                if (!found.IsHub)
                    OnSeen(found.PeerId, now);
                break;
            case SignalKind.Announce or SignalKind.Offer when message.From is { } here:
                OnSeen(here, now);
                break;
            case SignalKind.Goodbye when message.From is { } leaving:
                _census.Gone(leaving);
                break;
            case SignalKind.PeerDisconnected when PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _):
                _census.Gone(gone.PeerId);
                break;
        }
    }

    private void OnSeen(PeerId peer, MonotonicTime now)
    {
        if (_mesh.ManagedIn(_home)?.Roster.RemovalOf(peer) is null)
            _census.Seen(peer, now);
    }

    // If the hub does not count, the sighting in an announcement identifies a peer of our home network that also fell back.
    private void OnFoundInGlobal(SignalMessage message, MonotonicTime now)
    {
        if (PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _)
            && found.Sighting is { } sighting && sighting.IsOf(_home, _mesh.NetworkSecret, found.PeerId))
            _census.Sighted(found.PeerId, now);
    }
}
