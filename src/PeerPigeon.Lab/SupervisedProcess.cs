using System.Diagnostics;

namespace PeerPigeon.Lab;

/// <summary>A running process of a lab, and the faults that apply to all of them.</summary>
/// <param name="name">Its name in the lab.</param>
/// <param name="eventLog">Records its lifecycle events.</param>
internal abstract class SupervisedProcess(string name, LabEventLog eventLog) : IAsyncDisposable
{
    private Process? _suspender;        // the shell that keeps it suspended

    /// <summary>Its name in the lab.</summary>
    public string Name => name;

    /// <summary>Whether the process has exited.</summary>
    public bool HasEnded => End.IsCompleted;

    /// <summary>The exit code, once all output is saved.</summary>
    protected abstract Task<int> End { get; }

    /// <summary>The operands of <c>kill</c>: the id of the process, or the negated ids of its process groups.</summary>
    protected abstract IEnumerable<int> SignalTargets { get; }

    /// <summary>How its exit is recorded.</summary>
    protected LabEventKind ExitKind { get; set; } = LabEventKind.Lost;

    public bool IsSuspended => _suspender is not null;

    /// <summary>Describes an unexpected exit; null if the process is running or was expected to exit.</summary>
    public string? DescribeUnexpectedExit() => End.IsCompletedSuccessfully ? DescribeExit(End.Result) : null;

    /// <summary>
    /// Suspends the process until <see cref="Thaw"/>. A helper shell also resumes it if the lab dies, because a suspended process cannot notice that
    /// its parent is gone.
    /// </summary>
    public void Freeze()
    {
        if (_suspender is not null)
            return;
        string targets = string.Join(' ', SignalTargets.Select(target => FormattableString.Invariant($"{target}")));
        _suspender = Shell($"trap '' HUP INT TERM; kill -s STOP -- {targets}; echo; read line; kill -s CONT -- {targets}");
        _suspender.StandardOutput.ReadLine();
        eventLog.Add(Name, LabEventKind.Frozen);
    }

    /// <summary>Resumes a suspended process.</summary>
    public void Thaw()
    {
        if (_suspender is null)
            return;
        _suspender.StandardInput.Close();
        _suspender.WaitForExit();
        _suspender.Dispose();
        _suspender = null;
        eventLog.Add(Name, LabEventKind.Thawed);
    }

    /// <summary>Kills the process.</summary>
    public void Kill()
    {
        if (ExitKind == LabEventKind.Lost)
            ExitKind = LabEventKind.Killed;
        SendKill();
    }

    /// <summary>Stops the process gracefully.</summary>
    /// <returns>The failure; null if it exited in time with the expected code.</returns>
    public async Task<string?> StopAsync(TimeSpan within, CancellationToken stop)
    {
        ExitKind = LabEventKind.Stopped;
        Thaw();
        RequestStop();
        return CheckStop(await WaitAsync(within, stop) ? await End : null);
    }

    /// <summary>Marks an exit as expected, and returns whether it happens in time.</summary>
    public Task<bool> HasEndedAsync(TimeSpan within, CancellationToken stop)
    {
        ExitKind = LabEventKind.Ended;
        return WaitAsync(within, stop);
    }

    /// <summary>Kills the process if it is running, and waits until all its output is read.</summary>
    public async ValueTask DisposeAsync()
    {
        Kill();
        Thaw();
        await End;
        await ReleaseAsync();
    }

    /// <summary>Runs a script. Signals are sent by name through a shell, because their numbers differ between systems.</summary>
    protected static Process Shell(FormattableString script) =>
        Process.Start(new ProcessStartInfo("/bin/sh", ["-c", FormattableString.Invariant(script)])
        {
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true
        })!;

    /// <summary>Waits for the exit, and returns whether it happened in time.</summary>
    protected async Task<bool> WaitAsync(TimeSpan within, CancellationToken stop)
    {
        await Task.WhenAny(End, Task.Delay(within, stop));
        stop.ThrowIfCancellationRequested();
        return HasEnded;
    }

    protected void RecordExit() => eventLog.Add(Name, ExitKind);

    /// <summary>Describes an exit with this code; null if it was expected.</summary>
    protected abstract string? DescribeExit(int code);

    protected abstract void SendKill();

    protected abstract void RequestStop();

    /// <summary>Describes a failed stop; null if it succeeded.</summary>
    /// <param name="code">The exit code; null if the process is still running.</param>
    protected abstract string? CheckStop(int? code);

    protected abstract ValueTask ReleaseAsync();
}
