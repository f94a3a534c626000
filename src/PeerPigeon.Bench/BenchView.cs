using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Bench;

/// <summary>Prints benchmark results as they arrive, as a table or as JSON Lines.</summary>
internal sealed class BenchView(CliEnvironment env, bool isJson)
{
    private const int LabelWidth = 50;

    private readonly JArray _cases = [];
    private readonly JArray _notes = [];
    private string _kind = "";

    /// <summary>False once a benchmark has reported a failure, such as lost messages. The notes give the details.</summary>
    public bool Passed { get; private set; } = true;

    /// <param name="what">The benchmark's subject, capitalized to start a sentence.</param>
    public void Begin(string what)
    {
        if (MachineInfo.Load() is { } load)
            WriteText($"{what} on {MachineInfo.Describe()}; 1-minute load average {load:0.0}");
        else
            WriteText($"{what} on {MachineInfo.Describe()}");
    }

    public void Add(BenchCase one)
    {
        JObject json = one.ToJson();
        _cases.Add(json);
        if (isJson)
        {
            WriteLine(EventLine.Of(env.Time, "case", peer: null, [.. json.Properties().Select(field => (field.Name, (JToken?)field.Value))]));
            return;
        }

        if (one.Kind != _kind)
        {
            WriteLine("");
            WriteLine(
                string.Concat(
                    one.Kind.PadRight(LabelWidth), string.Concat(one.Figures.Select(figure => figure.Column.Title.PadLeft(Width(figure.Column))))));
        }

        _kind = one.Kind;
        WriteLine(string.Concat(one.Label.PadRight(LabelWidth), string.Concat(one.Figures.Select(Shown))));
    }

    /// <summary>Prints a remark to standard error, such as why a case was skipped, and adds it to the result.</summary>
    public void Note(string text)
    {
        _notes.Add(text);
        env.Error.WriteLine(Printable.Of($"pigeon bench: {text}"));
    }

    /// <summary>Reports a failure that makes the measured values unreliable.</summary>
    public void Fault(string text)
    {
        Passed = false;
        Note(text);
    }

    /// <param name="seconds">How long each value was measured; null if the benchmark runs a fixed number of operations.</param>
    public void End(double? seconds)
    {
        if (isJson)
        {
            WriteLine(EventLine.Of(
                env.Time, "result", peer: null, ("machine", MachineInfo.Describe()), ("load", MachineInfo.Load()), ("seconds", seconds),
                ("cases", _cases), ("notes", _notes)));
            return;
        }

        if (MachineInfo.Load() is not { } load)
            return;
        WriteLine("");
        WriteText($"final load average {load:0.0}; if it exceeds the number of cores, compare only results within this run");
    }

    private static int Width(BenchColumn column) => Math.Max(12, column.Title.Length + 2);

    private static string Shown((BenchColumn Column, double? Value) figure) =>
        (figure.Value is { } value ? value.ToString($"N{figure.Column.Digits}", CultureInfo.InvariantCulture) : "-").PadLeft(Width(figure.Column));

    private void WriteText(FormattableString text)
    {
        if (!isJson)
            WriteLine(text.ToString(CultureInfo.InvariantCulture));
    }

    private void WriteLine(string line)
    {
        env.Out.Write(line);
        env.Out.Write('\n');
        env.Out.Flush();
    }
}
