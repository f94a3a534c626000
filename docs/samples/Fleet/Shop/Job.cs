namespace Fleet;

/// <summary>Repeats a task, each time in a new scope. A failure is logged and retried, because it must not stop the tills.</summary>
internal abstract class Job(IServiceScopeFactory scopes, FleetSettings settings, ILogger logger) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected FleetSettings Settings => settings;

    protected abstract Task RunAsync(IServiceProvider services, CancellationToken stop);

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            TimeSpan delay = Interval;
            try
            {
                await using AsyncServiceScope scope = scopes.CreateAsyncScope();
                await RunAsync(scope.ServiceProvider, stoppingToken);
            }
            catch (Exception error)
            {
                stoppingToken.ThrowIfCancellationRequested();
                delay = settings.RetryDelay;
                logger.LogWarning(error, "The job failed, and runs again in {Delay}", delay);
            }

            await Task.Delay(delay, stoppingToken);
        }
    }
}
