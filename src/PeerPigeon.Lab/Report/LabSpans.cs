namespace PeerPigeon.Lab.Report;

/// <summary>The state of a process or a machine during a span of the timeline.</summary>
internal enum LabState
{
    /// <summary>The process has started and is not ready yet.</summary>
    Starting,

    /// <summary>The process is running; a peer is in the network that the span names.</summary>
    Running,

    /// <summary>The process is suspended.</summary>
    Frozen,

    /// <summary>The machine is cut off from the machines that the span names.</summary>
    Cut,
}

/// <summary>An interval in which the state of a process or a machine did not change.</summary>
/// <param name="From">When it began.</param>
/// <param name="To">When it was over.</param>
/// <param name="State">The state.</param>
/// <param name="Detail">The network in which a peer was, or the machines that another one did not reach.</param>
/// <param name="Build">The version if the process is another build; otherwise empty.</param>
internal sealed record LabSpan(TimeSpan From, TimeSpan To, LabState State, string Detail, string Build);

/// <summary>Converts lifecycle events to timeline spans.</summary>
internal static class LabSpans
{
    /// <param name="notes">The events of one process or machine, in order.</param>
    /// <param name="end">The end of the last step.</param>
    public static IEnumerable<LabSpan> Of(IEnumerable<LabNote> notes, TimeSpan end)
    {
        (TimeSpan From, LabState State)? open = null;
        string detail = "", build = "";
        foreach (LabNote note in notes)
        {
            LabState? next = note.Kind switch
            {
                LabNoteKind.Starts => LabState.Starting,
                LabNoteKind.Ready => LabState.Running,
                LabNoteKind.Network => open?.State,
                LabNoteKind.Frozen => LabState.Frozen,
                LabNoteKind.Cut => LabState.Cut,
                LabNoteKind.Thawed when open is { State: LabState.Frozen } => LabState.Running,
                LabNoteKind.Thawed => open?.State,      // it was killed while suspended
                _ => null,
            };
            if (open is { } was && note.At > was.From)
                yield return new(was.From, note.At, was.State, detail, build);
            open = next is { } state ? (note.At, state) : null;
            detail = note.Kind switch { LabNoteKind.Network or LabNoteKind.Cut => note.Detail, LabNoteKind.Starts => "", _ => detail };
            build = note.Kind == LabNoteKind.Starts ? note.Detail : build;
        }

        if (open is { } last)
            yield return new(last.From, end, last.State, detail, build);
    }
}
