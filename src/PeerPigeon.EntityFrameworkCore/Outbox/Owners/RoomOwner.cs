using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>A room. Its rows are in the database that one of its service scopes gets.</summary>
/// <remarks>Its checks of a new row need no connection. The caller may hold the pool's last one, or SQLite's write lock.</remarks>
internal sealed class RoomOwner(MeshHandle room, MeshRegistry registry, OutboxEnvironment environment) : IOutboxOwner
{
    private readonly RoomRows _rows = new(room.Name);
    private volatile Registration? _registration;
    private volatile bool _isDeleted;

    public string Name => room.Name;

    public string Room => _rows.Tag;

    public bool IsEarly => _registration is null;

    public bool MayHaveForeignRows => _registration is { Record.Network: null };

    public bool IsDeleted => _isDeleted;

    private PeerPigeonMesh Peer => (PeerPigeonMesh)room.Mesh;

    public AsyncServiceScope CreateScope() => registry.CreateScope(room);

    public void OnDeleted() => _isDeleted = true;

    public void RequireNetwork(NetworkName home)
    {
        if (_isDeleted)
            throw new InvalidOperationException($"the room '{Name}' has been deleted, so its outbox takes no more messages");
        if (home.IsGlobal && !Peer.IsNetworkConfigured)
        {
            throw new InvalidOperationException(
                $"the outbox of the room '{Name}' does not send to the public network 'global' by default; set the room's NetworkName");
        }

        if (_registration is { Record.Kind: var former } && former > NetworkKinds.Of(Peer, home))
            throw LostKey(former, home);
    }

    public void RequireRelay(DbContext db, IServiceProvider scope)
    {
        string address = DatabaseIdentity.AddressOf(db);
        if (address == _registration?.Address)
            return;
        DbContext own = environment.ContextOf(scope);
        if (!ReferenceEquals(own, db) && DatabaseIdentity.AddressOf(own) != address)
        {
            throw new InvalidOperationException(
                $"this {db.GetType().Name} has another connection string or schema than the one that a scope of the room '{Name}' gets, so the "
                + "message would never be sent; use the context of the room's scope");
        }
    }

    public IQueryable<OutboxMessage> RowsOf(DbContext db, NetworkName home) => _rows.VisibleIn(db, home);

    public async Task RegisterAsync(DbContext db, NetworkName home, CancellationToken cancel)
    {
        RoomRow record = await _rows.RegisterAsync(db, home, NetworkKinds.Of(Peer, home), cancel);
        _registration = new(DatabaseIdentity.AddressOf(db), home, record);
        RequireNetwork(home);
    }

    /// <summary>Keeps a room that has had a key from opening its network to everybody. Without a state directory, only the database knows.</summary>
    /// <exception cref="InvalidOperationException">It has had one.</exception>
    public async Task RequireFormerKeyAsync(CancellationToken cancel)
    {
        NetworkName home = room.Mesh.OriginalNetworkName;
        if (NetworkKinds.Of(Peer, home) != NetworkKind.Open)
            return;
        await using AsyncServiceScope scope = CreateScope();
        if (await _rows.FindKindAsync(environment.ContextOf(scope.ServiceProvider), cancel) is > NetworkKind.Open and var former)
            throw LostKey(former, home);
    }

    /// <summary>Whether the room's record has been deleted since the room has registered, or now belongs to another network.</summary>
    public async Task<bool> WasDeletedAsync(CancellationToken cancel)
    {
        if (_registration is not { Home: var home })
            return false;
        await using AsyncServiceScope scope = CreateScope();
        return !await _rows.IsRecordedInAsync(environment.ContextOf(scope.ServiceProvider), home, cancel);
    }

    private InvalidOperationException LostKey(NetworkKind former, NetworkName home)
    {
        string lacking = former == NetworkKind.Managed ? "its state directory or a new Invitation" : "its NetworkKey";
        return new(
            $"the room '{Name}' has been in a more closed network than '{home}'; open it with {lacking}. To leave that network on purpose, "
            + $"delete the room, or the row '{_rows.Tag}' of the table {RoomRow.Table}");
    }

    /// <summary>The database and the network in which the room has been registered.</summary>
    private sealed record Registration(string Address, NetworkName Home, RoomRow Record);
}
