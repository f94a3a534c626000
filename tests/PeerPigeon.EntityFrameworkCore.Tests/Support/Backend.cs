using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A room, and the network that it is opened in.</summary>
public sealed record Tenant(string Name, Database Database, string? Key)
{
    public string Network { get; init; } = Name;

    public bool MayFallBack { get; init; }
}

/// <summary>A replica without a state directory. Each room books the numbers on <c>orders</c>, and sends them back to its till.</summary>
public sealed class Backend(TestMachine machine, Func<string, Database> databaseOf)
{
    public static readonly To Till = To.Name("till");

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private IHost? _host;

    public TestMachine Machine => machine;

    public IServiceProvider Services => _host!.Services;

    public MeshRegistry Rooms => Services.GetRequiredService<MeshRegistry>();

    public WarningLog Warnings { get; } = [];

    public CommandCounter Commands { get; } = new();

    /// <summary>By default it never passes, so another replica takes over only if this one lets it.</summary>
    public TimeSpan LeaseTimeout { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Runs inside the effect of an order, and gets the room's name.</summary>
    public Func<string, Task>? OnOrder { get; set; }

    /// <summary>Registers services before the usual ones.</summary>
    public Action<IServiceCollection>? Configure { get; set; }

    /// <summary>Replaces the short intervals.</summary>
    public Action<MeshOutboxOptions>? ConfigureOutbox { get; set; }

    /// <summary>Replaces the handler of each room.</summary>
    public Action<MeshHandle>? SetUp { get; set; }

    public bool HasDefaultMesh { get; set; }

    public Task StartAsync() => (_host ?? Build()).StartAsync();

    public IHost Build()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        machine.Attach(builder);
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateScopes = true, ValidateOnBuild = true }));
        builder.Logging.AddProvider(Warnings);
        builder.Services.AddAkka("backend", akka =>
        {
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()).WithPeerPigeonRooms(builder.Configuration);
            if (HasDefaultMesh)
                akka.WithPeerPigeon(builder.Configuration);
        });
        Configure?.Invoke(builder.Services);
        if (!builder.Services.Any(service => service.ServiceType == typeof(Store)))
        {
            builder.Services.AddDbContext<Store>(
                (scope, options) => databaseOf(scope.GetRequiredService<CurrentRoom>().Name).Configure(options.AddInterceptors(Commands)));
        }

        builder.Services.AddMeshInbox<Store>(inbox => inbox.ConsumerName = "backend")
            .AddMeshOutbox<Store>(ConfigureOutbox ?? Hasten)
            .AddHealthChecks().AddMeshOutbox<Store>();
        _host = builder.Build();
        return _host;
    }

    public Task<MeshHandle> OpenAsync(Tenant tenant, bool connects = true)
    {
        MeshOptions options = new()
        {
            NetworkName = tenant.Network, AllowGlobalFallback = tenant.MayFallBack, AutoConnect = connects,
        };
        if (tenant.Key is not null)
            options.NetworkKey = tenant.Key;
        return Rooms.OpenAsync(tenant.Name, options, SetUp ?? (room => room.AddHandler("orders", BookAsync)));
    }

    /// <summary>Saves one message for each number, as a web request of the tenant would.</summary>
    public Task<Guid[]> SendAsync(Tenant tenant, IEnumerable<int> numbers, To? to = null, CallOptions? options = null) =>
        UseAsync(tenant, async (outbox, db) =>
        {
            Guid[] ids = [.. numbers.Select(number => outbox.Add(db, to ?? Till, "sales.a", number, options))];
            await db.SaveChangesAsync();
            return ids;
        });

    public async Task<T> UseAsync<T>(Tenant tenant, Func<MeshOutbox<Store>, Store, Task<T>> action)
    {
        await using AsyncServiceScope scope = Services.CreateAsyncScope();
        var outbox = scope.ServiceProvider.GetRequiredService<MeshOutbox<Store>>();
        scope.ServiceProvider.GetRequiredService<CurrentRoom>().Select(tenant.Name);
        return await action(outbox, scope.ServiceProvider.GetRequiredService<Store>());
    }

    public async Task<HealthReportEntry> CheckHealthAsync() =>
        (await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["peerpigeon-outbox"];

    private void Hasten(MeshOutboxOptions outbox)
    {
        outbox.PollInterval = Interval;
        outbox.RetryDelay = 4 * Interval;
        outbox.LeaseTimeout = LeaseTimeout;
    }

    private Task<bool> BookAsync(
        TopicMessage<int> order, CurrentRoom room, Store db, MeshInbox<Store> inbox, MeshOutbox<Store> outbox, CancellationToken cancel)
    {
        return inbox.HandleAsync(db, order, EffectAsync, cancel);

        async Task EffectAsync(CancellationToken token)
        {
            await (OnOrder?.Invoke(room.Name) ?? Task.CompletedTask);
            db.Add(new Booking(order.Value));
            outbox.Add(db, Till, "sales.a", order.Value);
        }
    }
}
