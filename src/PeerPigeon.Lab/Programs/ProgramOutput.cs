using System.Text;
using System.Text.RegularExpressions;
using PeerPigeon.Lab.Report;

namespace PeerPigeon.Lab.Programs;

/// <summary>Keeps the last lines of a command's output, and appends all of them to a log. It escapes them, and removes invitations.</summary>
internal sealed partial class ProgramOutput : IDisposable
{
    /// <summary>The number and length of the lines that a failure shows.</summary>
    public const int KeptLines = 30, KeptLineLength = 400;

    private readonly Lock _gate = new();
    private readonly Queue<string> _last = new();
    private readonly RotatingLog? _log;
    private readonly Action<string>? _onLine;
    private long _count;

    /// <param name="log">Where the lines are saved; null for nowhere.</param>
    public ProgramOutput(OutputLog? log)
    {
        _log = log is null ? null : new(log.Path);
        _onLine = log?.OnLine;
    }

    /// <summary>Appends the last lines to a failure's message, each after a line feed.</summary>
    public string Explain(string fault)
    {
        lock (_gate)
        {
            return _count == 0 ? $"{fault}, without output"
                : string.Join('\n', _last.Prepend($"{fault}; {(_count > KeptLines ? $"its last {KeptLines} of {_count} lines" : "its output")}:"));
        }
    }

    /// <summary>Reads a stream to its end. <see cref="TextReader.ReadLine"/> would buffer a line of any length.</summary>
    public async Task ReadAsync(TextReader reader, CancellationToken stop)
    {
        var buffer = new char[4096];
        StringBuilder line = new();
        try
        {
            for (int read; (read = await reader.ReadAsync(buffer, stop)) > 0;)
            {
                foreach (char c in buffer.AsSpan(0, read))
                {
                    if (c is '\n' or '\r')
                        Add(line);
                    else if (line.Length <= Printable.MaxLength)
                        line.Append(c == '\t' ? ' ' : c);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // A process that has left the group still has the pipe open.
        }

        Add(line);
    }

    /// <summary>Escapes a line, and removes invitations from it.</summary>
    public static string Sanitize(string line) => Printable.Of(Invitation().Replace(line, "[invitation]"));

    public void Dispose()
    {
        lock (_gate)
            _log?.Dispose();
    }

    [GeneratedRegex(@"pigeon-invitation-[\w.-]+", RegexOptions.NonBacktracking)]
    private static partial Regex Invitation();

    private void Add(StringBuilder line)
    {
        if (line.Length == 0)
            return;
        string text = Sanitize(line.ToString());
        line.Clear();
        lock (_gate)
        {
            _last.Enqueue(text.Length > KeptLineLength ? $"{text[..KeptLineLength]}…" : text);
            if (++_count > KeptLines)
                _last.Dequeue();
            _log?.WriteLine(text);
            _onLine?.Invoke(text);
        }
    }
}

/// <summary>Where the output of a command is saved.</summary>
/// <param name="Path">The log that has only its lines.</param>
/// <param name="OnLine">Also receives each line.</param>
internal sealed record OutputLog(string Path, Action<string> OnLine);
