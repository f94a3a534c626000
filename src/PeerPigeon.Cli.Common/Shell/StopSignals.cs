using System.Runtime.InteropServices;

namespace PeerPigeon.Cli.Shell;

/// <summary>Handles SIGINT and SIGTERM. The first signal requests a graceful shutdown, and the second ends the process immediately.</summary>
internal sealed class StopSignals : IDisposable
{
    /// <summary>The time allowed for a graceful shutdown before the process is ended. The documented limit is five seconds.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(4.5);

    private readonly CancellationTokenSource _stopping = new();
    private readonly IDisposable[] _registrations;
    private readonly ITimer _deadline;
    private readonly Action<int> _exit;
    private readonly TimeSpan _timeout;
    private int _exitCode = -1;

    /// <param name="exit">Ends the process; null for <c>Environment.Exit</c>.</param>
    /// <param name="timeout">How long a clean stop may take; null: <see cref="Deadline"/>.</param>
    /// <param name="service">Replaces the signals. A service gets one at shutdown too, which would count as the second.</param>
    public StopSignals(TimeProvider time, Action<int>? exit = null, TimeSpan? timeout = null, ServiceControl? service = null)
    {
        _timeout = timeout ?? Deadline;
        _exit = exit ?? service?.Exit ?? Environment.Exit;
        _deadline = time.CreateTimer(_ => _exit(ExitCode ?? ExitCodes.Failed), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _registrations = service is not null ? [service.Stopping.Register(() => Raise(ExitCodes.Terminated))] :
        [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, context => OnSignal(context, ExitCodes.Interrupted)),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => OnSignal(context, ExitCodes.Terminated)),
        ];
    }

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>130 or 143 after a signal, otherwise null.</summary>
    public int? ExitCode => Volatile.Read(ref _exitCode) is var code and >= 0 ? code : null;

    /// <summary>Runs a verb, and returns the signal's exit code if a signal cancels it, even during startup.</summary>
    public async Task<int> RunAsync(Func<Task<int>> verb)
    {
        try
        {
            return await verb();
        }
        catch (OperationCanceledException) when (ExitCode is not null)
        {
            return ExitCode.Value;
        }
    }

    public void Dispose()
    {
        foreach (IDisposable registration in _registrations)
            registration.Dispose();
        _deadline.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Handles a stop signal.</summary>
    internal void Raise(int exitCode)
    {
        if (Interlocked.CompareExchange(ref _exitCode, exitCode, -1) >= 0)
        {
            _exit(exitCode);
            return;
        }

        _deadline.Change(_timeout, Timeout.InfiniteTimeSpan);
        _stopping.Cancel();
    }

    private void OnSignal(PosixSignalContext context, int exitCode)
    {
        context.Cancel = true;
        Raise(exitCode);
    }
}
