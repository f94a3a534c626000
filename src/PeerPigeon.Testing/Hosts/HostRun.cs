using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Hosting;
using static System.Threading.Tasks.ConfigureAwaitOptions;

namespace PeerPigeon.TestKit;

/// <summary>One run of a process on a machine. A program may build several hosts, for example one for its migrations.</summary>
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
    private readonly ConcurrentQueue<CrashableHost> _hosts = [];
    private volatile Task? _program;

    /// <summary>Completes when a host has started.</summary>
    public Task Started => _started.Task;

    public CancellationToken Crashed => _crash.Token;

    public bool HasCrashed => _crash.IsCancellationRequested;

    public bool HasEnded => HasCrashed || (ownsProgram ? _program is { IsCompleted: true } : _hosts.Any(host => host.HasEnded));

    /// <summary>Why the entry point has failed, if it has.</summary>
    public Exception? Failure => _program?.Exception?.InnerException;

    /// <summary>Those of the oldest host that has not ended, preferring one that has started; null if there is none.</summary>
    public IServiceProvider? Services => _hosts.Where(host => !host.HasEnded).OrderBy(host => !host.HasStarted).FirstOrDefault()?.Services;

    /// <summary>Registers the simulated network, and wraps the <see cref="IHost"/> that the builder has registered.</summary>
    public void Register(IServiceCollection services)
    {
        Func<IServiceProvider, object> create = services.LastOrDefault(service => service.ServiceType == typeof(IHost))?.ImplementationFactory
            ?? throw new ArgumentException("these services do not belong to a host; pass those of a host builder", nameof(services));
        services.AddSingleton<MachineEnvironment>(connections).AddSingleton<IHost>(provider =>
        {
            CrashableHost host = new(this, (IHost)create(provider));
            _hosts.Enqueue(host);
            MayContinue();
            return host;
        });
        if (ownsProgram)
            services.AddSingleton<IHostLifetime, NoSignals>();
    }

    /// <summary>Ends the connections when the entry point returns or throws, as the exit of a process does.</summary>
    public Task Watch(Task program)
    {
        _ = program.ContinueWith(_ => connections.Cut(isNoticed: true), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        _program = program;
        return program;
    }

    public void OnStarted() => _started.TrySetResult();

    /// <summary>Whether the process is alive. If not, an entry point gets an exception, so that it skips the rest of its code.</summary>
    public bool MayContinue() => HasCrashed && ownsProgram ? throw new HostAbortedException($"machine '{machine}' has crashed") : !HasCrashed;

    /// <summary>Stops the process as a termination signal does.</summary>
    public async Task StopAsync()
    {
        if (_program is not { } program)
        {
            await Task.WhenAll(_hosts.Select(host => host.StopAsync(CancellationToken.None)));
            return;
        }

        TimeSpan timeout = _hosts.Max(host => host.Options.ShutdownTimeout);
        foreach (CrashableHost host in _hosts.Where(host => !host.HasEnded))
            host.Lifetime.StopApplication();
        await Task.WhenAny(program).WaitAsync(
            timeout == Timeout.InfiniteTimeSpan ? timeout : timeout + TeardownTimeout, TimeProvider.System, CancellationToken.None);
    }

    /// <summary>Cuts the process off from the network and from the test's requests. It keeps running until <see cref="ReleaseAsync"/>.</summary>
    public void Cut(bool isNoticed)
    {
        // Otherwise the first background service that fails would begin a clean stop.
        foreach (CrashableHost host in _hosts)
            host.Options.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore;
        connections.Cut(isNoticed);
        _crash.Cancel();
    }

    /// <summary>Frees the threads, sockets and files of a process that has crashed or exited.</summary>
    public async Task ReleaseAsync()
    {
        connections.Cut(isNoticed: true);
        Task released = Task.WhenAll(_hosts.Select(host => host.TearDownAsync()).Append(_program ?? Task.CompletedTask));
        await released.WaitAsync(TeardownTimeout, TimeProvider.System, CancellationToken.None).ConfigureAwait(SuppressThrowing);
    }
}
