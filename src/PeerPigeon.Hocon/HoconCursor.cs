using System.Buffers;
using System.Globalization;
using System.Text;

namespace PeerPigeon.Hocon;

/// <summary>The HOCON lexer: a position in the text, with lookahead, string scanning and error reporting.</summary>
internal sealed class HoconCursor(string text)
{
    private const string Quotes = "\"\"\"";
    private static readonly SearchValues<char> NotUnquoted = SearchValues.Create("$\"{}[]:=,#`^?!@*&\\");

    public int At { get; private set; } = text.StartsWith('\ufeff') ? 1 : 0;

    public bool AtEnd => At >= text.Length;

    /// <summary>The current character; NUL at the end of the text, which matches no token.</summary>
    public char Current => AtEnd ? '\0' : text[At];

    public bool IsAt(string expected) => text.AsSpan(At).StartsWith(expected, StringComparison.Ordinal);

    public bool IsAtComment => Current == '#' || IsAt("//");

    public bool IsAtSpace => !AtEnd && Current != '\n' && (char.IsWhiteSpace(Current) || Current == '\ufeff');

    public bool IsAtUnquoted =>
        !AtEnd && !char.IsWhiteSpace(Current) && !char.IsControl(Current) && Current != '\ufeff' && !NotUnquoted.Contains(Current) && !IsAtComment;

    /// <summary>
    /// Whether an unsupported <c>include "file"</c> or <c>include file(…)</c> follows. As a key, <c>include</c> is an ordinary word.
    /// </summary>
    public bool IsAtInclude
    {
        get
        {
            if (!IsAt("include"))
                return false;
            var rest = text.AsSpan(At + "include".Length);
            var what = rest.TrimStart();
            return what.StartsWith('"')
                || (what.Length < rest.Length && what.IndexOf('(') is > 0 and var open && what[..open] is "url" or "file" or "classpath" or "required" or "package");
        }
    }

    public void Step(int count = 1) => At += count;

    public string SkipSpaces()
    {
        var start = At;
        while (IsAtSpace)
            At++;
        return text[start..At];
    }

    /// <summary>Skips spaces, line breaks and comments, and returns whether it passed a line break.</summary>
    public bool SkipBlank()
    {
        for (var lineEnded = false; ;)
        {
            SkipSpaces();
            if (IsAtComment)
            {
                var end = text.IndexOf('\n', At);
                At = end < 0 ? text.Length : end;
            }
            if (Current != '\n' || AtEnd)
                return lineEnded;
            lineEnded = true;
            At++;
        }
    }

    /// <summary>Skips spaces, comments and line breaks only if the given character follows them.</summary>
    public void SkipBlankTo(char next)
    {
        int start = At;
        SkipBlank();
        if (Current != next)
            At = start;
    }

    /// <summary>Unquoted text up to a space, a comment or a character that has a meaning; a key also ends at a dot and at <c>+=</c>.</summary>
    public string Unquoted(bool key)
    {
        var start = At;
        while (IsAtUnquoted && !(key && (Current == '.' || IsAt("+="))))
            At++;
        return text[start..At];
    }

    public string Quoted()
    {
        var start = At++;
        var value = new StringBuilder();
        for (; Current != '"'; At++)
        {
            if (AtEnd || Current == '\n')
                throw Fault($"expected a closing quote but found {Found()}; the string opens at {Place(start)} (several lines need three quotes)");
            value.Append(Current == '\\' ? Escape() : Current);
        }
        At++;
        return value.ToString();
    }

    public string TripleQuoted()
    {
        var start = At;
        var end = text.IndexOf(Quotes, At + Quotes.Length, StringComparison.Ordinal);
        if (end < 0)
        {
            At = text.Length;
            throw Fault($"expected three closing quotes but found {Found()}; the string opens at {Place(start)}");
        }
        while (end + Quotes.Length < text.Length && text[end + Quotes.Length] == '"')   // more than three: the first ones belong to the text
            end++;
        At = end + Quotes.Length;
        return text[(start + Quotes.Length)..end];
    }

    public HoconParserException Fault(string fault) => Fault(At, fault);

    public HoconParserException Fault(int at, string fault) => new(HoconPosition.Of(text, at), fault);

    public string Found() => Current switch
    {
        _ when AtEnd => "the end of the text",
        '\n' => "the end of the line",
        < ' ' or '\u007f' or '\ufeff' => string.Create(CultureInfo.InvariantCulture, $"character U+{(int)Current:X4}"),
        _ => $"'{Current}'",
    };

    public string Place(int at)
    {
        var (line, column) = HoconPosition.Of(text, at);
        return string.Create(CultureInfo.InvariantCulture, $"line {line}, column {column}");
    }

    private char Escape()
    {
        At++;
        if (Current != 'u')
            return Current switch
            {
                '"' or '\\' or '/' => Current,
                'b' => '\b',
                'f' => '\f',
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                _ => throw Fault($"expected an escape (\\\" \\\\ \\/ \\b \\f \\n \\r \\t or \\u and four hex digits) but found {Found()}; "
                    + "write a backslash twice"),
            };
        var unit = 0;
        for (var i = 0; i < 4; i++)
        {
            At++;
            if (!char.IsAsciiHexDigit(Current))
                throw Fault($"expected four hex digits after \\u but found {Found()}");
            unit = unit * 16 + Convert.ToInt32(Current.ToString(), 16);
        }
        return (char)unit;
    }
}
