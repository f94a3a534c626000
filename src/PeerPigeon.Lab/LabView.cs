using System.Globalization;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Faults;

namespace PeerPigeon.Lab;

/// <summary>Prints the outcome of each step and the final result, as text or as JSON Lines.</summary>
internal sealed class LabView(CliEnvironment env, bool isJson)
{
    /// <param name="plan">The plan that is about to run.</param>
    /// <param name="impairmentMethod">The mechanism that emulates delay and loss; null if there are none.</param>
    public void Begin(LabPlan plan, string? impairmentMethod)
    {
        WriteText($"{plan.Name}{(plan.Description.Length > 0 ? ": " : "")}{Printable.Of(plan.Description)}");
        string routers = plan.Routers.IsEmpty ? "" : $", {Counted.Of(plan.Routers.Length, "router")}";
        if (!plan.Machines.IsEmpty)
            WriteText($"{Counted.Of(plan.Machines.Length, "machine")}{routers}{(impairmentMethod is null ? "" : $"; delay and loss by {impairmentMethod}")}");
    }

    public void Add(StepOutcome outcome)
    {
        if (isJson)
            WriteLine(EventLine.Of(env.Time, "step", peer: null, LabResult.FieldsOf(outcome)));
        WriteText($"{(outcome.Fault is null ? "ok  " : "FAIL")} {outcome.Number,3}  {outcome.Took.TotalSeconds,6:0.0} s  {Printable.Of(outcome.Text)}");
        if (outcome is { Seed: { } seed, Injected.Count: > 0 })
            WriteText($"               --seed {seed} repeats this schedule:");
        foreach (InjectedFault injected in outcome.Injected)
            WriteText($"               {injected}");
        foreach (string line in outcome.Fault?.Split('\n') ?? [])
            WriteText($"               {Printable.Of(line)}");
    }

    public void End(LabResult result)
    {
        if (isJson)
            WriteLine(EventLine.Of(env.Time, "result", peer: null, result.Fields));
        foreach (string violation in result.AllViolations)
            WriteText($"FAIL  {Printable.Of(violation)}");
        if (result.KeptDirectory is { } kept)
            WriteText($"data and state are kept in {Printable.Of(kept)}; they contain keys, so delete them when you are done");
        WriteText($"{(result.Passed ? "passed" : "failed")}: {result.Outcomes.Count(outcome => outcome.Fault is null)} of {Counted.Of(result.Plan.Steps.Length, "step")} in {result.Took.TotalSeconds:0.0} s{result.MessageSummary}");
    }

    private void WriteText(FormattableString line)
    {
        if (!isJson)
            WriteLine(line.ToString(CultureInfo.InvariantCulture));
    }

    private void WriteLine(string line)
    {
        env.Out.Write(line);
        env.Out.Write('\n');
        env.Out.Flush();
    }
}
