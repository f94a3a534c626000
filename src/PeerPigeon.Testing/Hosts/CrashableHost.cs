using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors.Hosting;
using static System.Threading.Tasks.ConfigureAwaitOptions;

namespace PeerPigeon.TestKit;

/// <summary>Wraps the real <see cref="IHost"/>, so that nothing can start it or stop it cleanly after a crash.</summary>
internal sealed class CrashableHost(HostRun run, IHost host) : IHost, IAsyncDisposable
{
    private static readonly AsyncLocal<CrashableHost?> Disposing = new();

    private readonly Lock _gate = new();

    // This and the two properties below are resolved early, because the provider may be disposed when they are needed.
    private readonly ShutdownSequence? _meshes = host.Services.GetService<ShutdownSequence>();
    private volatile IHostedService[] _undisposable = [];
    private volatile bool _hasStarted, _hasEnded;
    private Task? _disposal;

    public IHostApplicationLifetime Lifetime { get; } = host.Services.GetRequiredService<IHostApplicationLifetime>();

    public HostOptions Options { get; } = host.Services.GetRequiredService<IOptions<HostOptions>>().Value;

    public IServiceProvider Services => host.Services;

    public bool HasStarted => _hasStarted;

    public bool HasEnded => _hasEnded;

    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        if (!run.MayContinue())
            return;
        await host.StartAsync(cancellationToken);
        _undisposable = [.. Services.GetServices<IHostedService>()
            .Where(service => service is not (IDisposable or IAsyncDisposable or ShutdownSequence or AkkaHostedService))];
        _hasStarted = true;
        run.OnStarted();
    }

    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        if (!run.MayContinue() || _hasEnded)
            return;
        _undisposable = [];
        await host.StopAsync(cancellationToken);
        _hasEnded = true;
    }

    /// <summary>Ends whatever still runs, without a clean stop.</summary>
    public async Task TearDownAsync()
    {
        // Off the caller's thread, because the application's callbacks may block.
        await Task.CompletedTask.ConfigureAwait(ForceYielding);
        if (_meshes is not null)
            await _meshes.AbortAsync();
        Lifetime.StopApplication();
        await DisposeAsync().AsTask().ConfigureAwait(SuppressThrowing);

        // Nothing else would end the threads of these services.
        await Task.WhenAll(_undisposable.Select(async service => await service.StopAsync(new CancellationToken(canceled: true))));
    }

    // The container disposes its singletons, and so calls this again from within the host's disposal.
    public ValueTask DisposeAsync()
    {
        if (Disposing.Value == this)
            return default;
        lock (_gate)
        {
            _disposal ??= DisposeHostAsync();
            return new ValueTask(_disposal);
        }
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private async Task DisposeHostAsync()
    {
        _hasEnded = true;
        Disposing.Value = this;
        await Task.CompletedTask.ConfigureAwait(ForceYielding);      // out of the lock
        await ((IAsyncDisposable)host).DisposeAsync();
    }
}
