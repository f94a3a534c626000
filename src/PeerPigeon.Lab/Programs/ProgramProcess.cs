using System.Diagnostics;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Lab.Programs;

/// <summary>A running peer that has a <c>command</c>. The lab knows its output, its exit code, and what the library reports.</summary>
internal sealed class ProgramProcess : SupervisedProcess
{
    // A shell needs a moment to find that a program is missing, and the start step should report that.
    private static readonly TimeSpan StartFailureTimeout = TimeSpan.FromMilliseconds(300);

    // A runtime takes longer to find that its program is broken. Stopping it earlier would hide that.
    private static readonly TimeSpan MinimumUptime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(500);

    private readonly ShellProcess _shell;
    private readonly ProgramStatus _status;
    private readonly long _startedAt = Stopwatch.GetTimestamp();

    /// <param name="name">Its name in the lab.</param>
    /// <param name="mayExit">Whether an <c>ends</c> step will wait for it. A short program can exit before that step begins.</param>
    /// <param name="eventLog">Records its lifecycle events.</param>
    public ProgramProcess(string name, ShellProcess shell, ProgramStatus status, bool mayExit, LabEventLog eventLog) : base(name, eventLog)
    {
        _shell = shell;
        _status = status;
        eventLog.Add(name, LabEventKind.Ready);
        End = AwaitExitAsync(mayExit, eventLog);
    }

    protected override Task<int> End { get; }

    protected override IEnumerable<int> SignalTargets => _shell.Groups.Select(group => -group);

    /// <inheritdoc cref="ProgramStatus.Find"/>
    public (ReportedMesh? Mesh, string? Fault) FindMesh(string? room) => _status.Find(room);

    /// <summary>Waits briefly for a failure to start, which <see cref="SupervisedProcess.DescribeUnexpectedExit"/> then reports.</summary>
    public Task SettleAsync(CancellationToken stop) => WaitAsync(StartFailureTimeout, stop);

    /// <summary>Waits until it has exited, or has run for long enough to count as started.</summary>
    public Task AwaitMinimumUptimeAsync(CancellationToken stop) =>
        MinimumUptime - Stopwatch.GetElapsedTime(_startedAt) is { Ticks: > 0 } left ? WaitAsync(left, stop) : Task.CompletedTask;

    protected override string? DescribeExit(int code) =>
        ShellProcess.IsStartFailure(code) ? _shell.Output.Explain($"{Name} cannot be started (exit code {code})")
        : ExitKind == LabEventKind.Lost ? _shell.Output.Explain($"{Name} exited unexpectedly with code {code}")
        : null;

    protected override void SendKill() => _shell.Kill();

    protected override void RequestStop() => _shell.Terminate();

    protected override string? CheckStop(int? code) =>
        code is null ? _shell.Output.Explain($"{Name} did not exit in time after SIGTERM")
        : code is ExitCodes.Success or ExitCodes.Terminated || OperatingSystem.IsWindows() ? null
        : _shell.Output.Explain($"{Name} exited with code {code} instead of {ExitCodes.Success} or {ExitCodes.Terminated}");

    protected override ValueTask ReleaseAsync() => _shell.DisposeAsync();

    // For the timeline. It ends before the exit is recorded, so that no event follows that one.
    private async Task RecordNetworksAsync(LabEventLog eventLog)
    {
        string? recorded = null;
        while (await Task.WhenAny(_shell.Exited, Task.Delay(StatusInterval, CancellationToken.None)) != _shell.Exited)
        {
            string? network = _status.FindNetwork();
            if (network is null || network == recorded)
                continue;
            recorded = network;
            eventLog.Add(Name, LabEventKind.Network, network);
        }
    }

    private async Task<int> AwaitExitAsync(bool mayExit, LabEventLog eventLog)
    {
        await RecordNetworksAsync(eventLog);
        int code = await _shell.Exited;
        if (mayExit && ExitKind == LabEventKind.Lost && !ShellProcess.IsStartFailure(code))
            ExitKind = LabEventKind.Ended;
        RecordExit();
        return code;
    }
}
