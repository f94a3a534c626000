using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The messages of a network's actor: joins and leaves from the hub actor, and signals to forward from session actors.</summary>
internal static class NetworkProtocol
{
    public sealed record Join(HubSession Session, Announcement Announcement) : IDeadLetterSuppression
    {
        /// <summary>
        /// Whether an existing member is being registered again, as after an actor restart. It gets only top-up rounds, not the initial sample.
        /// </summary>
        public bool IsRejoin { get; init; }
    }

    /// <summary>Removes a member from the network.</summary>
    /// <param name="Session">The leaving session; ignored if it is not a member.</param>
    /// <param name="Goodbye">The goodbye frame to forward to its contacts first; null if it sent none.</param>
    public sealed record Leave(HubSession Session, ReadOnlyMemory<byte>? Goodbye) : IDeadLetterSuppression;

    /// <summary>One signal to forward.</summary>
    /// <param name="Frame">The frame as the target gets it.</param>
    public readonly record struct Signal(PeerId Target, ReadOnlyMemory<byte> Frame);

    /// <summary>A batch of signals to forward.</summary>
    /// <param name="From">The sending session.</param>
    /// <param name="Signals">The signals, in the order received.</param>
    public sealed record Relay(HubSession From, List<Signal> Signals) : IDeadLetterSuppression
    {
        /// <summary>An optional callback, called with the target's session after each signal is sent.</summary>
        public Action<HubSession>? Sent { get; init; }
    }
}
