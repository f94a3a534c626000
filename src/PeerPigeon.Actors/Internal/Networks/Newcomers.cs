using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Tracks the newcomers at this peer's own hub and connects them to the network. Only this peer knows both the newcomers and the members.
/// </summary>
/// <remarks>
/// Newcomers that arrive together may link only with each other while this peer is full. They are therefore probed, one at a time, for their
/// component.
/// </remarks>
internal sealed class Newcomers(NetworkTopology topology, LinkDecisions decisions, IActorClock clock, Random random)
{
    private readonly SortedSet<PeerId> _unjoined = [];
    private ImmutableArray<MemberFact> _members = [];

    /// <summary>Handles a signal from this peer's own hub.</summary>
    public void OnSignal(SignalMessage message)
    {
        if (message.Kind == SignalKind.PeerDiscovered && PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _))
        {
            _unjoined.Add(found.PeerId);
            ScheduleProbe();
        }
        else if (message.Kind == SignalKind.PeerDisconnected && PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _))
            _unjoined.Remove(gone.PeerId);
    }

    /// <summary>Updates the member list.</summary>
    public void OnMembers(ImmutableArray<MemberFact> members) => _members = members;

    /// <summary>The peer is already in our component, although it is not in the partial member list.</summary>
    public void OnSameComponent(PeerId peer) => _unjoined.Remove(peer);

    private void ScheduleProbe()
    {
        if (_unjoined.Count > 0 && !clock.IsRunning("newcomers"))
            clock.Once("newcomers", topology.Rules.MergeProbe / 4, Probe);
    }

    private void Probe()
    {
        _unjoined.ExceptWith(_members.Select(member => member.Id));      // members also connect here when their own hub is gone
        if (_unjoined.Count > 0 && !topology.IsPassive)
            decisions.Perform(topology.Merge(_unjoined.ElementAt(random.Next(_unjoined.Count))));
        decisions.Arm();
        ScheduleProbe();
    }
}
