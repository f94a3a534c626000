using System.Collections.Concurrent;
using System.Diagnostics;
using PeerPigeon.Lab.Machines;
using PeerPigeon.TestKit;

namespace PeerPigeon.Lab.Faults;

/// <summary>Executes a <c>faults</c> step: injects each fault at its time, and undoes it.</summary>
/// <remarks>
/// A start or a stop can take longer than the schedule allows, so a fault waits for the earlier ones that hit the same process. It then still lasts
/// for its whole length. After a failure nothing is undone, because the lab ends.
/// </remarks>
/// <param name="number">The step's number.</param>
internal sealed class FaultInjector(LabStep.InjectFaults step, int number, ProcessManager processes, LabEventLog eventLog)
{
    private const FaultKinds OfProcesses = LabFault.OfPeers | FaultKinds.HubOutage;
    private static readonly TimeSpan OvertimeInterval = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentQueue<InjectedFault> _injected = new();
    private readonly TimeSpan _began = eventLog.Now;

    /// <summary>The faults that have been injected and are over, in the order of the schedule.</summary>
    public IReadOnlyList<InjectedFault> Injected => [.. _injected.OrderBy(injected => injected.Fault.Number)];

    /// <returns>The failure; null if all faults were injected and undone.</returns>
    /// <exception cref="LabException">A process that a fault would hit is not running.</exception>
    public async Task<string?> RunAsync(ConditionPoller poller, CancellationToken stop)
    {
        _ = processes.FindAny(step.Faults.Where(fault => OfProcesses.HasFlag(fault.Kind)).SelectMany(fault => fault.Subjects));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task<string?>[] faults = StartAll(ending.Token);
        try
        {
            string? failure = await poller.HoldsAsync(FindFailure, step.Duration);
            while (failure is null && !faults.All(fault => fault.IsCompleted))
                failure = await poller.HoldsAsync(FindFailure, OvertimeInterval);
            return failure ?? FindFailure();
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(faults);
        }

        string? FindFailure() => StepRunner.JoinFailures(faults.Where(fault => fault.IsCompletedSuccessfully).Select(fault => fault.Result));
    }

    private Task<string?>[] StartAll(CancellationToken stop)
    {
        List<(LabFault Fault, Task<string?> Task)> started = [];
        foreach (LabFault fault in step.Faults)
        {
            Task<string?>[] earlier = [.. started.Where(other => ShareProcess(other.Fault, fault)).Select(other => other.Task)];
            started.Add((fault, RunAsync(fault, earlier, stop)));
        }

        return [.. started.Select(one => one.Task)];

        static bool ShareProcess(LabFault one, LabFault other) =>
            OfProcesses.HasFlag(one.Kind | other.Kind) && one.Subjects.Intersect(other.Subjects, StringComparer.Ordinal).Any();
    }

    private async Task<string?> RunAsync(LabFault fault, Task<string?>[] earlier, CancellationToken stop)
    {
        try
        {
            await WaitUntilAsync(_began + fault.Start, stop);
            string?[] failures = await Task.WhenAll(earlier);
            stop.ThrowIfCancellationRequested();
            if (failures.All(failure => failure is null))
                await InjectAndRecordAsync(fault, stop);
            return null;
        }
        catch (LabException known)
        {
            return $"fault #{fault.Number} ({fault.Kind}): {known.Message}";
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task InjectAndRecordAsync(LabFault fault, CancellationToken stop)
    {
        TimeSpan at = eventLog.Now;
        processes.Mark($"fault #{fault.Number} ({fault.Kind}): {fault.Description}");
        try
        {
            await InjectAsync(fault, at, stop);
            processes.Mark($"fault #{fault.Number} is over");
        }
        finally
        {
            _injected.Enqueue(new(fault, at, eventLog.Now - at));
        }
    }

    private Task InjectAsync(LabFault fault, TimeSpan at, CancellationToken stop) => fault.Kind switch
    {
        FaultKinds.Crash or FaultKinds.HubOutage => CrashAsync(fault, stop),
        FaultKinds.Deployment => DeployAsync(fault, at, stop),
        FaultKinds.Pause => PauseAsync(fault, stop),
        FaultKinds.Partition or FaultKinds.LineOutage => CutAsync(fault, CutDirections.Both, stop),
        FaultKinds.OneWayPartition => CutAsync(fault, CutDirections.Outgoing, stop),
        FaultKinds.SlowLine or FaultKinds.PacketLoss => DegradeAsync(fault, stop),
        _ => throw new UnreachableException($"{fault.Kind}"),
    };

    private async Task CrashAsync(LabFault fault, CancellationToken stop)
    {
        // A kill would hide that the process has already exited.
        if (processes.FindUnexpectedExit() is { } lost)
            throw new LabException(lost);
        await processes.KillAsync(processes.FindAny(fault.Subjects));
        await Task.Delay(fault.Length, stop);
        await processes.StartAgainAsync(fault.Subjects[0], step.Within, number, stop);
    }

    // As in a scenario, a replica whose turn comes after the end of the fault is left alone.
    private async Task DeployAsync(LabFault fault, TimeSpan at, CancellationToken stop)
    {
        foreach ((int index, string name) in fault.Subjects.Index())
        {
            TimeSpan turn = FaultEffects.DeploymentStep * index;
            if (turn >= fault.Length)
                return;
            await WaitUntilAsync(at + turn, stop);
            SupervisedProcess replica = processes.FindAny([name])[0];
            string? failure = await processes.FindFailedStartAsync([replica], stop) ?? await processes.StopAsync(replica, step.Within, stop);
            if (failure is not null)
                throw new LabException(failure);
            await processes.StartAgainAsync(name, step.Within, number, stop);
        }
    }

    private async Task PauseAsync(LabFault fault, CancellationToken stop)
    {
        SupervisedProcess process = processes.FindAny(fault.Subjects)[0];
        process.Freeze();
        await Task.Delay(fault.Length, stop);
        process.Thaw();
    }

    private async Task CutAsync(LabFault fault, CutDirections directions, CancellationToken stop)
    {
        MachineCut cut = new(fault.Subjects, fault.From, directions) { Fault = fault.Number };
        await processes.Machines!.SetCutAsync(cut, isConnected: false);
        await Task.Delay(fault.Length, stop);
        await processes.Machines.SetCutAsync(cut, isConnected: true);
    }

    private async Task DegradeAsync(LabFault fault, CancellationToken stop)
    {
        LineLimit limit = new(fault.BitsPerSecond, fault.Loss);
        foreach (string machine in fault.Subjects)
            processes.Machines!.Lines.AddLimit(machine, limit);
        await Task.Delay(fault.Length, stop);
        foreach (string machine in fault.Subjects)
            processes.Machines!.Lines.RemoveLimit(machine, limit);
    }

    private Task WaitUntilAsync(TimeSpan time, CancellationToken stop) =>
        time - eventLog.Now is { Ticks: > 0 } left ? Task.Delay(left, stop) : Task.CompletedTask;
}
