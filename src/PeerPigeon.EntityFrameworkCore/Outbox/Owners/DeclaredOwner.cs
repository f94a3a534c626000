using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>A declared mesh. Its rows are in the database that a new service scope gets.</summary>
/// <param name="mesh">The mesh.</param>
/// <param name="scopes">Creates its scopes.</param>
/// <param name="isBesideRooms">Whether the rooms send their own rows, which may be in the same table.</param>
internal sealed class DeclaredOwner<TContext>(PeerPigeonMesh mesh, IServiceScopeFactory scopes, bool isBesideRooms) : IOutboxOwner
    where TContext : DbContext
{
    private readonly OutboxDatabases<TContext> _databases = new(scopes);

    public string? Name => null;

    public string? Room => null;

    public bool IsEarly => false;

    public bool MayHaveForeignRows => true;

    public bool IsDeleted => false;

    public OutboxNetworks<TContext> Networks { get; } = new(mesh, scopes);

    public AsyncServiceScope CreateScope() => scopes.CreateAsyncScope();

    public void RequireNetwork(NetworkName home) => Networks.Require(home);

    public void RequireRelay(DbContext db, IServiceProvider scope) => _databases.RequireRelay(db);

    // Until a row of an earlier release is converted, only its network shows that no room has added it.
    public IQueryable<OutboxMessage> RowsOf(DbContext db, NetworkName home) => isBesideRooms
        ? db.AllRows<OutboxMessage>().Where(row => row.Room == null && (row.Layout != null || row.Network == home.WireName))
        : db.AllRows<OutboxMessage>();

    public async Task RegisterAsync(DbContext db, NetworkName home, CancellationToken cancel)
    {
        await _databases.MarkAsync(db, cancel);
        Networks.Require(home);
        await Networks.RememberAsync(db, home, cancel);
    }
}
