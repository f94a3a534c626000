using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>What a network is told: by the hub, who is a member; by its members' sessions, what to relay.</summary>
internal static class NetworkProtocol
{
    public sealed record Join(HubSession Session, Announcement Announcement)
    {
        /// <summary>It was a member before, of an actor that is gone. It knows others already, and is introduced to few at a time.</summary>
        public bool IsAgain { get; init; }
    }

    /// <param name="Session">Who leaves; a session that is no member is ignored.</param>
    /// <param name="Goodbye">The frame that its acquaintances get first; null when it said nothing.</param>
    public sealed record Leave(HubSession Session, ReadOnlyMemory<byte>? Goodbye);

    /// <param name="Target">Whom it is for.</param>
    /// <param name="Frame">The frame as the target gets it.</param>
    public readonly record struct Signal(PeerId Target, ReadOnlyMemory<byte> Frame);

    /// <param name="From">Whose signals they are.</param>
    /// <param name="Signals">What it said in one go, in its order.</param>
    public sealed record Relay(HubSession From, List<Signal> Signals)
    {
        /// <summary>Called with a signal's target when it was sent there; null: nobody wants to know.</summary>
        public Action<HubSession>? Sent { get; init; }
    }
}
