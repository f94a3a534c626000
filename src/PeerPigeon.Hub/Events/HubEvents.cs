using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// The base type of the events that a hub publishes on its actor system's event stream. <c>hub --json</c> and dashboards subscribe to them.
/// </summary>
/// <param name="At">The time of the event, on the actor system's clock.</param>
internal abstract record HubEvent(DateTimeOffset At);

/// <summary>The hub accepted a client, which now owns its peer id.</summary>
/// <param name="At">The time of the event.</param>
/// <param name="PeerId">The id, in the client's spelling.</param>
internal sealed record SessionOpened(DateTimeOffset At, PeerId PeerId) : HubEvent(At);

/// <summary>A session announced a network, or moved to it.</summary>
/// <param name="At">The time of the event.</param>
/// <param name="PeerId">The id, in the client's spelling.</param>
/// <param name="NetworkName">The network; null when it is unlisted.</param>
internal sealed record SessionEntered(DateTimeOffset At, PeerId PeerId, NetworkName? NetworkName) : HubEvent(At);

/// <summary>An accepted client has disconnected.</summary>
/// <param name="At">The time of the event.</param>
/// <param name="PeerId">The id, in the client's spelling.</param>
/// <param name="NetworkName">Its network; null if that is unlisted or it had none.</param>
/// <param name="Reason">The close reason, the client's or the hub's.</param>
internal sealed record SessionClosed(DateTimeOffset At, PeerId PeerId, NetworkName? NetworkName, string Reason) : HubEvent(At);

/// <summary>A client was banned, automatically for flooding or by the hub's operator.</summary>
/// <param name="At">When the ban began.</param>
/// <param name="Ban">The ban.</param>
internal sealed record ClientBanned(DateTimeOffset At, HubBan Ban) : HubEvent(At);

/// <summary>Another process of a clustered hub became reachable or unreachable, or was removed.</summary>
/// <param name="At">When this process detected the change.</param>
/// <param name="Address">Its address, as <c>HOST:PORT</c>.</param>
/// <param name="State">Its new state.</param>
internal sealed record HubProcessChanged(DateTimeOffset At, string Address, HubProcessState State) : HubEvent(At);

/// <summary>The state of another process of a clustered hub, as seen from this one.</summary>
internal enum HubProcessState
{
    /// <summary>The process is up and reachable.</summary>
    Reachable,

    /// <summary>The process does not respond, but may recover.</summary>
    Unreachable,

    /// <summary>The process has left the cluster or was removed from it. Its clients are disconnected.</summary>
    Gone,
}

/// <summary>
/// The hub refused a connection or a message. It publishes only the first refusal per reason and session, and one refused connection per address and
/// minute. The counters include all refusals.
/// </summary>
/// <param name="At">The time of the event.</param>
/// <param name="Reason">The reason for the refusal.</param>
/// <param name="PeerId">The client's id; null if it gave no valid one.</param>
internal sealed record ClientRejected(DateTimeOffset At, Refusal Reason, PeerId? PeerId) : HubEvent(At);
