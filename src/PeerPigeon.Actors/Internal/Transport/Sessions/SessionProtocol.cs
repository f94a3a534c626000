using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The messages between the actor that runs the sessions and the actors of a network.</summary>
internal static class SessionProtocol
{
    /// <summary>A tunnel of the session has something to send.</summary>
    public sealed record TunnelWritten(Session Session, Tunnel Tunnel) : IDeadLetterSuppression;
}
