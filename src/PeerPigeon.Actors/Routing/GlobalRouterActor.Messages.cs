using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The messages of <see cref="GlobalRouterActor"/>.</summary>
internal static class GlobalRouterProtocol
{
    /// <summary>A command to the global router.</summary>
    public interface ICommand : IDeadLetterSuppression;

    /// <summary>A publication from a home network with too few peers, not yet stamped with a network. The sender gets the reply.</summary>
    public sealed record Escalated(NetworkRouterProtocol.ICommand Publication) : ICommand, IAwaitsReply;

    /// <summary>A publication that was queued in the global network and may be carried over to home. The sender gets the reply.</summary>
    public sealed record CarriedHome(NetworkRouterProtocol.ICommand Publication) : ICommand, IAwaitsReply;

    /// <summary>Sets the peer's home network.</summary>
    internal sealed record SetHome(NetworkName Home) : ICommand;

    /// <summary>The home network sends its own traffic again. Every publication that it escalated precedes this message.</summary>
    public sealed record EscalationEnded(NetworkName Home) : ICommand;
}
