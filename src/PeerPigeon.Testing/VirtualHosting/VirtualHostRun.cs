using Akka.Actor;
using Akka.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.TestKit;

/// <summary>One run of a <see cref="TestHost"/>, with the steps of <c>RunAsync</c> of a .NET host.</summary>
/// <param name="world">The actor system that prints the log.</param>
internal sealed class VirtualHostRun(VirtualMachine machine, ActorSystem world)
{
    private static readonly TimeSpan KillDelay = TimeSpan.FromSeconds(10), RequestPoll = TimeSpan.FromMilliseconds(10);

    private readonly TaskCompletionSource _stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HostOptions _options = new();
    private IHost? _host;
    private ActorSystem? _system;
    private Task _exited = Task.CompletedTask;
    private int _requests;
    private bool _hasStoppedItself;

    public VirtualMachine Machine => machine;

    /// <summary>Null if the host could not be built.</summary>
    public IServiceProvider? Services => _host?.Services;

    public Task Started { get; private set; } = Task.CompletedTask;

    private TestApplication Application => machine.Application;

    public void Begin(Action<HostApplicationBuilder> configure)
    {
        Started = Application.Begin(() => StartAsync(configure), "the start");
        _exited = Application.Begin(ExitAsync, "the exit");
    }

    public async Task RunInScopeAsync(IServiceProvider services, Func<IServiceProvider, Task> work)
    {
        _requests++;
        try
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            await work(scope.ServiceProvider);
        }
        finally
        {
            _requests--;
        }
    }

    /// <returns>A task that completes when the host has exited or crashed, or is overdue.</returns>
    public Task StopAsync()
    {
        _stopRequested.TrySetResult();
        TimeSpan timeout = _options.ShutdownTimeout == Timeout.InfiniteTimeSpan ? Timeout.InfiniteTimeSpan : _options.ShutdownTimeout + KillDelay;
        return machine.Runtime.TimeProvider.WaitAtMostAsync(Task.WhenAny(_exited, Application.Ended), timeout);
    }

    private async Task StartAsync(Action<HostApplicationBuilder> configure)
    {
        Build(configure);
        IHost host = _host!;
        _options = host.Services.GetRequiredService<IOptions<HostOptions>>().Value;
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() =>
        {
            _hasStoppedItself = !Application.IsStopping;
            _stopRequested.TrySetResult();
        });

        // Running a stream blocks its thread until this actor has started.
        if (_system?.Materializer() is { } materializer)
            await materializer.Supervisor.Ask<ActorIdentity>(new Identify(null), Timeout.InfiniteTimeSpan);

        BackgroundService[] background = [.. host.Services.GetServices<IHostedService>().OfType<BackgroundService>()];
        try
        {
            using CancellationTokenSource limit = new(_options.StartupTimeout, machine.Timers);
            await WithoutRealTimeoutsAsync(host.StartAsync, limit.Token);
        }
        finally
        {
            Array.ForEach(background, Watch);
        }
    }

    private void Build(Action<HostApplicationBuilder> configure)
    {
        HostScheduler.Creating = machine;
        try
        {
            _host = VirtualHostBuilder.Build(machine, world, configure);
            _system = _host.Services.GetService<ActorSystem>();
            if (_system is not null)
                LogSubscriber.Subscribe(_system, "world-log", world.EventStream.Publish);
        }
        finally
        {
            HostScheduler.Creating = null;
        }
    }

    // The host only logs such an exception, and stops.
    private void Watch(BackgroundService service)
    {
        string what = $"the background service {service.GetType().Name} of {machine.Process.Name}";
        machine.Runtime.Failures.Add(RepeatAsync(), what, () => Application.IsStopping && !_hasStoppedItself);

        async Task RepeatAsync() => await (service.ExecuteTask ?? Task.CompletedTask);
    }

    private async Task ExitAsync()
    {
        await Task.Yield();      // until Begin has stored this task
        await Task.WhenAny(Started, _stopRequested.Task);
        if (!Started.IsFaulted)
            await _stopRequested.Task;

        // A host that ends by itself is also killed if it hangs.
        if (!Application.IsStopping)
            _ = machine.Process.Leave();
        if (_host is not { } host)
            return;
        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await Task.WhenAny(Started);

        // The stop repeats the exception of a background service, which has been recorded under its own name by now.
        if (!Started.IsFaulted)
            await Task.WhenAny(Application.Begin(() => StopHostAsync(host), "the stop"));

        // Its Dispose would block the thread until it has terminated.
        if (_system is not null)
            await _system.Terminate();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private async Task StopHostAsync(IHost host)
    {
        using CancellationTokenSource limit = new(_options.ShutdownTimeout, machine.Timers);

        // A web server finishes its requests first.
        while (_requests > 0 && !limit.IsCancellationRequested)
            await Task.Delay(RequestPoll, machine.Timers);
        await WithoutRealTimeoutsAsync(host.StopAsync, limit.Token);
    }

    // The host would start a real timer with these, before its first await. Afterwards the rooms need their values.
    private Task WithoutRealTimeoutsAsync(Func<CancellationToken, Task> step, CancellationToken limit)
    {
        TimeSpan startup = _options.StartupTimeout;
        TimeSpan shutdown = _options.ShutdownTimeout;
        _options.StartupTimeout = Timeout.InfiniteTimeSpan;
        _options.ShutdownTimeout = Timeout.InfiniteTimeSpan;
        Task task = step(limit);
        _options.StartupTimeout = startup;
        _options.ShutdownTimeout = shutdown;
        return task;
    }
}
