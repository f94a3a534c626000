using System.Globalization;
using System.Xml.Linq;
using static PeerPigeon.TestKit.Markup;

namespace PeerPigeon.TestKit;

/// <summary>A period in which the subject of a row was in one state.</summary>
/// <param name="Color">A CSS class of <c>report.css</c>.</param>
/// <param name="Title">Shown on hover.</param>
/// <param name="Label">Shown inside the bar if it fits; may be empty.</param>
internal sealed record TimelineBar(TimeSpan From, TimeSpan To, string Color, string Title, string Label)
{
    public bool IsPale { get; init; }
}

/// <summary>The moment at which a process ended.</summary>
internal sealed record TimelineEnd(TimeSpan At, bool IsKilled);

internal sealed record TimelineRow(string Name, IEnumerable<TimelineBar> Bars, IEnumerable<TimelineEnd> Ends)
{
    public bool IsHeading { get; init; }
}

/// <summary>A vertical line across all rows.</summary>
internal sealed record TimelineMarker(TimeSpan At, string Label, string Title, bool IsBad);

/// <summary>Draws the SVG timeline of a scenario or a lab.</summary>
internal sealed class TimelineChart(TimeSpan duration)
{
    private const int Width = 1000;
    private const int Left = 132;
    private const int Right = 14;
    private const int Top = 30;
    private const int Bottom = 24;
    private const int RowHeight = 22;
    private const int BarHeight = 12;
    private const int Hues = 6;
    private const int MinMarkerGap = 16;
    private const int MaxTicks = 12;
    private const double CharacterWidth = 5.2;      // of the label inside a bar

    private static readonly double[] Ticks = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 7200, 36_000];

    private readonly double _seconds = Math.Max(0.1, duration.TotalSeconds);

    /// <summary>The CSS class for the colour of a network; an empty name gives the colour of hubs.</summary>
    public static string ColorOf(string network, IList<string> networks) => network switch
    {
        "" => "hue-hub",
        "global" => "hue-global",
        _ => $"hue-{Math.Max(0, networks.IndexOf(network)) % Hues}",
    };

    public XElement Draw(IReadOnlyList<TimelineRow> rows, IEnumerable<TimelineMarker> markers)
    {
        int height = Top + (rows.Count * RowHeight) + Bottom;
        return Element(
            "svg",
            At("viewBox", $"0 0 {Width} {height}"), At("role", "img"), At("aria-label", "What happened to each process, second by second"),
            Scale(height - Bottom), Markers(markers, height - Bottom), rows.SelectMany((row, index) => Draw(row, Top + (index * RowHeight))));
    }

    private static XElement Label(string kind, double x, double y, string text) => Element("text", Class(kind), At("x", x), At("y", y), text);

    private IEnumerable<XElement> Scale(int bottom)
    {
        double tick = Ticks.FirstOrDefault(tick => _seconds / tick <= MaxTicks, Math.Ceiling(_seconds / MaxTicks));
        for (int index = 0; index * tick <= _seconds; index++)
            yield return Label("tick", X(index * tick), bottom + 16, string.Create(CultureInfo.InvariantCulture, $"{index * tick:0.#} s"));
    }

    private IEnumerable<XElement> Markers(IEnumerable<TimelineMarker> markers, int bottom)
    {
        double last = double.NegativeInfinity;
        foreach (TimelineMarker marker in markers)
        {
            double x = X(marker.At.TotalSeconds);
            string kind = marker.IsBad ? "step bad" : "step";
            yield return Element("line", Class(kind), At("x1", x), At("x2", x), At("y1", Top - 8), At("y2", bottom), Element("title", marker.Title));
            if (x - last < MinMarkerGap && !marker.IsBad)
                continue;
            last = x;
            yield return Label(kind, x, Top - 12, marker.Label);
        }
    }

    private IEnumerable<XElement> Draw(TimelineRow row, int top)
    {
        int middle = top + (RowHeight / 2);
        yield return Label(row.IsHeading ? "name machine" : "name", Left - 10, middle + 4, row.Name);
        foreach (TimelineBar bar in row.Bars)
        {
            double from = X(bar.From.TotalSeconds);
            double width = Math.Max(1.5, X(bar.To.TotalSeconds) - from);
            yield return Element(
                "rect", Class(bar.IsPale ? $"{bar.Color} pale" : bar.Color), At("x", from), At("y", middle - (BarHeight / 2)), At("width", width),
                At("height", BarHeight), At("rx", 2), Element("title", bar.Title));
            if (bar.Label.Length > 0 && width >= (bar.Label.Length * CharacterWidth) + 8)
                yield return Label(bar.IsPale ? "within pale" : "within", from + 6, middle + 3.5, bar.Label);
        }

        foreach (TimelineEnd end in row.Ends)
            yield return Label(end.IsKilled ? "killed" : "stopped", X(end.At.TotalSeconds), middle + 5, end.IsKilled ? "✕" : "■");
    }

    private double X(double seconds) => Math.Round(Left + (Math.Clamp(seconds / _seconds, 0, 1) * (Width - Left - Right)), 1);
}
