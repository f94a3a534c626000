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
    private readonly SortedSet<PeerId> _strangers = [];
    private ImmutableArray<MemberFact> _members = [];

    /// <summary>Handles a signal from this peer's own hub.</summary>
    public void Take(SignalMessage message)
    {
        if (message.Kind == SignalKind.PeerDiscovered && PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _))
        {
            _strangers.Add(found.PeerId);
            AskLater();
        }
        else if (message.Kind == SignalKind.PeerDisconnected && PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _))
            _strangers.Remove(gone.PeerId);
    }

    /// <summary>Updates the member list.</summary>
    public void OnMembers(ImmutableArray<MemberFact> members) => _members = members;

    /// <summary>The peer is already in our component, although it is not in the partial member list.</summary>
    public void OnSameComponent(PeerId peer) => _strangers.Remove(peer);

    private void AskLater()
    {
        if (_strangers.Count > 0 && !clock.IsRunning("newcomers"))
            clock.Once("newcomers", topology.Rules.MergeProbe / 4, Ask);
    }

    private void Ask()
    {
        _strangers.ExceptWith(_members.Select(member => member.Id));      // members also connect here when their own hub is gone
        if (_strangers.Count > 0 && !topology.IsPassive)
            decisions.Perform(topology.Merge(_strangers.ElementAt(random.Next(_strangers.Count))));
        decisions.Arm();
        AskLater();
    }
}
