using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Connects the peers at this peer's own hub, and those in its LAN, to the network. Only this peer may know both them and the members.
/// </summary>
/// <remarks>
/// Newcomers that arrive together may link only with each other while this peer is full. They are therefore probed, one at a time, for their
/// component.
/// </remarks>
internal sealed class Newcomers(NetworkTopology topology, LinkDecisions decisions, IActorClock clock, Random random)
{
    // A peer that cannot be linked, or a leaf that does not need the link, stays in the set for as long as it is connected.
    private const int PromptProbes = 30;
    private static readonly TimeSpan IdleProbeCap = TimeSpan.FromHours(1);

    private readonly SortedSet<PeerId> _unjoined = [];
    private int _probes;
    private ImmutableArray<MemberFact> _members = [];

    /// <summary>Handles a signal from this peer's own hub.</summary>
    public void OnSignal(SignalMessage message)
    {
        if (message.Kind == SignalKind.PeerDiscovered && PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _))
            Add(found.PeerId);
        else if (message.Kind == SignalKind.PeerDisconnected && PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _))
            Remove(gone.PeerId);
    }

    /// <summary>Records a peer that may be in another component.</summary>
    public void Add(PeerId peer)
    {
        _unjoined.Add(peer);
        if (_probes > PromptProbes)
            clock.Cancel("newcomers");
        _probes = 0;
        ScheduleProbe();
    }

    /// <summary>Records that a peer has left, or is in our component although the partial member list does not have it.</summary>
    public void Remove(PeerId peer) => _unjoined.Remove(peer);

    /// <summary>Updates the member list.</summary>
    public void OnMembers(ImmutableArray<MemberFact> members) => _members = members;

    private void ScheduleProbe()
    {
        if (_unjoined.Count > 0 && !clock.IsRunning("newcomers"))
            clock.Once("newcomers", Handshakes.Backoff(topology.Rules.MergeProbe / 4, _probes - PromptProbes, IdleProbeCap), Probe);
    }

    private void Probe()
    {
        _unjoined.ExceptWith(_members.Select(member => member.Id));      // members also connect here when their own hub is gone
        _probes++;
        if (_unjoined.Count > 0 && !topology.IsPassive)
            decisions.Perform(topology.Merge(_unjoined.ElementAt(random.Next(_unjoined.Count))));
        decisions.Arm();
        ScheduleProbe();
    }
}
