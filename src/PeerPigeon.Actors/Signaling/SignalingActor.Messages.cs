using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>What the actor of the hub connection is told, and what it tells the mesh.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SignalingProtocol
{
    /// <summary>Asks for a change.</summary>
    public interface ICommand;

    /// <summary>A fact.</summary>
    public interface IEvent;

    /// <summary>Reach this hub, announce in this network, and stay.</summary>
    /// <param name="Hub">Its address.</param>
    /// <param name="Network">The network to announce in.</param>
    /// <param name="Home">The home network, by which a native hub counts.</param>
    /// <param name="Unlisted">Whether hubs leave the home network out of their lists.</param>
    public sealed record Connect(Uri Hub, NetworkName Network, NetworkName Home, bool Unlisted) : ICommand;

    /// <summary>Be in this network from now on: at once on a native hub, with a planned gap on one of 1.1.3.</summary>
    public sealed record Move(NetworkName Network) : ICommand;

    /// <summary>Say once more that we are in this network, if the hub was told so.</summary>
    internal sealed record AnnounceAgain(NetworkName Network) : ICommand;

    /// <summary>Say goodbye and close; answered with <see cref="HubLeft"/>.</summary>
    public sealed record Disconnect : ICommand;

    /// <summary>Send this to a peer through the hub.</summary>
    public sealed record SendSignal(PeerId To, NetworkName Network, SignalKind Kind, RawJson Data) : ICommand;

    /// <summary>There is no hub to take this. For who told it.</summary>
    internal sealed record SignalUnsent(SendSignal Signal) : IEvent;

    /// <summary>The hub connection is being opened.</summary>
    public sealed record HubConnecting(Uri Hub) : IEvent;

    /// <summary>The hub accepted us and our announcement went out.</summary>
    /// <param name="Hub">Its address.</param>
    /// <param name="Description">What it says about itself; null on 1.1.3's hub.</param>
    /// <param name="Network">The network that we are in there.</param>
    public sealed record HubJoined(Uri Hub, HubDescription? Description, NetworkName Network) : IEvent
    {
        /// <summary>Whether it is a member's hub for newcomers, which knows nobody else of the network.</summary>
        internal bool IsMember => Description?.Capabilities.Contains(Capabilities.Newcomers) ?? false;
    }

    /// <summary>The session is in this network now, as was asked for; the hub was never lost in between.</summary>
    public sealed record HubMoved(NetworkName Network) : IEvent;

    /// <summary>The hub connection is gone, or could not be opened; another attempt follows after the pause.</summary>
    public sealed record HubLost(Uri Hub, string Reason, TimeSpan Pause) : IEvent
    {
        /// <summary>Whether another process uses this peer's id.</summary>
        public bool IsRivalled { get; init; }

        /// <summary>Whether the address is this peer's own, where it takes newcomers.</summary>
        internal bool IsOwnAddress { get; init; }

        /// <summary>The hub that is tried next; null: the same one.</summary>
        public Uri? Next { get; init; }
    }

    /// <summary>We left on purpose.</summary>
    public sealed record HubLeft : IEvent;

    /// <summary>No longer sent: an actor that begins anew knows its hub.</summary>
    public sealed record HubForgotten : IEvent;

    /// <summary>The hub, or a peer through it, says something.</summary>
    public sealed record SignalHeard(SignalMessage Message) : IEvent;
}
