namespace PeerPigeon.Hub;

/// <summary>The result of checking a connection attempt against limits and bans: a lease, or the details of the refusal.</summary>
/// <param name="Lease">The lease; null if the attempt was refused.</param>
/// <param name="Text">The error message for the client.</param>
/// <param name="RetryAfter">How long the client should wait before retrying.</param>
/// <param name="ShouldReport">Whether to publish an event. Events are rate-limited during a flood.</param>
/// <param name="Ban">The ban that this attempt triggered, if any.</param>
internal readonly record struct ConnectResult(
    ConnectionLease? Lease, Refusal Reason, string Text, TimeSpan RetryAfter, bool ShouldReport, HubBan? Ban);
