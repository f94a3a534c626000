using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The commands of the <see cref="SignalingActor"/>, and the events that it sends to the mesh.</summary>
internal static partial class SignalingProtocol
{
    /// <summary>A command to the signaling actor.</summary>
    public interface ICommand : IDeadLetterSuppression;

    /// <summary>An event from the signaling actor.</summary>
    public interface IEvent : IDeadLetterSuppression;

    /// <summary>Connects to this hub, announces this peer in a network, and stays connected.</summary>
    /// <param name="Hub">Its address.</param>
    /// <param name="Network">The network to announce in.</param>
    /// <param name="Home">The home network, by which a native hub counts.</param>
    /// <param name="Unlisted">Whether hubs leave the home network out of their lists.</param>
    public sealed record Connect(Uri Hub, NetworkName Network, NetworkName Home, bool Unlisted) : ICommand;

    /// <summary>Moves the session to another network: immediately on a native hub, and by a delayed reconnect on a 1.1.3 hub.</summary>
    public sealed record Move(NetworkName Network) : ICommand;

    /// <summary>Replaces the configured hubs. The connection moves once a better one has answered.</summary>
    internal sealed record SetHubs(ImmutableArray<Uri> Hubs) : ICommand;

    /// <summary>Repeats the announcement, if this peer is announced in this network.</summary>
    internal sealed record AnnounceAgain(NetworkName Network) : ICommand;

    /// <summary>Say goodbye and close; answered with <see cref="HubLeft"/>.</summary>
    public sealed record Disconnect : ICommand;

    /// <summary>Send this to a peer through the hub.</summary>
    public sealed record SendSignal(PeerId To, NetworkName Network, SignalKind Kind, RawJson Data) : ICommand;

    /// <summary>Returns a signal to its sender because no hub is connected.</summary>
    internal sealed record SignalUnsent(SendSignal Signal) : IEvent;

    /// <summary>The hub connection is being opened.</summary>
    public sealed record HubConnecting(Uri Hub) : IEvent;

    /// <summary>The hub accepted us and our announcement went out.</summary>
    /// <param name="Hub">Its address.</param>
    /// <param name="Description">The hub's description; null for a 1.1.3 hub.</param>
    /// <param name="Network">The network in which this peer was announced.</param>
    public sealed record HubJoined(Uri Hub, HubDescription? Description, NetworkName Network) : IEvent
    {
        /// <summary>Whether it is a member's hub for newcomers, which knows no other members.</summary>
        internal bool IsMember => Description?.Capabilities.Contains(Capabilities.Newcomers) ?? false;
    }

    /// <summary>The session has moved to the requested network without losing the hub.</summary>
    public sealed record HubMoved(NetworkName Network) : IEvent;

    /// <summary>The hub connection is gone, or could not be opened; another attempt follows after the pause.</summary>
    public sealed record HubLost(Uri Hub, string Reason, TimeSpan Pause) : IEvent
    {
        internal HubLoss Cause { get; init; }

        /// <summary>The hub that is tried next; null: the same one.</summary>
        public Uri? Next { get; init; }
    }

    /// <summary>Reply to <see cref="Disconnect"/>: the hub connection is closed.</summary>
    public sealed record HubLeft : IEvent;

    /// <summary>A signal arrived from the hub, or from a peer through the hub.</summary>
    public sealed record SignalHeard(SignalMessage Message) : IEvent;
}
