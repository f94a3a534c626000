using System.Globalization;
using Akka.Event;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>The standard-output logger of a deterministic system. Its lines have the virtual time, and the name of the peer that logs.</summary>
internal class VirtualTimeLogger : StandardOutLogger
{
    /// <summary>Null until the system has started. Akka.NET creates its logger first.</summary>
    public DeterministicRuntime? Runtime { get; set; }

    public bool IsMuted { get; set; }

    /// <summary>Formats an event. Call it while the event is being published, because it reads the time and the peer from the runtime.</summary>
    public static string Format(DeterministicRuntime runtime, LogEvent logged)
    {
        string peer = runtime.CurrentProcess.Name is { } name ? $"[{name}]" : "";
        string line = $"[{LevelOf(logged)}][{FormatTime(runtime.Elapsed)}]{peer}[{logged.LogSource}] {logged.Message}";
        return runtime.NamePeers(logged.Cause is null ? line : $"{line}{Environment.NewLine}Cause: {logged.Cause}");
    }

    public static string LevelOf(LogEvent logged) => logged.LogLevel() switch
    {
        LogLevel.DebugLevel => "DEBUG",
        LogLevel.InfoLevel => "INFO",
        LogLevel.WarningLevel => "WARNING",
        _ => "ERROR",
    };

    /// <summary>The time since the start, such as 02:29.603, with hours if there are any.</summary>
    public static string FormatTime(TimeSpan elapsed)
    {
        string minutes = elapsed.ToString(@"mm\:ss\.fff", CultureInfo.InvariantCulture);
        return elapsed.TotalHours < 1 ? minutes : string.Create(CultureInfo.InvariantCulture, $"{(long)elapsed.TotalHours}:{minutes}");
    }

    /// <inheritdoc />
    protected override void Log(object message)
    {
        if (IsMuted)
            return;
        if (Runtime is null || message is not LogEvent logged)
            base.Log(message);
        else if (Filter.ShouldTryKeepMessage(logged, out _))
            Console.WriteLine(Format(Runtime, logged));
    }
}
