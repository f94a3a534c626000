using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Report;

namespace PeerPigeon.Lab;

/// <summary>Runs <c>pigeon lab</c>: reads the lab file, executes its steps, stops all processes, and writes the reports.</summary>
internal static class LabVerb
{
    public static async Task<int> RunAsync(LabArguments arguments, Surroundings around)
    {
        LabPlan plan = LabFile.Read(arguments.File);
        string? report = arguments.Report is { } path ? LabReport.Open(path) : null;
        using StopSignals signals = new(around.Time);
        return await signals.RunAsync(() => RunAsync(plan, report, around.Time, new(around, arguments.Json), signals.Stopping));
    }

    private static async Task<int> RunAsync(LabPlan plan, string? report, TimeProvider time, LabView view, CancellationToken stop)
    {
        DateTimeOffset began = time.GetUtcNow();
        LabJournal journal = new();
        LabLedger ledger = new(plan);
        List<LabOutcome> outcomes = [];
        IReadOnlyList<LabNote> notes;
        await using LabMachines? machines = plan.Machines.IsEmpty ? null : await LabMachines.CreateAsync(plan, journal, stop);
        view.Begin(plan, machines?.LinesBy);
        await using (LabCast cast = new(plan, ledger, journal, machines, report))
        {
            using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
            LabRun run = new(cast, ledger, journal, over.Token);
            // Stops at the first failed step, because later steps depend on it.
            for (var index = 0; index < plan.Steps.Length && outcomes.All(outcome => outcome.Fault is null); index++)
            {
                outcomes.Add(await run.PlayAsync(index + 1, plan.Steps[index]));
                view.Add(outcomes[^1]);
            }

            notes = journal.Close();
            await over.CancelAsync();       // stops the periodic senders that are still running
        }

        LabResult result = new(plan, outcomes, ledger.Violations(), ledger.Totals, journal.Now)
        {
            Notes = notes, Began = began, LinesBy = machines?.LinesBy
        };
        if (report is not null)
            LabReport.Write(report, result);
        view.End(result);
        return result.Held ? ExitCodes.Done : ExitCodes.DidNotHold;
    }
}
