using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>Signaling without a hub: routes offers, answers and candidates through members, and picks link candidates from the member list.</summary>
/// <param name="mesh">The identity and settings of the local peer.</param>
/// <param name="topology">Knows whether links are missing.</param>
/// <param name="signals">Handles received signals and discovered peers.</param>
/// <param name="router">Routes signals to members.</param>
/// <param name="random">Chooses among the members.</param>
internal sealed class MeshSignals(
    MeshContext mesh, NetworkTopology topology, HubSignals signals, IActorRef router, Random random)
{
    // The number of peers that a hub introduces initially.
    private const int MaxIntroduced = 8;

    private ImmutableArray<MemberFact> _members = [];
    private bool _isNeeded;

    /// <summary>Handles the loss, return or change of the hub.</summary>
    public void OnHub(NetworkProtocol.HubAvailability hub)
    {
        _isNeeded = hub.IsGone || hub.IsMember;
        signals.OnHub(hub.IsMember);
        IntroduceMembers();
    }

    /// <summary>Updates the member list.</summary>
    public void OnMembers(ImmutableArray<MemberFact> members)
    {
        _members = members;
        IntroduceMembers();
    }

    /// <summary>Introduces random members as link candidates, if links are missing and no hub introduces peers.</summary>
    public void IntroduceMembers()
    {
        if (!_isNeeded || !topology.IsInOverlay || topology.State.Links.Count >= topology.Rules.MinPeers)
            return;

        // A leaf finds its own uplinks. It would refuse the offer, be forgotten, and be introduced again at once.
        bool mayUseLeaves = mesh.Settings.NodeType == NodeType.Leaf;
        MemberFact[] others =
        [
            .. _members.Where(member => !member.IsSuspected && !topology.IsLinked(member.Id))
                .Where(member => mayUseLeaves || !member.Capabilities.Contains(Capabilities.Leaf)),
        ];
        random.Shuffle(others);
        foreach (MemberFact member in others.Take(MaxIntroduced))
            signals.Discover(member.Id, member.Capabilities);
    }

    /// <summary>Routes a signal that no hub can deliver through the members.</summary>
    public void Send(SignalingProtocol.SendSignal unsent)
    {
        byte[] signal = SignalCodec.Encode(SignalMessage.Create(unsent.Kind, unsent.Data));
        if (topology.Links.Any() && unsent.Kind is (SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate)
            && RawJson.TryParse(signal, ProtocolLimits.Default, out RawJson payload, out _))
            router.Tell(new Unicast(unsent.To, UnicastKind.Signal, payload));
        else
            mesh.Counters.Drop(DropReason.SignalingUnavailable);
    }

    /// <summary>Sends a signal of the <see cref="RosterActor"/>.</summary>
    public void Send(RosterProtocol.Signal signal)
    {
        if (signal.ThroughMesh)
        {
            router.Tell(new Unicast(signal.Peer, UnicastKind.Signal, signal.Message.ToJson())
            {
                NeedsSearch = signal.NeedsSearch, AwaitsSearch = signal.AwaitsSearch,
            });
        }
        else
        {
            signals.Send(signal.Peer, SignalKind.Answer, signal.Message.ToJson());
        }
    }

    /// <summary>Handles a signal that was routed through members. Its sender is already verified.</summary>
    public void Receive(PeerId from, RawJson payload)
    {
        if (signals.Roster?.TryReceive(from, payload, throughMesh: true) == true)
            return;
        if (SignalCodec.TryDecode(payload.Utf8, ProtocolLimits.Default, out SignalMessage? message, out _)
            && message.Kind is SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate)
            signals.ReceiveFromMesh(message, from);
        else
            mesh.Counters.Drop(DropReason.MalformedSignal);
    }
}
