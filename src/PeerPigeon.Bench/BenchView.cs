using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Bench;

/// <summary>Shows figures as they come: a table for people, JSON Lines for scripts.</summary>
internal sealed class BenchView(Surroundings around, bool isJson)
{
    private const int LabelWidth = 50;

    private readonly JArray _cases = [];
    private readonly JArray _notes = [];
    private string _kind = "";

    /// <summary>Whether everything was done that was measured; what was not is among the notes.</summary>
    public bool Held { get; private set; } = true;

    /// <param name="what">What is measured, as a sentence begins with it.</param>
    public void Begin(string what)
    {
        if (Machine.Load() is { } load)
            Say($"{what} on {Machine.Describe()}; load {load:0.0} (runnable threads, mean of the last minute)");
        else
            Say($"{what} on {Machine.Describe()}");
    }

    public void Add(BenchCase one)
    {
        JObject json = one.ToJson();
        _cases.Add(json);
        if (isJson)
        {
            WriteLine(EventLine.Of(around.Time, "case", peer: null, [.. json.Properties().Select(field => (field.Name, (JToken?)field.Value))]));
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

    /// <summary>Something that was left out, and why.</summary>
    public void Note(string text)
    {
        _notes.Add(text);
        around.Error.WriteLine(Printable.Of($"pigeon bench: {text}"));
    }

    /// <summary>Something that should have been done and was not: figures of it say little.</summary>
    public void Fault(string text)
    {
        Held = false;
        Note(text);
    }

    /// <param name="seconds">How long each figure was measured; null: until a number of things was done.</param>
    public void End(double? seconds)
    {
        if (isJson)
        {
            WriteLine(EventLine.Of(
                around.Time, "result", peer: null, ("machine", Machine.Describe()), ("load", Machine.Load()), ("seconds", seconds),
                ("cases", _cases), ("notes", _notes)));
            return;
        }

        if (Machine.Load() is not { } load)
            return;
        WriteLine("");
        Say($"load at the end {load:0.0}; above the number of cores, compare ratios within this run only");
    }

    private static int Width(BenchColumn column) => Math.Max(12, column.Title.Length + 2);

    private static string Shown((BenchColumn Column, double? Value) figure) =>
        (figure.Value is { } value ? value.ToString($"N{figure.Column.Digits}", CultureInfo.InvariantCulture) : "-").PadLeft(Width(figure.Column));

    private void Say(FormattableString text)
    {
        if (!isJson)
            WriteLine(text.ToString(CultureInfo.InvariantCulture));
    }

    private void WriteLine(string line)
    {
        around.Out.Write(line);
        around.Out.Write('\n');
        around.Out.Flush();
    }
}
