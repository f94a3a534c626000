using System.Text;
using PeerPigeon.Storage;

namespace PeerPigeon.Cli.Terminal;

/// <summary>The input history of the prompt, oldest line first. It is kept in memory and optionally in a file.</summary>
internal sealed class History
{
    /// <summary>The maximum number of lines kept.</summary>
    public const int MaxLines = 500;

    /// <summary>The maximum length of a kept line. Longer lines are usually pastes that are not worth recalling.</summary>
    public const int MaxLineChars = 4096;

    private readonly string? _path;
    private readonly List<string> _lines = [];

    private History(string? path) => _path = path;

    public int Count => _lines.Count;

    public string this[int index] => _lines[index];

    /// <summary>Creates a history that is not saved.</summary>
    public static History InMemory() => new(null);

    /// <summary>Opens a history file that only its owner can read. If the file cannot be used, the history still works for this run.</summary>
    public static History Open(string path)
    {
        History history = new(path);
        try
        {
            if (File.Exists(path) && new FileInfo(path).Length <= (long)MaxLines * MaxLineChars * 4)
                history._lines.AddRange(
                    File.ReadLines(path).Where(line => line.Length is > 0 and <= MaxLineChars && !line.Any(char.IsControl)).TakeLast(MaxLines));
            history.Rewrite();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return history._lines.Count == 0 ? InMemory() : history;
        }

        return history;
    }

    /// <summary>Adds a line, unless it repeats the previous one.</summary>
    public void Add(string line)
    {
        if (line.Length is 0 or > MaxLineChars || (_lines.Count > 0 && _lines[^1] == line))
            return;
        _lines.Add(line);
        if (_lines.Count > MaxLines)
            _lines.RemoveAt(0);
        if (_path is null)
            return;
        try
        {
            File.AppendAllText(_path, line + "\n");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // A full disk must not end a chat. The line stays in the history for this run.
        }
    }

    private void Rewrite()
    {
        using FileStream file = PrivateFiles.Create(_path!, FileMode.Create);
        using StreamWriter writer = new(file, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
        foreach (string line in _lines)
            writer.Write(line + "\n");
    }
}
