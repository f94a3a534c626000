using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The peer scoring messages: reports about neighbours to the network actor, which owns the scores, and its decisions.</summary>
internal static class ScoringProtocol
{
    /// <summary>Reports a neighbour's misbehaviour. Sent by the router, a remote peer actor or any other actor that detects it.</summary>
    /// <param name="Peer">The neighbour that delivered the frame, not the frame's origin.</param>
    /// <param name="Kind">The kind of misbehaviour.</param>
    /// <param name="Times">The number of occurrences since the last report.</param>
    public sealed record Misbehaved(PeerId Peer, Misbehaviour Kind, int Times = 1) : IDeadLetterSuppression;

    /// <summary>Reports how many frames a neighbour was the first to deliver since the last report.</summary>
    public sealed record DeservedWell(PeerId Peer, int Frames) : IDeadLetterSuppression;

    /// <summary>Reports new gossip. Sent every few seconds while gossip arrives.</summary>
    /// <param name="Frames">The number of new broadcasts from other peers since the last report, excluding beacons.</param>
    /// <param name="Bearing">The neighbours that forwarded or announced one of those broadcasts for another origin.</param>
    /// <param name="Own">How many of those broadcasts each neighbour originated.</param>
    public sealed record Yield(int Frames, ImmutableSortedSet<PeerId> Bearing, ImmutableSortedDictionary<PeerId, int> Own) : IDeadLetterSuppression;

    /// <summary>Makes the router start or stop graylisting a neighbour: it neither accepts nor requests that neighbour's gossip.</summary>
    public sealed record Silence(PeerId Peer, bool IsSilenced) : NetworkRouterProtocol.ICommand;
}
