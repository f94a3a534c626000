using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>A help action that prints the standard help, followed by extra sections such as examples and exit codes.</summary>
internal sealed class HelpWithSections : SynchronousCommandLineAction
{
    /// <summary>The exit code section that every help page includes.</summary>
    public static readonly (string Title, IReadOnlyList<string> Lines) Exits = (
        "Exit codes",
        [
            $"{ExitCodes.Success}    done",
            $"{ExitCodes.Failed}    failed while running",
            $"{ExitCodes.UsageError}    unusable arguments",
            $"{ExitCodes.CheckFailed}    a check or a scenario failed",
            $"{ExitCodes.Interrupted}  stopped by SIGINT",
            $"{ExitCodes.Terminated}  stopped by SIGTERM",
        ]);

    private static readonly string[] Collector =
    [
        "OTEL_EXPORTER_OTLP_ENDPOINT  a collector for metrics, traces and logs; the other OTEL_* variables also apply (docs/operate/telemetry.md)",
    ];

    private readonly HelpAction _standard;
    private readonly IReadOnlyList<(string Title, IReadOnlyList<string> Lines)> _rootSections;

    public HelpWithSections(HelpAction standard, IReadOnlyList<(string Title, IReadOnlyList<string> Lines)> rootSections)
    {
        _standard = standard;
        _standard.MaxWidth = 100;
        _rootSections = rootSections;
    }

    public override bool ClearsParseErrors => true;

    /// <summary>The section on environment variables for a long-running verb.</summary>
    public static (string Title, IReadOnlyList<string> Lines) Environment(params IReadOnlyList<string> own) =>
        ("Environment", [.. own, .. Collector]);

    public override int Invoke(ParseResult parseResult)
    {
        TextWriter output = parseResult.InvocationConfiguration.Output;
        int code = parseResult.CommandResult.Command is RootCommand ? WriteGrouped(parseResult) : _standard.Invoke(parseResult);
        foreach ((string title, IReadOnlyList<string> lines) in (parseResult.CommandResult.Command as Verb)?.Sections ?? _rootSections)
        {
            output.WriteLine($"{title}:");
            foreach (string line in lines)
                output.WriteLine(line.Length == 0 ? "" : $"  {line}");
            output.WriteLine();
        }

        return code;
    }

    // System.CommandLine has no public way to change the layout, so its text is rearranged.
    private int WriteGrouped(ParseResult parseResult)
    {
        TextWriter output = parseResult.InvocationConfiguration.Output;
        using StringWriter standard = new();
        parseResult.InvocationConfiguration.Output = standard;
        int code = _standard.Invoke(parseResult);
        parseResult.InvocationConfiguration.Output = output;
        CommandGroups.Write(standard.ToString().Split(standard.NewLine), output);
        return code;
    }
}
