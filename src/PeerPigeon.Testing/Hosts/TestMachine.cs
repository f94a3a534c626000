using System.Reflection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>A machine in a <see cref="RealTimeWorld"/>. It has a disk and a line, and runs one .NET host at a time.</summary>
/// <remarks>Await each start, stop or crash of a machine before its next one. Different machines are independent.</remarks>
public sealed class TestMachine
{
    private const string HubKey = "PeerPigeon:SignalingUrl", NameKey = "PeerPigeon:Name", StatePathKey = "PeerPigeon:StatePath";
    private const string RequireManagedKey = "PeerPigeon:RequireManagedNetwork";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly RealTimeWorld _world;
    private readonly MemoryLan _lan;
    private readonly MachineClock _clock = new();
    private readonly Dictionary<string, string?> _settings;
    private volatile HostRun? _run;
    private (Assembly Assembly, Action<IServiceCollection>? Configure)? _program;
    private bool _isRetired;

    internal TestMachine(RealTimeWorld world, string name, MemoryLan lan)
    {
        _world = world;
        Name = name;
        _lan = lan;
        Directory = System.IO.Directory.CreateDirectory(Path.Combine(world.Directory, "machines", name)).FullName;
        _settings = new(StringComparer.OrdinalIgnoreCase)
        {
            [HubKey] = world.Hub.Address.ToString(),
            [NameKey] = name,
            [StatePathKey] = Path.Combine(Directory, "state"),
            ["urls"] = "http://127.0.0.1:0",
        };
    }

    /// <summary>The machine's name.</summary>
    public string Name { get; }

    /// <summary>The machine's disk. Keep the application's own files and SQLite databases here, so that a crash freezes them too.</summary>
    public string Directory { get; }

    /// <summary>
    /// The configuration of the next start, which overrides the program's own. It begins with <c>urls</c>, and with <c>SignalingUrl</c>,
    /// <c>Name</c> and <c>StatePath</c> in the section <c>PeerPigeon</c>.
    /// </summary>
    /// <remarks>
    /// The values also arrive as command-line arguments, so code before <c>Build()</c> can read them. A state path in the program's code is moved
    /// to <c>state</c> in the machine's directory, or to <c>state-NAME</c> for a named mesh.
    /// </remarks>
    public IDictionary<string, string?> Settings => _settings;

    /// <summary>How far the machine's wall clock is ahead, or behind if negative. A change applies at once, and does not affect timers.</summary>
    public TimeSpan ClockOffset
    {
        get => _clock.Offset;
        set => _clock.Offset = value;
    }

    /// <summary>The clock with <see cref="ClockOffset"/>. The meshes use it; for the application, register it as a service.</summary>
    public TimeProvider Time => _clock;

    /// <summary>Whether a host has started, and has neither stopped nor crashed.</summary>
    public bool IsRunning => Running is not null;

    /// <summary>The services of the current host.</summary>
    /// <exception cref="InvalidOperationException">No host is running.</exception>
    public IServiceProvider Services => _run is { HasEnded: false, Services: { } services }
        ? services
        : throw new InvalidOperationException($"machine '{Name}' is not running; start it first", _run?.Failure);

    /// <summary>The default mesh of the current host. A restart replaces it.</summary>
    /// <exception cref="InvalidOperationException">No host is running, or it has no default mesh.</exception>
    public IPeerPigeonMesh Mesh => Services.GetRequiredService<IPeerPigeonMesh>();

    /// <summary>The meshes and rooms of the current host. A restart replaces it.</summary>
    /// <exception cref="InvalidOperationException">No host is running.</exception>
    public MeshRegistry Registry => Services.GetRequiredService<MeshRegistry>();

    internal HostRun? Running => _run is { HasEnded: false, Started.IsCompleted: true } run ? run : null;

    /// <summary>Before the first start, creates a managed network whose first admin is this machine, and requires it in the settings.</summary>
    /// <remarks>Give each further machine an invitation from <see cref="MeshRoster"/> as <c>PeerPigeon:Invitation</c>.</remarks>
    /// <param name="network">The network's name.</param>
    /// <returns>The path of the recovery key.</returns>
    public string CreateNetwork(string network)
    {
        Settings[RequireManagedKey] = bool.TrueString;
        return MeshRoster.CreateNetwork(new MeshOptions
        {
            NetworkName = network,
            Name = Settings[NameKey],
            SignalingUrl = new(Settings[HubKey]!),
            StatePath = Settings[StatePathKey],
        });
    }

    /// <summary>Runs the entry point of a program, and completes when its host has started.</summary>
    /// <remarks>
    /// The content root is the program's project folder, or the test's output directory if that is not found. The setting <c>contentRoot</c>
    /// overrides it. If the program throws during its start, so does this call.
    /// </remarks>
    /// <typeparam name="TProgram">Any type in the program's assembly, usually <c>Program</c>.</typeparam>
    /// <param name="configure">Adds or replaces services, after the program has registered its own.</param>
    /// <exception cref="InvalidOperationException">A host is running already, or the program has returned without starting one.</exception>
    public Task StartAsync<TProgram>(Action<IServiceCollection>? configure = null) => StartAsync(typeof(TProgram).Assembly, configure);

    /// <inheritdoc cref="StartAsync{TProgram}(Action{IServiceCollection})" />
    /// <param name="program">The program's assembly.</param>
    /// <param name="configure">Adds or replaces services, after the program has registered its own.</param>
    public async Task StartAsync(Assembly program, Action<IServiceCollection>? configure)
    {
        ArgumentNullException.ThrowIfNull(program);
        if (program.EntryPoint is null)
            throw new ArgumentException($"{program.GetName().Name} has no entry point; name a type of the program itself", nameof(program));
        await ReleaseEndedAsync();
        HostRun run = BeginRun(ownsProgram: true);
        _program = (program, configure);
        Dictionary<string, string?> settings = new(Settings, StringComparer.OrdinalIgnoreCase);
        settings.TryAdd(HostDefaults.ApplicationKey, program.GetName().Name);
        settings.TryAdd(HostDefaults.ContentRootKey, ContentRoots.Find(program.GetName(), AppContext.BaseDirectory));

        // As arguments, the settings also reach the code that reads them before Build().
        Task main = run.Watch(EntryPoint.RunAsync(program, [.. settings.Select(pair => $"--{pair.Key}={pair.Value}")], builder => builder
            .ConfigureAppConfiguration(configuration => configuration.AddInMemoryCollection(Settings))
            .ConfigureServices(services =>
            {
                configure?.Invoke(services);
                Register(run, services);
            })));
        try
        {
            await Task.WhenAny(run.Started, main).WaitAsync(StartTimeout, TimeProvider.System, CancellationToken.None);
            if (run.Started.IsCompleted)
                return;
            await main;
            throw new InvalidOperationException($"{program.GetName().Name} has returned without starting a host; it has to call Run()");
        }
        catch (TimeoutException late) when (!main.IsCompleted)
        {
            await CrashAsync();
            throw new TimeoutException($"the host on machine '{Name}' has not started within {StartTimeout}; check what it awaits", late);
        }
    }

    /// <summary>Runs the last program again, with the current <see cref="Settings"/>.</summary>
    /// <exception cref="InvalidOperationException">A host is running already, or the machine has not run a program yet.</exception>
    public Task StartAsync() => _program is var (program, configure)
        ? StartAsync(program, configure)
        : throw new InvalidOperationException($"machine '{Name}' has not run a program yet; call StartAsync<Program>()");

    /// <summary>Puts a host that the test builds and starts itself on this machine. Attach a new host after each stop or crash.</summary>
    /// <param name="builder">The result of <c>Host.CreateApplicationBuilder</c> or <c>WebApplication.CreateBuilder</c>.</param>
    /// <exception cref="InvalidOperationException">A host is running already.</exception>
    public void Attach(IHostApplicationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        Register(BeginRun(ownsProgram: false), builder.Services);
        builder.Configuration.AddInMemoryCollection(Settings);
    }

    /// <inheritdoc cref="Attach(IHostApplicationBuilder)" />
    /// <param name="builder">A generic host builder, such as that of Akka.Hosting.TestKit.</param>
    public void Attach(IHostBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        HostRun run = BeginRun(ownsProgram: false);
        builder.ConfigureAppConfiguration(configuration => configuration.AddInMemoryCollection(Settings))
            .ConfigureServices(services => Register(run, services));
    }

    /// <inheritdoc cref="Attach(IHostApplicationBuilder)" />
    /// <param name="builder">The builder in <c>WebApplicationFactory.WithWebHostBuilder</c>, whose server does not serve
    /// <c>ListenOnMesh</c>.</param>
    public void Attach(IWebHostBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        HostRun run = BeginRun(ownsProgram: false);
        foreach ((string key, string? value) in Settings)
            builder.UseSetting(key, value);
        builder.ConfigureAppConfiguration((_, configuration) => configuration.AddInMemoryCollection(Settings))
            .ConfigureServices(services => Register(run, services));
    }

    /// <summary>Creates a client for the HTTP endpoint of this machine's host, which keeps working after a restart.</summary>
    /// <remarks>A request fails with <see cref="HttpRequestException"/> while the machine is down, or if it crashes before it has answered.</remarks>
    public HttpClient CreateClient() => new(new MachineHttpHandler(this)) { BaseAddress = new("http://127.0.0.1/") };

    /// <summary>Stops the host cleanly, as a termination signal does.</summary>
    /// <exception cref="InvalidOperationException">The program has thrown or returned an error code, now or earlier.</exception>
    public async Task StopAsync()
    {
        if (Running is { } run)
            await run.StopAsync();
        await ReleaseCheckedAsync();
    }

    /// <summary>Simulates a crash: the host loses its links at once, and <see cref="Directory"/> keeps the content of that instant.</summary>
    /// <remarks>
    /// Threads cannot be killed, so the host is then disposed. That runs cancellation callbacks, <c>Dispose</c> and <c>PostStop</c>, and
    /// <c>StopAsync</c> only of hosted services that are not disposable. Their writes to <see cref="Directory"/> are undone, but not
    /// those to anything outside it. Code that nothing cancels, or a handler that ignores its token for more than two seconds, can also write inside.
    /// </remarks>
    /// <param name="isNoticed">True if the hub sees the connection close, as when a process dies. False simulates a power failure, which the hub
    /// detects after a minute or two.</param>
    public async Task CrashAsync(bool isNoticed = true)
    {
        if (_run is not { HasEnded: false } run)
            return;
        run.Cut(isNoticed);
        DiskSnapshot disk;
        try
        {
            disk = DiskSnapshot.Take(Directory, Path.Combine(_world.Directory, "snapshots", Name));
        }
        finally
        {
            await ReleaseEndedAsync();
        }

        disk.Restore();
    }

    /// <inheritdoc />
    public override string ToString() => Running?.Services?.GetService<MeshRegistry>() is { } meshes
        ? $"{Name}: " + string.Join("; ", meshes.List().Select(mesh => PeerDescription.Of(mesh.Value, isRunning: true)))
        : $"{Name}: {(IsRunning ? "running" : "not running")} {_run?.Failure?.Message}".TrimEnd();

    internal Task RetireAsync()
    {
        _isRetired = true;
        if (_run is { HasEnded: false } run)
            run.Cut(isNoticed: true);
        return ReleaseCheckedAsync();
    }

    private async Task ReleaseCheckedAsync()
    {
        Exception? failure = _run is { HasCrashed: false, Started.IsCompleted: true } run ? run.Failure : null;
        await ReleaseEndedAsync();
        if (failure is not null)
            throw new InvalidOperationException($"the program on machine '{Name}' has failed: {failure.Message}", failure);
    }

    private async Task ReleaseEndedAsync()
    {
        if (_run is not { HasEnded: true } run)
            return;
        await run.ReleaseAsync();
        // Pooled connections outlive their host, and would keep using files that a crash or the test replaces.
        SqliteConnection.ClearAllPools();
        _run = null;
    }

    private HostRun BeginRun(bool ownsProgram)
    {
        ObjectDisposedException.ThrowIf(_isRetired, _world);
        if (_run is { HasEnded: false })
            throw new InvalidOperationException($"machine '{Name}' already has a host; stop or crash it first, or add another machine");
        HostRun run = new(Name, new HostConnections(_world, this, _lan), ownsProgram);
        _run = run;
        return run;
    }

    private void Register(HostRun run, IServiceCollection services)
    {
        run.Register(services);
        bool requiresManaged = bool.TrueString.Equals(_settings.GetValueOrDefault(RequireManagedKey), StringComparison.OrdinalIgnoreCase);
        services.AddSingleton<IPostConfigureOptions<MeshOptions>>(new MachineOptions(
            Directory, _settings.GetValueOrDefault(StatePathKey), _settings.GetValueOrDefault("PeerPigeon:Invitation"), requiresManaged));
    }
}
