using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>Reports to the members actor what the hub knows about members: how many there should be, and which have disconnected.</summary>
internal sealed class HubReports(NetworkTopology topology, IActorRef members, ManagedNetwork? managed)
{
    // Up to this size, the hub reports its count without a delay.
    private const int SmallNetwork = 8;

    private bool _hasHub = true;
    private NetworkCountsData? _counts;
    private MembersProtocol.Expect _reported = new(Members: null);

    /// <summary>Whether the hub has introduced every peer of a small network, so that no better choice of links will come.</summary>
    public bool KnowsSmallNetwork => _hasHub && _counts is { Active: > 1 and <= SmallNetwork } counts && PresentPeers == counts.Active - 1;

    private int PresentPeers => topology.State.Known.Values.Count(known => !known.IsAbsent);

    /// <summary>A member's hub knows only newcomers, so its count is not that of the network.</summary>
    public void OnHub(NetworkProtocol.HubAvailability hub)
    {
        _hasHub = hub is { IsGone: false, IsMember: false };
        _counts = null;
        Report();
    }

    /// <summary>Handles a signal of the regular hub, after the topology has.</summary>
    public void OnSignal(SignalMessage message)
    {
        if (message is { Kind: SignalKind.NetworkCounts, FromSystem: true }
            && NetworkCountsData.TryRead(message.Data, out NetworkCountsData? counts, out _))
        {
            _counts = counts;
            topology.OnCount(counts.Active);
        }
        else if (message.Kind == SignalKind.PeerDisconnected && PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _))
            members.Tell(new MembersProtocol.LeftHub(gone.PeerId));
        else if (message.Kind == SignalKind.PeerDiscovered && PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _))
            members.Tell(new MembersProtocol.AtHub(found.PeerId));
        if (message.Kind is SignalKind.NetworkCounts or SignalKind.PeerDiscovered or SignalKind.PeerDisconnected or SignalKind.Goodbye)
            Report();
    }

    /// <summary>Repeats the count for a members actor that restarts.</summary>
    public void Repeat() => members.Tell(_reported);

    /// <summary>Reports the expected number of members if it has changed.</summary>
    /// <remarks>
    /// The hub also counts legacy peers and removed machines, which never announce themselves. A hub without counts shows only that a peer is alone.
    /// </remarks>
    public void Report()
    {
        int? expected = _hasHub ? CountExpected() : null;

        // The first peers of a large network that starts keep their low count for seconds, but the hub introduces others to them.
        bool isSmall = expected <= SmallNetwork && PresentPeers < SmallNetwork;
        if (expected == _reported.Members && isSmall == _reported.IsSmall && ReferenceEquals(_counts, _reported.Counts))
            return;
        _reported = new(expected, _counts) { IsSmall = isSmall };
        members.Tell(_reported);
    }

    private int? CountExpected()
    {
        bool[] areNative = [.. topology.State.Known.Values.Where(known => !known.IsAbsent).Select(known => known.Traits.IsOurs)];
        if (_counts is null)
            return areNative.Contains(true) ? null : 1;

        // The result includes this peer, which the hub does not count as active during its fallback.
        int active = (managed?.WithoutRemoved(_counts) ?? _counts).Active;
        int awaySelf = _counts.AwayIds.Contains(topology.State.Self) ? 1 : 0;
        int legacy = areNative.Count(isNative => !isNative);
        return active + awaySelf - legacy;
    }
}
