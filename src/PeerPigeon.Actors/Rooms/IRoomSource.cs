namespace PeerPigeon.Actors;

/// <summary>The application's list of rooms, such as its table of tenants. Register it with <c>AddMeshRooms</c>.</summary>
/// <remarks>Each call gets a new instance from a new service scope, so it can inject a <c>DbContext</c>.</remarks>
/// <example>
/// <code>
/// sealed class Tenants(AppDbContext db) : IRoomSource
/// {
///     public async Task&lt;IReadOnlyDictionary&lt;string, MeshOptions&gt;&gt; ListAsync(CancellationToken cancellationToken) =>
///         await db.Set&lt;Tenant&gt;().ToDictionaryAsync(t => t.Name, t => new MeshOptions { NetworkKey = t.Key }, cancellationToken);
///
///     public Task SetUpAsync(MeshHandle room, CancellationToken cancellationToken)
///     {
///         room.AddHandler("quote", (TopicMessage&lt;int&gt; quantity, CurrentRoom tenant) => $"{tenant.Name}: {quantity.Value * 5} EUR");
///         return Task.CompletedTask;
///     }
/// }
///
/// sealed record Tenant(string Name, string Key);
/// </code>
/// </example>
public interface IRoomSource
{
    /// <summary>Returns all rooms that should be open, by name. A room that is no longer listed closes, and keeps its state.</summary>
    /// <remarks>If the list cannot be read, throw: no room closes then. An empty list closes all of them.</remarks>
    /// <param name="cancellationToken">Cancelled after 30 seconds, or when the host stops.</param>
    Task<IReadOnlyDictionary<string, MeshOptions>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Prepares a room before it connects, usually by adding its handlers. It runs each time the room opens.</summary>
    /// <remarks>
    /// If it throws, the room closes and is opened again later. Its scope has the room, and ends with the call, so handlers must not capture the
    /// source's services.
    /// </remarks>
    /// <param name="room">The room, which the library closes.</param>
    /// <param name="cancellationToken">Cancelled when the room is no longer listed, or the host stops.</param>
    Task SetUpAsync(MeshHandle room, CancellationToken cancellationToken);
}
