using System.Diagnostics;

namespace PeerPigeon.Lab;

/// <summary>The lifecycle events of a lab's processes and machines.</summary>
internal enum LabEventKind
{
    /// <summary>The process is starting. The detail is its version if it is another build, or its command if a step has changed that.</summary>
    Starts,

    /// <summary>The process is ready.</summary>
    Ready,

    /// <summary>A peer entered the network that the detail names. The detail is empty if a program is now in several.</summary>
    Network,

    /// <summary>The process was suspended (SIGSTOP).</summary>
    Frozen,

    /// <summary>The process was resumed (SIGCONT).</summary>
    Thawed,

    /// <summary>The process exited on request.</summary>
    Stopped,

    /// <summary>The process was killed.</summary>
    Killed,

    /// <summary>The process exited on its own, as a step expected.</summary>
    Ended,

    /// <summary>The process exited unexpectedly.</summary>
    Lost,

    /// <summary>A machine was cut off from the machines that the detail names.</summary>
    Cut,

    /// <summary>The cuts that named this machine are over.</summary>
    Healed,

    /// <summary>A machine has the line that the detail describes, which differs from its line at the start.</summary>
    LineChanged,

    /// <summary>A machine has its line of the start again, which the detail describes.</summary>
    LineRestored,
}

/// <summary>An entry of the <see cref="LabEventLog"/>.</summary>
/// <param name="At">The time since the start of the lab.</param>
/// <param name="Name">The process or machine.</param>
/// <param name="Detail">Depends on the kind.</param>
internal sealed record LabEvent(TimeSpan At, string Name, LabEventKind Kind, string Detail = "");

/// <summary>Records the lifecycle events of processes and machines in order, for the report.</summary>
internal sealed class LabEventLog
{
    private readonly Lock _gate = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly List<LabEvent> _events = [];
    private bool _isClosed;

    /// <summary>Raised for each event, also after <see cref="Close"/>.</summary>
    public event Action<LabEvent>? Added;

    /// <summary>Time since the lab began.</summary>
    public TimeSpan Now => Stopwatch.GetElapsedTime(_start);

    public void Add(string name, LabEventKind kind, string detail = "")
    {
        lock (_gate)
        {
            LabEvent entry = new(Now, name, kind, detail);
            if (!_isClosed)
                _events.Add(entry);
            Added?.Invoke(entry);
        }
    }

    /// <summary>Stops recording and returns the events, so that the final shutdown does not appear in the report.</summary>
    public IReadOnlyList<LabEvent> Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            return _events;
        }
    }
}
