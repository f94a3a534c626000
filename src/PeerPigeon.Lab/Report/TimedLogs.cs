using System.Globalization;

namespace PeerPigeon.Lab.Report;

/// <summary>
/// Writes the logs that have times: one for each program, and one that merges all output with the steps and lifecycle events. <c>NAME.log</c> stays
/// as the program wrote it, because scripts search it.
/// </summary>
internal sealed class TimedLogs : IDisposable
{
    /// <summary>The name of the merged log. No process can have a log of this name, because names contain no dot.</summary>
    public const string MergedName = "lab.merged.log";

    private const string LabSource = "lab";

    private readonly Lock _gate = new();
    private readonly LabEventLog _eventLog;
    private readonly RotatingLog _merged;
    private readonly Dictionary<string, RotatingLog> _programs;
    private readonly HashSet<string> _started = new(StringComparer.Ordinal);
    private readonly int _sourceWidth;

    /// <param name="directory">The report.</param>
    /// <param name="eventLog">Supplies the time, and the events to mark.</param>
    public TimedLogs(string directory, LabPlan plan, LabEventLog eventLog)
    {
        _eventLog = eventLog;
        _merged = new(Path.Combine(directory, MergedName));
        _programs = plan.Peers.Where(peer => peer.Program.Command is not null).ToDictionary(
            peer => peer.Name, peer => new RotatingLog(Path.Combine(directory, $"{peer.Name}.timed.log")), StringComparer.Ordinal);
        _sourceWidth = plan.Peers.Select(peer => peer.Name).Concat(plan.Machines.Select(machine => machine.Name)).Max(name => name.Length);
        eventLog.Added += OnEvent;
    }

    /// <summary>Adds a line of output, which must be printable.</summary>
    /// <param name="source">The process, or the log of a step's command.</param>
    public void AddOutput(string source, string line) => Write(source, $"| {line}", _programs.GetValueOrDefault(source));

    /// <summary>Marks something that the lab does, such as the start of a step.</summary>
    public void Mark(string text) => Mark(LabSource, text, ownLog: null);

    public void Dispose()
    {
        _eventLog.Added -= OnEvent;
        lock (_gate)
        {
            _merged.Dispose();
            foreach (RotatingLog log in _programs.Values)
                log.Dispose();
        }
    }

    private void OnEvent(LabEvent entry)
    {
        if (Describe(entry) is { } text)
            Mark(entry.Name, text, _programs.GetValueOrDefault(entry.Name));
    }

    private string DescribeStart(LabEvent entry)
    {
        string verb = IsFirstStart(entry.Name) ? "started" : "restarted";
        return entry.Detail.Length > 0 ? $"{verb} as {entry.Detail}" : verb;
    }

    private string? Describe(LabEvent entry) => entry.Kind switch
    {
        LabEventKind.Starts => DescribeStart(entry),
        LabEventKind.Network => entry.Detail.Length > 0 ? $"in network {entry.Detail}" : "in several networks",
        LabEventKind.Frozen => "suspended",
        LabEventKind.Thawed => "resumed",
        LabEventKind.Stopped => "stopped",
        LabEventKind.Killed => "killed",
        LabEventKind.Ended => "exited",
        LabEventKind.Lost => "exited unexpectedly",
        LabEventKind.Cut => $"cut off from {entry.Detail}",
        LabEventKind.Healed => "no longer cut off",
        LabEventKind.LineChanged or LabEventKind.LineRestored => $"line: {entry.Detail}",
        _ => null,
    };

    private bool IsFirstStart(string name)
    {
        lock (_gate)
            return _started.Add(name);
    }

    private void Mark(string source, string text, RotatingLog? ownLog) => Write(source, $"* {Printable.Of(text)}", ownLog);

    // The time is read under the lock, so that it never decreases within a log.
    private void Write(string source, string text, RotatingLog? ownLog)
    {
        lock (_gate)
        {
            string time = string.Create(CultureInfo.InvariantCulture, $"{_eventLog.Now.TotalSeconds,9:0.000}");
            _merged.WriteLine($"{time} {source.PadRight(_sourceWidth)} {text}");
            ownLog?.WriteLine($"{time} {text}");
        }
    }
}
