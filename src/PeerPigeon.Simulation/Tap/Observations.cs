using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>A frame observed on a link.</summary>
/// <param name="Network">The network that the link's handshake named.</param>
/// <param name="IsBinary">False for text.</param>
internal readonly record struct ObservedFrame(
    Participant Sender, Participant Receiver, NetworkName Network, ReadOnlyMemory<byte> Payload, bool IsBinary);

/// <summary>A message observed between a participant and a hub.</summary>
/// <param name="IsUpward">Whether the hub is the receiver.</param>
/// <param name="Message">The decoded message; null if the codec rejects the bytes.</param>
internal readonly record struct ObservedSignal(
    SimulatedHub Hub, Participant Peer, bool IsUpward, ReadOnlyMemory<byte> Payload, SignalMessage? Message)
{
    /// <summary>Whether the participant had closed the connection before the message came, so that it does not count.</summary>
    public bool IsLate { get; init; }
}
