using System.Text;

namespace PeerPigeon.Cli.Terminal;

/// <summary>One unit of terminal input: a single key, a run of characters, or a paste.</summary>
/// <param name="Key">The key. It is ignored if there is text.</param>
/// <param name="Text">The text to insert, or null for a single key.</param>
internal readonly record struct KeyInput(ConsoleKeyInfo Key, string? Text);

/// <summary>Reads keys from the console and batches available characters, so that a paste is as cheap to process as one key.</summary>
/// <remarks>
/// In bracketed paste mode (<see cref="On"/>), a terminal wraps a paste in <c>ESC [200~ … ESC [201~</c>. The console delivers these markers key by
/// key, with the escape either on its own or as the Alt modifier of the next key.
/// </remarks>
internal sealed class KeyReader(Func<ConsoleKeyInfo> read, Func<bool> available, int maxChars)
{
    /// <summary>The sequence that enables bracketed paste mode.</summary>
    public const string On = "\u001b[?2004h";

    /// <summary>The sequence that disables bracketed paste mode.</summary>
    public const string Off = "\u001b[?2004l";

    private const string Begin = "\u001b[200~";
    private const string End = "\u001b[201~";

    // Keys that were peeked but not yet consumed.
    private readonly Queue<ConsoleKeyInfo> _ahead = new();

    /// <summary>Whether the next read returns at once.</summary>
    public bool HasMore => _ahead.Count > 0 || available();

    /// <summary>
    /// Waits for the next key, run of characters or paste. Overlong text is truncated to just above the limit, so that the caller can detect it.
    /// </summary>
    public KeyInput Read()
    {
        ConsoleKeyInfo key = Next();
        if (Of(key)[0] == Begin[0])
            return IsPaste(key) ? new(default, ReadPaste()) : new(key, null);
        return IsPlain(key) ? new(default, ReadRun(key.KeyChar)) : new(key, null);
    }

    private static bool IsPlain(ConsoleKeyInfo key) =>
        !char.IsControl(key.KeyChar) && (key.Modifiers & (ConsoleModifiers.Control | ConsoleModifiers.Alt)) == ConsoleModifiers.None;

    // The characters that a key stands for. Alt becomes an escape prefix.
    private static string Of(ConsoleKeyInfo key) => key.Modifiers.HasFlag(ConsoleModifiers.Alt) ? $"\u001b{key.KeyChar}" : key.KeyChar.ToString();

    // Windows reports AltGr as Ctrl+Alt. Many keyboard layouts need it for characters such as @, { and the backslash.
    private ConsoleKeyInfo ReadKey()
    {
        ConsoleKeyInfo key = read();
        return key.Modifiers.HasFlag(ConsoleModifiers.Control | ConsoleModifiers.Alt) && !char.IsControl(key.KeyChar)
            ? new(key.KeyChar, ConsoleKey.None, shift: false, alt: false, control: false)
            : key;
    }

    private ConsoleKeyInfo Next() => _ahead.TryDequeue(out ConsoleKeyInfo key) ? key : ReadKey();

    private ConsoleKeyInfo Peek()
    {
        if (_ahead.Count == 0)
            _ahead.Enqueue(ReadKey());
        return _ahead.Peek();
    }

    private string ReadRun(char first)
    {
        StringBuilder run = new();
        run.Append(first);
        while (run.Length <= maxChars && HasMore && IsPlain(Peek()))
            run.Append(Next().KeyChar);
        return run.ToString();
    }

    // A paste marker arrives all at once. An Escape with nothing after it is a key press.
    private bool IsPaste(ConsoleKeyInfo first)
    {
        StringBuilder seen = new(Of(first));
        List<ConsoleKeyInfo> looked = [];
        while (Begin.StartsWith(seen.ToString(), StringComparison.Ordinal))
        {
            if (seen.Length == Begin.Length)
                return true;
            if (!HasMore)
                break;
            looked.Add(Next());
            seen.Append(Of(looked[^1]));
        }

        ConsoleKeyInfo[] later = [.. looked, .. _ahead];
        _ahead.Clear();
        foreach (ConsoleKeyInfo key in later)
            _ahead.Enqueue(key);
        return false;
    }

    // Joins a paste into one line: trailing line ends are dropped, other line ends and tabs become spaces, and control characters are removed.
    private string ReadPaste()
    {
        StringBuilder raw = new();
        while (!EndsWith(raw, End))
        {
            raw.Append(Of(Next()));
            if (raw.Length > maxChars + 1 + (2 * End.Length))
                raw.Remove(maxChars + 1, End.Length);      // already too long: keep only enough to find the end marker
        }

        raw.Length -= End.Length;
        if (raw.Length > maxChars)
            return raw.ToString();
        string text = raw.ToString().TrimEnd('\r', '\n').Replace("\r\n", "\n", StringComparison.Ordinal);
        return string.Concat(text.Select(c => c is '\r' or '\n' or '\t' ? ' ' : c).Where(c => !char.IsControl(c)));
    }

    private static bool EndsWith(StringBuilder text, string end)
    {
        if (text.Length < end.Length)
            return false;
        for (var i = 0; i < end.Length; i++)
        {
            if (text[text.Length - end.Length + i] != end[i])
                return false;
        }

        return true;
    }
}
