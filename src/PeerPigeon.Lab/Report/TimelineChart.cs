using System.Globalization;
using System.Xml.Linq;
using static PeerPigeon.Lab.Report.Markup;

namespace PeerPigeon.Lab.Report;

/// <summary>Draws the SVG timeline of the HTML report: a row for each process and a marker for each step.</summary>
internal sealed class TimelineChart(LabResult result)
{
    private const int Width = 1000, Left = 132, Right = 14, Top = 30, Row = 22, Bar = 12, Bottom = 24;
    private const int Hues = 6;
    private const int MinGap = 16;        // between two step numbers
    private const double CharacterWidth = 5.2;      // of the label inside a bar
    private static readonly double[] Ticks = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 7200, 36_000];

    private readonly double _seconds = Math.Max(0.1, result.StepsDuration.TotalSeconds);
    private readonly ILookup<string, LabEvent> _events = result.Events.ToLookup(entry => entry.Name, StringComparer.Ordinal);

    /// <summary>The CSS class for the colour of a network; an empty name gives the colour of hubs.</summary>
    public static string ColorClass(LabPlan plan, string network) => network switch
    {
        "" => "hue-hub",
        "global" => "hue-global",
        _ => $"hue-{Math.Max(0, plan.Networks.IndexOf(network)) % Hues}",
    };

    public XElement Draw()
    {
        string[] names = result.Plan.Machines.IsEmpty
            ? [.. result.Plan.Hubs.Select(hub => hub.Name), .. result.Plan.Peers.Select(peer => peer.Name)]
            : [.. result.Plan.Machines.SelectMany(machine => machine.Runs.Prepend(machine.Name))];
        int height = Top + names.Length * Row + Bottom;
        return Element(
            "svg",
            At("viewBox", $"0 0 {Width} {height}"), At("role", "img"), At("aria-label", "What happened to each process, second by second"),
            Scale(height - Bottom), Steps(height - Bottom), names.SelectMany((name, row) => Draw(name, Top + row * Row)));
    }

    private IEnumerable<XElement> Scale(int bottom)
    {
        double tick = Ticks.FirstOrDefault(tick => _seconds / tick <= 12, Ticks[^1]);
        for (var at = 0; at * tick <= _seconds; at++)
            yield return Label("tick", X(at * tick), bottom + 16, string.Create(CultureInfo.InvariantCulture, $"{at * tick:0.#} s"));
    }

    private IEnumerable<XElement> Steps(int bottom)
    {
        double last = double.NegativeInfinity;
        foreach (StepOutcome step in result.Outcomes)
        {
            double x = X(step.At.TotalSeconds);
            string kind = step.Fault is null ? "step" : "step bad";
            yield return Element(
                "line", Class(kind), At("x1", x), At("x2", x), At("y1", Top - 8), At("y2", bottom),
                Element("title", $"{step.Number}: {StepDescriptions.Of(result.Plan.Steps[step.Number - 1])}"));
            if (x - last < MinGap && step.Fault is null)
                continue;
            last = x;
            yield return Label(kind, x, Top - 12, $"{step.Number}");
        }
    }

    private IEnumerable<XElement> Draw(string name, int y)
    {
        bool isMachine = result.Plan.Machines.Any(machine => machine.Name == name);
        LabPeer? peer = result.Plan.Peers.FirstOrDefault(peer => peer.Name == name);
        yield return Label(isMachine ? "name machine" : "name", Left - 10, y + Row / 2 + 4, name);
        foreach (TimelineSpan span in TimelineSpans.Of(_events[name], result.StepsDuration))
        {
            double from = X(span.From.TotalSeconds), width = Math.Max(1.5, X(span.To.TotalSeconds) - from);
            string state = span.State switch
            {
                SpanState.Cut => "cut",
                SpanState.Frozen => "frozen",
                SpanState.Running when peer?.Program.Command is not null => ColorClass(result.Plan, peer.Network.Value),
                SpanState.Running when span.Detail.Length > 0 || peer is null => ColorClass(result.Plan, span.Detail),
                _ => "starting",
            };
            yield return Element(
                "rect", Class(span.Build.Length > 0 ? $"{state} pale" : state), At("x", from), At("y", y + (Row - Bar) / 2), At("width", width), At("height", Bar), At("rx", 2),
                Element("title", $"{name}{(span.Build.Length > 0 ? $", {span.Build}" : "")}: {Describe(span)}, {span.From.TotalSeconds:0.0} s to {span.To.TotalSeconds:0.0} s"));
            string label = span.State switch
            {
                SpanState.Running => string.Join(" · ", new[] { span.Detail, span.Build }.Where(part => part.Length > 0)),
                SpanState.Cut => Describe(span),
                _ => "",
            };
            if (label.Length > 0 && width >= label.Length * CharacterWidth + 8)
                yield return Label(span.Build.Length > 0 ? "within pale" : "within", from + 6, y + Row / 2 + 3.5, label);
        }

        foreach (LabEvent end in _events[name])
        {
            double x = X(end.At.TotalSeconds);
            if (end.Kind is LabEventKind.Killed or LabEventKind.Lost)
                yield return Label("killed", x, y + Row / 2 + 5, "✕");
            else if (end.Kind is LabEventKind.Stopped or LabEventKind.Ended)
                yield return Label("stopped", x, y + Row / 2 + 5, "■");
        }
    }

    private static string Describe(TimelineSpan span) => span.State switch
    {
        SpanState.Starting => "starting",
        SpanState.Frozen => "suspended",
        SpanState.Cut => $"cut off from {span.Detail}",
        _ => span.Detail.Length > 0 ? $"in {span.Detail}" : "running",
    };

    private static XElement Label(string kind, double x, double y, string text) => Element("text", Class(kind), At("x", x), At("y", y), text);

    private double X(double seconds) => Math.Round(Left + Math.Clamp(seconds / _seconds, 0, 1) * (Width - Left - Right), 1);
}
