using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Managed;
using PeerPigeon.Lab.Report;

namespace PeerPigeon.Lab;

/// <summary>Runs <c>pigeon lab</c>: reads the lab file, executes its steps, stops all processes, and writes the reports.</summary>
internal static class LabVerb
{
    public static async Task<int> RunAsync(LabArguments arguments, CliEnvironment env)
    {
        LabPlan plan = LabFile.Read(arguments.File, arguments.Seed);
        string? report = arguments.Report is { } path ? LabReport.Open(path) : null;
        using StopSignals signals = new(env.Time);
        return await signals.RunAsync(() => RunAsync(plan, report, env.Time, new(env, arguments.Json), signals.Stopping));
    }

    private static async Task<int> RunAsync(LabPlan plan, string? report, TimeProvider time, LabView view, CancellationToken stop)
    {
        DateTimeOffset began = time.GetUtcNow();
        LabEventLog eventLog = new();
        DeliveryTracker tracker = new(plan);
        List<StepOutcome> outcomes = [];
        IReadOnlyList<LabEvent> events;
        string[]? badExits = null;
        await using LabMachines? machines = plan.Machines.IsEmpty ? null : await LabMachines.CreateAsync(plan, eventLog, stop);
        view.Begin(plan, machines?.ImpairmentMethod);
        using LabDirectory directory = new();
        await using (ProcessManager processes = new(plan, tracker, eventLog, machines, report, directory.Path))
        {
            processes.Mark($"times are seconds since {began.UtcDateTime:O}");
            foreach (LabNetwork network in plan.ManagedNetworks)
                await NetworkFounder.CreateAsync(network, plan, processes.Environments, stop);
            using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
            StepRunner run = new(processes, tracker, eventLog, over.Token);
            // Stops at the first failed step, because later steps depend on it.
            for (var index = 0; index < plan.Steps.Length && outcomes.All(outcome => outcome.Fault is null); index++)
            {
                outcomes.Add(await run.RunAsync(index + 1, plan.Steps[index], isLast: index == plan.Steps.Length - 1));
                view.Add(outcomes[^1]);
            }

            events = eventLog.Close();
            await over.CancelAsync();       // stops the periodic senders that are still running
            if (outcomes.All(outcome => outcome.Fault is null))
                badExits = await StopAllAsync(processes, stop);
        }

        LabResult result = new(plan, outcomes, tracker.Violations(), tracker.Totals, eventLog.Now)
        {
            Events = events, Began = began, ImpairmentMethod = machines?.ImpairmentMethod, BadExits = badExits,
        };
        if (!result.Passed && !stop.IsCancellationRequested)
            result = result with { KeptDirectory = directory.Keep() };
        if (report is not null)
            LabReport.Write(report, result);
        view.End(result);
        stop.ThrowIfCancellationRequested();
        return result.Passed ? ExitCodes.Success : ExitCodes.CheckFailed;
    }

    private static async Task<string[]> StopAllAsync(ProcessManager processes, CancellationToken stop)
    {
        try
        {
            return await processes.StopAllAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return [StepRunner.Interrupted];
        }
    }
}
