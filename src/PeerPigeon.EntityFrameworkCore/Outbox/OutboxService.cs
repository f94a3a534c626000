using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Internal.Composition.Hosting;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs the outbox of a context type, either for one declared mesh or for every room, and finds the sender of a call.</summary>
/// <remarks>It never does both, because a call that has lost its room would then send a tenant's message in the declared mesh.</remarks>
internal sealed class OutboxService<TContext> : BackgroundService, IRoomParticipant
    where TContext : DbContext
{
    private readonly IServiceProvider _root;
    private readonly OutboxEnvironment _environment;
    private readonly MeshRegistry _registry;
    private readonly MeshOutbox<TContext> _unscoped;
    private readonly RoomOutboxes? _rooms;

    // MeshName can name a room, which may open after another one has created this service. A failure is not cached.
    private readonly Lazy<DeclaredOutbox<TContext>> _declared;
    private volatile bool _hasRooms, _hasWarnedOfRoom;

    public OutboxService(IServiceProvider root, OutboxEnvironment environment)
    {
        _root = root;
        _environment = environment;
        _registry = root.GetRequiredService<MeshRegistry>();
        _unscoped = new(this, root);
        _declared = new(CreateDeclared, LazyThreadSafetyMode.PublicationOnly);
        if (Options.UseRooms == true && IsMeshNamed)
            throw new InvalidOperationException($"the outbox of {typeof(TContext).Name} has both UseRooms and a MeshName; remove one of them");
        bool hasOnlyRooms = !IsMeshNamed && _registry.Options.Count == 0;
        if (Options.UseRooms ?? hasOnlyRooms)
            _rooms = new(_registry, environment);
    }

    public TimeProvider Time => _environment.Time;

    private MeshOutboxOptions Options => _environment.Options;

    private bool IsMeshNamed => Options.MeshName != MeshRegistry.DefaultName;

    private IServiceScopeFactory Scopes => _root.GetRequiredService<IServiceScopeFactory>();

    /// <summary>The instance for a service scope. All scopes share one, unless their room matters.</summary>
    public MeshOutbox<TContext> OutboxOf(IServiceProvider scope) => _rooms is null && RoomOf(scope) is null ? _unscoped : new(this, scope);

    /// <summary>Finds the sender of a call, and the scope that has its room: that of the outbox, or else that of the context.</summary>
    /// <exception cref="InvalidOperationException">The call needs a room, and has none or two.</exception>
    public (OutboxSender Sender, IServiceProvider Scope) SenderOf(IServiceProvider scope, DbContext db)
    {
        if (_rooms is null)
            return (_declared.Value, scope);

        IServiceProvider contextScope = ScopeOf(db);
        return (RoomOf(scope), RoomOf(contextScope)) switch
        {
            ({ } own, { } other) when own.Name != other.Name => throw new InvalidOperationException(
                $"this outbox works for the room '{own.Name}', but the {typeof(TContext).Name} for '{other.Name}'; resolve both from one scope"),
            ({ } own, _) => (_rooms.Get(own.Handle), scope),
            (_, { } other) => (_rooms.Get(other.Handle), contextScope),
            _ => throw new InvalidOperationException(
                $"the outbox of {typeof(TContext).Name} sends in rooms, and this call has none; resolve MeshOutbox in a room's handler, in a scope "
                + "that calls CurrentRoom.Select(name), or from MeshRegistry.CreateScope(name). For a single network, declare a mesh"),
        };
    }

    /// <summary>Warns once if a room adds a message for the default mesh, and no option has chosen that.</summary>
    public void WarnOfIgnoredRoom(IServiceProvider scope, DbContext db)
    {
        bool isChosen = _rooms is not null || Options.UseRooms is not null || IsMeshNamed;
        if (isChosen || !_hasRooms || _hasWarnedOfRoom)
            return;
        if ((RoomOf(scope) ?? RoomOf(ScopeOf(db))) is not { } room)
            return;
        _hasWarnedOfRoom = true;
        _environment.Logger.OutboxIgnoresRoom(room.Name, _declared.Value.Mesh.OriginalNetworkName.Value);
    }

    /// <summary>Wakes the sender of a network, whose wire name is given.</summary>
    public void Wake(string network)
    {
        if (_rooms is null)
            _declared.Value.Wake();
        else
            _rooms.Wake(network);
    }

    public Task<HealthCheckResult> CheckAsync(IServiceProvider scope, CancellationToken cancel) =>
        _rooms is null ? _declared.Value.CheckAsync(scope, cancel) : Task.FromResult(_rooms.Report().ToHealth());

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        if (_rooms is null)
            RequireDeclared();
        Tables.RequireInModel<TContext, OutboxMessage>(Scopes, nameof(MeshModelExtensions.AddMeshOutbox));
        return base.StartAsync(cancellationToken);
    }

    Task IRoomParticipant.CheckListedAsync(MeshHandle room, CancellationToken cancellationToken) =>
        _rooms?.Get(room).RequireFormerKeyAsync(cancellationToken) ?? Task.CompletedTask;

    Task<bool> IRoomParticipant.WasDeletedAsync(MeshHandle room, CancellationToken cancellationToken) =>
        _rooms?.Get(room).WasDeletedAsync(cancellationToken) ?? Task.FromResult(false);

    void IRoomParticipant.OnOpening(MeshHandle room)
    {
        _hasRooms = true;
        _rooms?.Add(room);
    }

    Task IRoomParticipant.DeleteAsync(string room, IServiceProvider scope, CancellationToken cancellationToken) =>
        _rooms?.DeleteAsync(room, scope, cancellationToken) ?? Task.CompletedTask;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        _rooms?.RunAsync(stoppingToken) ?? _declared.Value.RunAsync(stoppingToken);

    // A pooled context, or one from a factory or from the application's own code, does not know its scope.
    private IServiceProvider ScopeOf(DbContext db) =>
        db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider ?? _root;

    private CurrentRoom? RoomOf(IServiceProvider scope)
    {
        try
        {
            return scope != _root && scope.GetService<CurrentRoom>() is { IsSelected: true } room ? room : null;
        }
        catch (ObjectDisposedException)
        {
            // The outbox of a declared mesh may be kept beyond its scope, and so may the options of a context.
            return null;
        }
    }

    private void RequireDeclared()
    {
        _ = _declared.Value;
        using IServiceScope scope = Scopes.CreateScope();
        if (Tables.FindWithoutRoom<TContext>(scope.ServiceProvider) is null)
        {
            throw new InvalidOperationException(
                $"{typeof(TContext).Name} needs a room, but its outbox belongs to a declared mesh; set MeshOutboxOptions.UseRooms to true");
        }
    }

    private DeclaredOutbox<TContext> CreateDeclared()
    {
        if (!IsMeshNamed && !_registry.Options.ContainsKey(MeshRegistry.DefaultName))
        {
            throw new InvalidOperationException(
                $"the outbox of {typeof(TContext).Name} has no default mesh; set MeshOutboxOptions.MeshName to a declared mesh, or UseRooms to true");
        }

        // The application may have decorated the default mesh.
        var mesh = (PeerPigeonMesh)_registry.Get(Options.MeshName);
        return new(IsMeshNamed ? mesh : _root.GetRequiredService<IPeerPigeonMesh>(), mesh, _environment, Scopes);
    }
}
