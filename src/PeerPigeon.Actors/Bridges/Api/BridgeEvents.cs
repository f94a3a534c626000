using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>An event of a bridge, published on the actor system's event stream.</summary>
internal abstract record BridgeEvent
{
    private BridgeEvent()
    {
    }

    /// <summary>The bridge passed a message to the links of the destination network.</summary>
    /// <param name="From">The source network.</param>
    /// <param name="To">The destination network.</param>
    /// <param name="Trail">The path that the message has taken across bridges.</param>
    public sealed record Relayed(NetworkName From, NetworkName To, BridgeTrail Trail) : BridgeEvent;

    /// <summary>The bridge received a message and did not forward it.</summary>
    /// <param name="From">The source network.</param>
    /// <param name="Reason">Why it was dropped; never <see cref="BridgeVerdict.Relay"/>.</param>
    public sealed record Dropped(NetworkName From, BridgeVerdict Reason) : BridgeEvent;

    /// <summary>The bridge accepted a message, but publishing it in the destination network failed.</summary>
    /// <param name="Code">One of <see cref="MeshErrors"/>.</param>
    /// <param name="Message">A description of the error and how to fix it.</param>
    public sealed record Failed(string Code, string Message) : BridgeEvent;
}
