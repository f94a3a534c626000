using System.Text;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Cli.Service;

/// <summary>Turns the lines of a standard stream into log entries. It limits their rate, because all programs share Windows' event log.</summary>
internal sealed class ServiceLog : TextWriter
{
    public const int MaxEntriesPerMinute = 100;

    private readonly Lock _gate = new();
    private readonly StringBuilder _line = new();
    private readonly ILogger _log;
    private readonly LogLevel _defaultLevel;
    private readonly ITimer _timer;
    private int _written;
    private long _omitted;

    /// <param name="defaultLevel">The level of a line that does not start with its own.</param>
    public ServiceLog(ILogger log, LogLevel defaultLevel, TimeProvider time)
    {
        _log = log;
        _defaultLevel = defaultLevel;
        _timer = time.CreateTimer(_ => EndMinute(), null, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1));
    }

    public override Encoding Encoding => Encoding.Unicode;

    public override void Write(char value)
    {
        lock (_gate)
        {
            if (value != '\n')
            {
                _line.Append(value);
                return;
            }

            string line = _line.ToString().TrimEnd('\r');
            _line.Clear();
            // The program's own errors start with its name. They explain why it ends, so they must survive a flood of warnings.
            bool isFatal = _defaultLevel == LogLevel.Error && line.StartsWith("pigeon", StringComparison.Ordinal);
            if ((isFatal || _written < MaxEntriesPerMinute) && TryLog(LevelOf(line), line))
                _written++;
            else
                _omitted++;
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _timer.Dispose();
            EndMinute();
        }

        base.Dispose(disposing);
    }

    // The prefixes are those of StderrLog and of the text views.
    private LogLevel LevelOf(string line) => line.Split(' ', 2)[0] switch
    {
        "debug" or "info" => LogLevel.Information,
        "warning" or "!" => LogLevel.Warning,
        _ => _defaultLevel,
    };

    private void EndMinute()
    {
        lock (_gate)
        {
            _written = 0;
            if (_omitted > 0 && TryLog(
                LogLevel.Warning,
                $"entries omitted: {_omitted}, above the limit of {MaxEntriesPerMinute} a minute or while the log was unavailable; "
                + "run the command in a console to see all output"))
                _omitted = 0;
        }
    }

    private bool TryLog(LogLevel level, string line)
    {
        try
        {
            _log.Log(level, default, line, exception: null, static (text, _) => text);
            return true;
        }
        catch (AggregateException)
        {
            // A logger wraps the errors of its providers. An event log that is full or has shut down must not end the service.
            return false;
        }
    }
}
