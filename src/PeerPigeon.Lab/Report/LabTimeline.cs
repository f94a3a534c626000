using System.Xml.Linq;
using PeerPigeon.TestKit;

namespace PeerPigeon.Lab.Report;

/// <summary>The timeline of a lab: a row for each process and machine, and a marker for each step.</summary>
internal sealed class LabTimeline(LabResult result)
{
    private readonly ILookup<string, LabEvent> _events = result.Events.ToLookup(entry => entry.Name, StringComparer.Ordinal);
    private readonly IList<string> _networks = result.Networks;

    public XElement Draw()
    {
        string[] names = result.Plan.Machines.IsEmpty
            ? [.. result.Plan.Hubs.Select(hub => hub.Name), .. result.Plan.Peers.Select(peer => peer.Name)]
            : [.. result.Plan.Machines.SelectMany(machine => machine.Runs.Prepend(machine.Name))];
        return new TimelineChart(result.StepsDuration).Draw([.. names.Select(RowOf)], result.Outcomes.Select(MarkerOf));
    }

    private static string Describe(TimelineSpan span) => span.State switch
    {
        SpanState.Starting => "starting",
        SpanState.Frozen => "suspended",
        SpanState.Cut => $"cut off from {span.Detail}",
        SpanState.ChangedLine => $"line: {span.Detail}",
        _ => span.Detail.Length > 0 ? $"in {span.Detail}" : "running",
    };

    private TimelineMarker MarkerOf(StepOutcome step) =>
        new(step.At, $"{step.Number}", $"{step.Number}: {StepDescriptions.Of(result.Plan.Steps[step.Number - 1])}", IsBad: step.Fault is not null);

    private TimelineRow RowOf(string name)
    {
        IEnumerable<TimelineBar> bars = TimelineSpans.Of(_events[name], result.StepsDuration).Select(span => BarOf(name, span));
        IEnumerable<TimelineEnd> ends = _events[name]
            .Where(end => end.Kind is LabEventKind.Killed or LabEventKind.Lost or LabEventKind.Stopped or LabEventKind.Ended)
            .Select(end => new TimelineEnd(end.At, IsKilled: end.Kind is LabEventKind.Killed or LabEventKind.Lost));
        return new TimelineRow(name, bars, ends) { IsHeading = result.Plan.Machines.Any(machine => machine.Name == name) };
    }

    private TimelineBar BarOf(string name, TimelineSpan span)
    {
        bool isPigeonPeer = result.Plan.Peers.Any(peer => peer.Name == name && peer.Program.Command is null);
        string color = span.State switch
        {
            SpanState.Cut => "cut",
            SpanState.Frozen or SpanState.ChangedLine => "frozen",
            SpanState.Running when span.Detail.Length > 0 || !isPigeonPeer => TimelineChart.ColorOf(span.Detail, _networks),
            _ => "starting",
        };
        string label = span.State switch
        {
            SpanState.Running => string.Join(" · ", new[] { span.Detail, span.Build }.Where(part => part.Length > 0)),
            SpanState.Cut or SpanState.ChangedLine => Describe(span),
            _ => "",
        };
        bool isOtherBuild = span.Build.Length > 0;
        string subject = isOtherBuild ? $"{name}, {span.Build}" : name;
        string title = $"{subject}: {Describe(span)}, {span.From.TotalSeconds:0.0} s to {span.To.TotalSeconds:0.0} s";
        return new TimelineBar(span.From, span.To, color, title, label) { IsPale = isOtherBuild };
    }
}
