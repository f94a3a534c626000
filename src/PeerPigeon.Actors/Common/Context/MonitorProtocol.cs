using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The messages for <see cref="MeshContext.Monitor"/>.</summary>
internal static class MonitorProtocol
{
    /// <summary>A problem of this peer may have begun or ended.</summary>
    public sealed record Review : IDeadLetterSuppression;

    /// <summary>A hub that is preferred to the present one cannot be reached.</summary>
    public sealed record ProbeFailed(Uri Hub, string Reason) : IDeadLetterSuppression;

    /// <summary>A peer of an earlier release has been refused a link.</summary>
    public sealed record PeerOutdated(PeerId Peer, string? Agent) : IDeadLetterSuppression;

    /// <summary>A call has addressed a role, and this peer has no roster.</summary>
    public sealed record RoleUnmanaged(string Role) : IDeadLetterSuppression;
}
