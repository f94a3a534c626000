namespace PeerPigeon.EntityFrameworkCore;

/// <summary>What the senders of each database share. Those of different databases share nothing, so none waits for another.</summary>
internal sealed class SharedDatabases(OutboxEnvironment environment)
{
    /// <summary>All rooms open at once, and would otherwise fill the pool with connections that then stay idle.</summary>
    public DatabaseTurns Registrations { get; } = new(limit: 1);

    public DatabaseTurns Steps { get; } = new(limit: 4);

    public SharedByKey<OutboxPoller> Pollers { get; } = new(() => new OutboxPoller(environment));
}
