using Akka.Event;

namespace PeerPigeon.Hub;

/// <summary>
/// Messages from the hub actor to the actor that claims peer ids across the cluster, which replies with <see cref="HubProtocol.Granted"/>.
/// </summary>
internal static class IdProtocol
{
    /// <summary>Requests the id for a session.</summary>
    public sealed record Claim(HubSession Session) : IDeadLetterSuppression;

    /// <summary>The hub has given a session its id.</summary>
    public sealed record Accepted(HubSession Session) : IDeadLetterSuppression;

    /// <summary>A waiting session has proved that it holds the key of its id.</summary>
    public sealed record Proved(HubSession Session) : IDeadLetterSuppression;

    /// <summary>A session has ended, whether or not it owned its id.</summary>
    public sealed record Ended(HubSession Session) : IDeadLetterSuppression;
}
