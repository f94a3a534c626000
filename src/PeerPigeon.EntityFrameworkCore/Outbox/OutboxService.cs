using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs the outbox of a context type for one declared mesh, for every room, or for both, and finds the sender of a call.</summary>
internal sealed class OutboxService<TContext> : BackgroundService, IRoomParticipant
    where TContext : DbContext
{
    private readonly IServiceProvider _root;
    private readonly OutboxEnvironment _environment;
    private readonly MeshRegistry _registry;
    private readonly SharedDatabases _databases;
    private readonly RoomOutboxes? _rooms;

    // MeshName can name a room, which may open after another one has created this service. A failure is not cached.
    private readonly Lazy<OutboxSender> _declared;
    private volatile bool _hasDeclared;

    public OutboxService(IServiceProvider root, OutboxEnvironment environment)
    {
        _root = root;
        _environment = environment;
        _registry = root.GetRequiredService<MeshRegistry>();
        _databases = new(environment);
        _declared = new(CreateDeclared, LazyThreadSafetyMode.PublicationOnly);
        if (Options.UseRooms == true && IsMeshNamed)
            throw new InvalidOperationException($"the outbox of {typeof(TContext).Name} has both UseRooms and a MeshName; remove one of them");
        if (Options.UseRooms ?? !IsMeshNamed)
            _rooms = new(_registry, _databases, environment);
        _hasDeclared = _rooms is null || (Options.UseRooms is null && _registry.Options.Count > 0);
    }

    public TimeProvider Time => _environment.Time;

    public Func<Guid> NewId => _environment.NewId;

    private MeshOutboxOptions Options => _environment.Options;

    private bool IsMeshNamed => Options.MeshName != MeshRegistry.DefaultName;

    private OutboxSender? Declared => _hasDeclared ? _declared.Value : null;

    private OutboxNetworks<TContext> DeclaredNetworks => ((DeclaredOwner<TContext>)_declared.Value.Owner).Networks;

    private IServiceScopeFactory Scopes => _root.GetRequiredService<IServiceScopeFactory>();

    /// <summary>The instance for a service scope.</summary>
    public MeshOutbox<TContext> OutboxOf(IServiceProvider scope) => new(this, OutboxScope.Of(scope, _root));

    /// <summary>Finds the sender of a call, and the scope that has its room: that of the outbox, or else that of the context.</summary>
    /// <exception cref="InvalidOperationException">The call needs a room, and has none or two.</exception>
    public (OutboxSender Sender, IServiceProvider Scope) SenderOf(OutboxScope scope, DbContext db)
    {
        if (_rooms is null)
            return (_declared.Value, scope.Services);

        OutboxScope ofContext = ScopeOf(db);
        return (scope.Room, ofContext.Room) switch
        {
            ({ } own, { } other) when own.Name != other.Name => throw new InvalidOperationException(
                $"this outbox works for the room '{own.Name}', but the {typeof(TContext).Name} for '{other.Name}'; resolve both from one scope"),
            ({ } own, _) => (_rooms.Get(own.Handle), scope.Services),
            (_, { } other) => (_rooms.Get(other.Handle), ofContext.Services),
            _ when !_hasDeclared => throw new InvalidOperationException(
                $"the outbox of {typeof(TContext).Name} sends in rooms, and this call has none; resolve MeshOutbox in a room's handler, in a scope "
                + "that calls CurrentRoom.Select(name), or from MeshRegistry.CreateScope(name). For a single network, declare a mesh"),
            _ when _registry.FindCallingRoom() is { } room => throw new InvalidOperationException(
                $"a handler of the room '{room.Name}' has called an outbox without a room; resolve MeshOutbox from the room's scope, or set "
                + "MeshOutboxOptions.UseRooms to false to send with the default mesh"),
            _ => (_declared.Value, scope.Services),
        };
    }

    /// <summary>Wakes the sender of a network, whose wire name is given.</summary>
    public void Wake(string network)
    {
        Declared?.Wake();
        _rooms?.Wake(network);
    }

    public async Task<HealthCheckResult> CheckAsync(IServiceProvider scope, CancellationToken cancel)
    {
        OutboxReport declared = Declared is { } outbox
            ? await outbox.CheckAsync(_environment.ContextOf(scope), DeclaredNetworks.FindRefusal(outbox.Home), cancel)
            : OutboxReport.Empty;
        return declared.Plus(_rooms?.Report() ?? OutboxReport.Empty).ToHealth();
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        if (_hasDeclared)
            CheckDeclared();
        Tables.RequireInModel<TContext, OutboxMessage>(Scopes, nameof(MeshModelExtensions.AddMeshOutbox));
        RequireMigration();
        if (Declared is { } declared)
        {
            DeclaredNetworks.RequireProtection(declared.Home);
            declared.Attach();
        }

        return base.StartAsync(cancellationToken);
    }

    Task IRoomParticipant.CheckListedAsync(MeshHandle room, CancellationToken cancellationToken) =>
        _rooms?.OwnerOf(room).RequireFormerKeyAsync(cancellationToken) ?? Task.CompletedTask;

    Task<bool> IRoomParticipant.WasDeletedAsync(MeshHandle room, CancellationToken cancellationToken) =>
        _rooms?.OwnerOf(room).WasDeletedAsync(cancellationToken) ?? Task.FromResult(false);

    void IRoomParticipant.OnOpening(MeshHandle room) => _rooms?.Add(room);

    Task IRoomParticipant.DeleteAsync(string room, IServiceProvider scope, CancellationToken cancellationToken) =>
        _rooms?.DeleteAsync(room, scope, cancellationToken) ?? Task.CompletedTask;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_rooms?.RunAsync(stoppingToken) ?? Task.CompletedTask, Declared?.RunAsync(stoppingToken) ?? Task.CompletedTask);

    // A pooled context, or one from a factory or from the application's own code, does not know its scope.
    private OutboxScope ScopeOf(DbContext db) =>
        OutboxScope.Of(db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider ?? _root, _root);

    // A context that needs a room has no database for a declared mesh.
    private void CheckDeclared()
    {
        using IServiceScope scope = Scopes.CreateScope();
        if (Tables.FindWithoutRoom<TContext>(scope.ServiceProvider) is not null)
        {
            _ = _declared.Value;
            return;
        }

        if (_rooms is null)
        {
            throw new InvalidOperationException(
                $"{typeof(TContext).Name} needs a room, but its outbox belongs to a declared mesh; remove MeshOutboxOptions.MeshName and UseRooms");
        }

        _hasDeclared = false;
    }

    // A database of a room is checked when the room opens, and then only that room fails.
    private void RequireMigration()
    {
        using IServiceScope scope = Scopes.CreateScope();
        if (Tables.FindWithoutRoom<TContext>(scope.ServiceProvider) is { } db && OutboxSchema.TryExtend(db) == SchemaState.Outdated)
            throw OutboxSchema.MissingMigration(db);
    }

    private OutboxSender CreateDeclared()
    {
        if (!IsMeshNamed && !_registry.Options.ContainsKey(MeshRegistry.DefaultName))
        {
            throw new InvalidOperationException(
                $"the outbox of {typeof(TContext).Name} has no default mesh; set MeshOutboxOptions.MeshName to a declared mesh, or UseRooms to true");
        }

        // The application may have decorated the default mesh.
        var mesh = (PeerPigeonMesh)_registry.Get(Options.MeshName);
        DeclaredOwner<TContext> owner = new(mesh, Scopes, isBesideRooms: _rooms is not null);
        return new(IsMeshNamed ? mesh : _root.GetRequiredService<IPeerPigeonMesh>(), mesh, owner, _databases, _environment);
    }
}
