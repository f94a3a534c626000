namespace PeerPigeon.Lab.Report;

/// <summary>The state of a process or a machine during a span of the timeline.</summary>
internal enum SpanState
{
    /// <summary>The process has started and is not ready yet.</summary>
    Starting,

    /// <summary>The process is running; a peer is in the network that the span names.</summary>
    Running,

    /// <summary>The process is suspended.</summary>
    Frozen,

    /// <summary>The machine is cut off from the machines that the span names.</summary>
    Cut,

    /// <summary>The machine has the line that the span describes, instead of its line at the start.</summary>
    ChangedLine,
}

/// <summary>An interval in which the state of a process or a machine did not change.</summary>
/// <param name="From">When it began.</param>
/// <param name="To">When it was over.</param>
/// <param name="Detail">The network in which a peer was, or the machines that another one did not reach.</param>
/// <param name="Build">The version if the process is another build; otherwise empty.</param>
internal sealed record TimelineSpan(TimeSpan From, TimeSpan To, SpanState State, string Detail, string Build);

/// <summary>Converts lifecycle events to timeline spans.</summary>
internal static class TimelineSpans
{
    /// <param name="events">The events of one process or machine, in order.</param>
    /// <param name="end">The end of the last step.</param>
    /// <returns>The changed lines first, because a cut at the same time is drawn over them.</returns>
    public static IEnumerable<TimelineSpan> Of(IEnumerable<LabEvent> events, TimeSpan end)
    {
        ILookup<bool, LabEvent> isOfLine = events.ToLookup(entry => entry.Kind is LabEventKind.LineChanged or LabEventKind.LineRestored);
        return Consecutive(isOfLine[true], end).Concat(Consecutive(isOfLine[false], end));
    }

    private static IEnumerable<TimelineSpan> Consecutive(IEnumerable<LabEvent> events, TimeSpan end)
    {
        (TimeSpan From, SpanState State)? open = null;
        string detail = "", build = "";
        foreach (LabEvent entry in events)
        {
            SpanState? next = entry.Kind switch
            {
                LabEventKind.Starts => SpanState.Starting,
                LabEventKind.Ready => SpanState.Running,
                LabEventKind.Network => open?.State,
                LabEventKind.Frozen => SpanState.Frozen,
                LabEventKind.Cut => SpanState.Cut,
                LabEventKind.LineChanged => SpanState.ChangedLine,
                LabEventKind.Thawed when open is { State: SpanState.Frozen } => SpanState.Running,
                LabEventKind.Thawed => open?.State,      // it was killed while suspended
                _ => null,
            };
            if (open is { } was && entry.At > was.From)
                yield return new(was.From, entry.At, was.State, detail, build);
            open = next is { } state ? (entry.At, state) : null;
            detail = entry.Kind switch
            {
                LabEventKind.Network or LabEventKind.Cut or LabEventKind.LineChanged => entry.Detail,
                LabEventKind.Starts => "",
                _ => detail,
            };
            build = entry.Kind == LabEventKind.Starts ? entry.Detail : build;
        }

        if (open is { } last)
            yield return new(last.From, end, last.State, detail, build);
    }
}
