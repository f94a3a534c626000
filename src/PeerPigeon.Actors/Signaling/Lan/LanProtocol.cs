using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Signaling;

/// <summary>The events of the <see cref="LanActor"/>.</summary>
internal static class LanProtocol
{
    /// <summary>Notifies the network actor that a session with a member has opened. It is repeated for each further session.</summary>
    public sealed record Found(PeerId Peer, ImmutableArray<string> Capabilities) : IDeadLetterSuppression;

    /// <summary>Notifies the network actor that the last session with a member has closed.</summary>
    public sealed record Lost(PeerId Peer) : IDeadLetterSuppression;

    /// <summary>Notifies the mesh actor how many members have a session.</summary>
    /// <param name="Peers">The number of members.</param>
    /// <param name="IsSearching">Whether the answers to the first queries may still be on their way.</param>
    public sealed record Counted(int Peers, bool IsSearching) : IDeadLetterSuppression;
}
