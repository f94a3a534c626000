using System.Collections.Concurrent;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Tests;

/// <summary>A table of tenants, as the source of rooms. Each room answers the topic <c>where</c> with the room of the handler's scope.</summary>
internal sealed class TenantTable : IRoomSource
{
    public ConcurrentDictionary<string, string?> Keys { get; } = new(StringComparer.Ordinal);

    /// <summary>Runs before each read, and may throw or wait.</summary>
    public Func<CancellationToken, Task> BeforeList { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs in each set-up, and may throw or wait.</summary>
    public Func<MeshHandle, Task> BeforeSetUp { get; set; } = _ => Task.CompletedTask;

    public static TenantTable Of(params string[] tenants)
    {
        TenantTable table = new();
        foreach (string tenant in tenants)
            table.Keys[tenant] = NewKey();
        return table;
    }

    public static string NewKey() => NetworkKey.Create().ToText();

    public async Task<IReadOnlyDictionary<string, MeshOptions>> ListAsync(CancellationToken cancellationToken)
    {
        await BeforeList(cancellationToken);
        return Keys.ToDictionary(tenant => tenant.Key, tenant => new MeshOptions { NetworkKey = tenant.Value }, StringComparer.Ordinal);
    }

    public async Task SetUpAsync(MeshHandle room, CancellationToken cancellationToken)
    {
        await BeforeSetUp(room);
        room.AddHandler("where", (TopicMessage<int> _, CurrentRoom current) => current.Name);
    }
}

/// <summary>A backend that opens the rooms of a <see cref="TenantTable"/> on a simulated machine.</summary>
internal sealed class TenantReplica : ILoggerProvider, ILogger
{
    private TenantReplica(TestMachine machine) => Machine = machine;

    public TestMachine Machine { get; }

    public IHost Host { get; private set; } = null!;

    public MeshRegistry Registry => Host.Services.GetRequiredService<MeshRegistry>();

    /// <summary>The host's log, from the level information.</summary>
    public ConcurrentQueue<string> Lines { get; } = [];

    public IEnumerable<string> OpenRooms => Registry.Rooms.Select(room => room.Name);

    /// <summary>Adds a machine whose rooms have no state directory.</summary>
    public static TestMachine WithoutVolume(RealTimeWorld world, string name)
    {
        TestMachine machine = world.AddMachine(name);
        machine.Settings.Remove("PeerPigeon:StatePath");
        machine.Settings["PeerPigeon:IsTemporary"] = "true";
        return machine;
    }

    /// <param name="machine">Runs the host.</param>
    /// <param name="tenants">Null for a host that opens its rooms itself.</param>
    /// <param name="configure">Adds services.</param>
    /// <param name="hocon">Further settings.</param>
    public static TenantReplica Build(TestMachine machine, TenantTable? tenants, Action<IServiceCollection>? configure = null, string hocon = "")
    {
        TenantReplica replica = new(machine);
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateScopes = true, ValidateOnBuild = true }));
        machine.Attach(builder);
        builder.Logging.AddProvider(replica);
        builder.Services.AddAkka("backend", akka => akka
            .AddHocon(hocon, HoconAddMode.Prepend)
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithPeerPigeonRooms(builder.Configuration));
        if (tenants is not null)
            builder.Services.AddSingleton(tenants).AddMeshRooms<TenantTable>(rooms => rooms.PollInterval = Timeout.InfiniteTimeSpan);
        configure?.Invoke(builder.Services);
        replica.Host = builder.Build();
        return replica;
    }

    /// <inheritdoc cref="Build" />
    public static async Task<TenantReplica> StartAsync(
        TestMachine machine, TenantTable? tenants, Action<IServiceCollection>? configure = null, string hocon = "")
    {
        TenantReplica replica = Build(machine, tenants, configure, hocon);
        await replica.Host.StartAsync();
        return replica;
    }

    public bool HasLogged(string text) => Lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    public async Task StopAsync()
    {
        await Host.StopAsync();
        Host.Dispose();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Lines.Enqueue(formatter(state, exception));

    void IDisposable.Dispose()
    {
    }
}
