using System.Globalization;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Lab.Report;

/// <summary>Creates the <c>--report</c> directory and writes the JSON, Markdown, HTML and JUnit reports into it.</summary>
internal static class LabReport
{
    /// <summary>Creates the directory. It must be empty, so that files of an earlier run cannot be mistaken for this run's.</summary>
    /// <exception cref="CliException">It cannot be made, or is not empty.</exception>
    public static string Open(string path)
    {
        try
        {
            string full = Directory.CreateDirectory(path).FullName;
            return Directory.EnumerateFileSystemEntries(full).Any()
                ? throw new CliException(
                    ExitCodes.UsageError,
                    $"pigeon lab: --report '{Printable.Brief(path)}' is not empty; specify a new directory, or empty it (see pigeon lab --help)")
                : full;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCodes.UsageError, Printable.Of($"pigeon lab: --report '{Printable.Brief(path)}' cannot be created: {refused.Message}"), refused);
        }
    }

    public static void Write(string directory, LabResult result)
    {
        JObject json = new();
        foreach ((string name, JToken? value) in result.Fields)
            json[name] = value;
        json["outcomes"] = new JArray(
            result.Outcomes.Select(outcome => new JObject(LabResult.FieldsOf(outcome).Select(field => new JProperty(field.Name, field.Value)))));
        Write(directory, "result.json", json.ToString());

        var page = new StringBuilder();
        page.Append(
            CultureInfo.InvariantCulture, $"# {result.Plan.Name}: {(result.Passed ? "passed" : "failed")}\n\n{result.Plan.Description}\n\n");
        page.Append(CultureInfo.InvariantCulture, $"{Counted.Of(result.Plan.Peers.Length, "peer")}, {result.Took.TotalSeconds:0.0} s{result.MessageSummary}\n\n");
        if (result.ImpairmentMethod is { } means)
            page.Append(CultureInfo.InvariantCulture, $"{Counted.Of(result.Plan.Machines.Length, "machine")}; delay and loss by {means}\n\n");
        page.Append("| step | | seconds | |\n|---|---|---|---|\n");
        foreach (StepOutcome outcome in result.Outcomes)
            page.Append(CultureInfo.InvariantCulture, $"| {outcome.Number} | {Cell(outcome.Text)} | {outcome.Took.TotalSeconds:0.0} | {(outcome.Fault is { } fault ? $"**{Cell(fault.Split('\n')[0])}**" : "ok")} |\n");

        // Markdown interprets nothing in an indented block.
        if (result.Outcomes is [.., { Fault: { } last }] && last.Split('\n') is [_, _, ..] lines)
            page.Append('\n').AppendJoin("", lines.Skip(1).Select(line => $"    {Printable.Of(line)}\n"));
        foreach (StepOutcome outcome in result.Outcomes.Where(outcome => outcome.Seed is not null))
        {
            page.Append(CultureInfo.InvariantCulture, $"\nFaults of step {outcome.Number}, with seed {outcome.Seed}:\n\n");
            page.AppendJoin("", outcome.Injected.Select(injected => $"- Fault {injected}\n"));
        }

        foreach (string violation in result.AllViolations)
            page.Append(CultureInfo.InvariantCulture, $"\n**{Cell(violation)}**\n");
        if (result.KeptDirectory is { } kept)
            page.Append(CultureInfo.InvariantCulture, $"\nData and state are kept in {Cell(kept)}\n");
        Write(directory, "report.md", page.ToString());
        Write(directory, "report.html", HtmlReport.Of(result));
        JUnitReport.Of(result).Save(Path.Combine(directory, "junit.xml"));
    }

    // This encoding replaces a lone surrogate, which HOCON escapes can produce, instead of throwing.
    private static void Write(string directory, string name, string text) =>
        File.WriteAllText(Path.Combine(directory, name), text, new UTF8Encoding(false));

    private static string Cell(string text) =>
        string.Concat(Printable.Of(text.ReplaceLineEndings(" ")).Select(c => @"\`*_[<&|~$".Contains(c, StringComparison.Ordinal) ? $@"\{c}" : $"{c}"));
}
