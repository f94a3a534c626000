using System.Text;
using System.Text.RegularExpressions;

namespace PeerPigeon.Lab.Programs;

/// <summary>Keeps the last lines of a command's output, and appends all of them to a log. It escapes them, and removes invitations.</summary>
internal sealed partial class ProgramOutput : IDisposable
{
    /// <summary>The number and length of the lines that a failure shows.</summary>
    public const int KeptLines = 30, KeptLineLength = 400;

    /// <summary>The size at which a log replaces its predecessor, <c>NAME.log.1</c>, and starts again.</summary>
    public const long MaxLogBytes = 8 << 20;

    private readonly Lock _gate = new();
    private readonly Queue<string> _last = new();
    private readonly string? _path;
    private FileStream? _log;
    private long _count;

    /// <param name="path">The log; null for none.</param>
    public ProgramOutput(string? path)
    {
        _path = path;
        _log = Open();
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

    public void Dispose()
    {
        lock (_gate)
        {
            _log?.Dispose();
            _log = null;
        }
    }

    [GeneratedRegex(@"pigeon-invitation-[\w.-]+", RegexOptions.NonBacktracking)]
    private static partial Regex Invitation();

    private FileStream? Open() => _path is null ? null : new(_path, FileMode.Append, FileAccess.Write, FileShare.Read, bufferSize: 0);

    private void Add(StringBuilder line)
    {
        if (line.Length == 0)
            return;
        string text = Printable.Of(Invitation().Replace(line.ToString(), "[invitation]"));
        line.Clear();
        lock (_gate)
        {
            _last.Enqueue(text.Length > KeptLineLength ? $"{text[..KeptLineLength]}…" : text);
            if (++_count > KeptLines)
                _last.Dequeue();
            Save(text);
        }
    }

    private void Save(string text)
    {
        try
        {
            if (_log?.Position >= MaxLogBytes)
            {
                _log.Dispose();
                File.Move(_path!, $"{_path}.1", overwrite: true);
                _log = Open();
            }

            _log?.Write(Encoding.UTF8.GetBytes($"{text}\n"));
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // The pipe must still be read, or the program would block.
            Dispose();
            Console.Error.WriteLine(Printable.Of($"pigeon lab: the rest of {_path} is not saved: {refused.Message}"));
        }
    }
}
