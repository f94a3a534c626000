using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;
using static System.Threading.Tasks.ConfigureAwaitOptions;

namespace PeerPigeon.TestKit;

/// <summary>One run of a host on a machine. It wraps the real <see cref="IHost"/>, so that nothing can stop it cleanly after a crash.</summary>
/// <param name="machine">The machine's name, for errors.</param>
/// <param name="connections">The run's links and hub connections.</param>
/// <param name="ownsProgram">Whether the machine runs the entry point, instead of the test.</param>
[SuppressMessage("Design", "CA1001", Justification = "The cancellation source has no timer.")]
internal sealed class HostRun(string machine, HostConnections connections, bool ownsProgram)
{
    // A Dispose or PostStop that waits for a hung handler must not hang the test.
    private static readonly TimeSpan TeardownTimeout = TimeSpan.FromSeconds(20);

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _crash = new();
    private Wrapper? _host;
    private volatile bool _hasEnded;

    /// <summary>Completes when the host has started.</summary>
    public Task Started => _started.Task;

    public CancellationToken Crashed => _crash.Token;

    public bool HasCrashed => _crash.IsCancellationRequested;

    public bool HasEnded => _hasEnded || HasCrashed || Program is { IsCompleted: true };

    /// <summary>The entry point; null if the test has built the host.</summary>
    public Task? Program { get; private set; }

    /// <summary>Null until the host has been built.</summary>
    public IServiceProvider? Services => _host?.Services;

    /// <summary>Registers the simulated network and the wrapper. The last registration of <see cref="IHost"/> must be the builder's own.</summary>
    public void Register(IServiceCollection services)
    {
        Func<IServiceProvider, object> create = services.LastOrDefault(service => service.ServiceType == typeof(IHost))?.ImplementationFactory
            ?? throw new ArgumentException("these services do not belong to a host; pass those of a host builder", nameof(services));
        services.AddSingleton<IHostNetwork>(connections).AddSingleton<IHost>(provider => _host = new(this, (IHost)create(provider)));
        if (ownsProgram)
            services.AddSingleton<IHostLifetime, NoSignals>();
    }

    /// <summary>Ends the connections when the entry point returns or throws, as the exit of a process does.</summary>
    public Task Watch(Task program)
    {
        _ = program.ContinueWith(_ => connections.Cut(isNoticed: true), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        return Program = program;
    }

    /// <summary>Stops the host as a termination signal does, and waits until it has released its files.</summary>
    public async Task StopAsync()
    {
        if (Program is null)
        {
            await _host!.StopAsync(CancellationToken.None);
            await _host.DisposeAsync();
            return;
        }

        _host!.Lifetime.StopApplication();
        await Program.WaitAsync(_host.Options.ShutdownTimeout + TeardownTimeout, TimeProvider.System, CancellationToken.None);
        await ReleaseAsync();
    }

    /// <summary>Cuts the host off from the network and from the test's requests. It keeps running until <see cref="ReleaseAsync"/>.</summary>
    public void Cut(bool isNoticed)
    {
        // Otherwise the first background service that fails would begin a clean stop.
        _host?.Options.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore;
        connections.Cut(isNoticed);
        _crash.Cancel();
    }

    /// <summary>Frees the threads, sockets and files of a host that has crashed or exited.</summary>
    public async Task ReleaseAsync()
    {
        connections.Cut(isNoticed: true);
        if (_host is { } host)
            await TearDownAsync(host).WaitAsync(TeardownTimeout, TimeProvider.System, CancellationToken.None).ConfigureAwait(SuppressThrowing);
    }

    private async Task TearDownAsync(Wrapper host)
    {
        // Off the caller's thread, because the application's callbacks may block.
        await Task.CompletedTask.ConfigureAwait(ForceYielding);
        if (host.Shutdown is { } shutdown)
            await shutdown.AbortAsync();
        host.Lifetime.StopApplication();
        await host.DisposeAsync();
        // Run() ends with the exception of Wrapper.StopAsync, so that the code after it is skipped.
        await (Program ?? Task.CompletedTask).ConfigureAwait(SuppressThrowing);
    }

    private Task RefuseStop() =>
        ownsProgram ? Task.FromException(new HostAbortedException($"machine '{machine}' has crashed")) : Task.CompletedTask;

    private sealed class Wrapper(HostRun run, IHost host) : IHost, IAsyncDisposable
    {
        private readonly Lock _gate = new();
        private Task? _disposal;

        public IServiceProvider Services => host.Services;

        // These are resolved early, because the provider may be disposed when they are needed.
        public IHostApplicationLifetime Lifetime { get; } = host.Services.GetRequiredService<IHostApplicationLifetime>();

        public HostOptions Options { get; } = host.Services.GetRequiredService<IOptions<HostOptions>>().Value;

        public ShutdownSequence? Shutdown { get; } = host.Services.GetService<ShutdownSequence>();

        public async Task StartAsync(CancellationToken cancellationToken = default)
        {
            await host.StartAsync(cancellationToken);
            run._started.TrySetResult();
        }

        public async Task StopAsync(CancellationToken cancellationToken = default)
        {
            if (run.HasCrashed)
                await run.RefuseStop();
            else if (!run._hasEnded)
                await host.StopAsync(cancellationToken);
            run._hasEnded = true;
        }

        // The container disposes its singletons, and so calls this again from within the host's disposal.
        public ValueTask DisposeAsync()
        {
            if (IsDisposing.Value == this)
                return default;
            lock (_gate)
                return new(_disposal ??= DisposeHostAsync());
        }

        public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

        private static AsyncLocal<Wrapper?> IsDisposing { get; } = new();

        private async Task DisposeHostAsync()
        {
            (run._hasEnded, IsDisposing.Value) = (true, this);
            await Task.CompletedTask.ConfigureAwait(ForceYielding);      // out of the lock
            await ((IAsyncDisposable)host).DisposeAsync();
        }
    }

    /// <summary>Replaces the console lifetime, which would take Ctrl+C away from the test runner.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
