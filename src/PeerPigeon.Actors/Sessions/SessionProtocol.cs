using Akka.Event;

namespace PeerPigeon.Actors.Sessions;

/// <summary>The messages to the actor that runs the sessions.</summary>
internal static class SessionProtocol
{
    /// <summary>A tunnel of the session has something to send.</summary>
    public sealed record TunnelWritten(Session Session, Tunnel Tunnel) : IDeadLetterSuppression;
}
