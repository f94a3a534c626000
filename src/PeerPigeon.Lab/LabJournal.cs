using System.Diagnostics;

namespace PeerPigeon.Lab;

/// <summary>What can happen to a process or a machine of a lab.</summary>
internal enum LabNoteKind
{
    /// <summary>It begins; the detail names another build's version.</summary>
    Starts,

    /// <summary>It is ready.</summary>
    Ready,

    /// <summary>A peer is in another network than before; the detail names it.</summary>
    Network,

    /// <summary>It stands still.</summary>
    Frozen,

    /// <summary>It goes on.</summary>
    Thawed,

    /// <summary>It was asked to end, and did.</summary>
    Stopped,

    /// <summary>It was killed.</summary>
    Killed,

    /// <summary>It ended by itself, as a step expects.</summary>
    Ended,

    /// <summary>It ended by itself, and nobody expected that.</summary>
    Lost,

    /// <summary>A machine is cut off from those that the detail names.</summary>
    Cut,

    /// <summary>A machine reaches all others again.</summary>
    Healed,
}

/// <summary>One thing that happened.</summary>
/// <param name="At">When, from the beginning of the lab.</param>
/// <param name="Name">To whom.</param>
/// <param name="Kind">What.</param>
/// <param name="Detail">A name that belongs to it.</param>
internal sealed record LabNote(TimeSpan At, string Name, LabNoteKind Kind, string Detail = "");

/// <summary>What happened to the processes and machines of a lab, in order.</summary>
internal sealed class LabJournal
{
    private readonly Lock _gate = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly List<LabNote> _notes = [];
    private bool _isClosed;

    /// <summary>Time since the lab began.</summary>
    public TimeSpan Now => Stopwatch.GetElapsedTime(_start);

    public void Add(string name, LabNoteKind kind, string detail = "")
    {
        lock (_gate)
        {
            if (!_isClosed)
                _notes.Add(new(Now, name, kind, detail));
        }
    }

    /// <summary>The steps are over: that the lab then ends its processes is no part of the story.</summary>
    public IReadOnlyList<LabNote> Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            return _notes;
        }
    }
}
