using System.Text.Json;
using System.Text.RegularExpressions;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>Reads a value that is JSON or plain text, without turning broken JSON or another slip into a text unnoticed.</summary>
internal static partial class TypedValue
{
    private const RegexOptions Linear = RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture;

    /// <param name="source">What to call the input in an error.</param>
    /// <param name="remedy">Says how to fix the input, or how to mark it as text.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadContent"/>: the input begins like JSON but is invalid.</exception>
    public static JToken Read(string text, string source, string remedy) => JsonText.TryTyped(text)?.Text.ToToken() ?? AsText(text, source, remedy);

    /// <summary>Reads input that is not JSON.</summary>
    /// <inheritdoc cref="Read" />
    public static JToken AsText(string text, string source, string remedy) => BeginsLikeJson().IsMatch(text) && !BeginsLikeLogLine().IsMatch(text)
        ? throw new MeshException(MeshErrors.BadContent, $"{source} begins like JSON but is invalid: {Fault(text)}; {remedy}")
        : new JValue(text);

    /// <summary>Reads the value of an interactive command, which has no <c>--text</c>.</summary>
    /// <inheritdoc cref="Read" />
    public static JToken ReadInteractive(string text) => OptionWord().IsMatch(text.Split(' ')[0])
        ? throw new MeshException(MeshErrors.BadContent, $"the value '{CliOptions.Shown(text)}' begins like an option; put a text in double quotes")
        : Read(text, "the value", "correct it, or put a text in double quotes");

    /// <summary>Describes what a plain text was probably meant to be, or returns null. Such a text may also be intended, so it is accepted.</summary>
    public static string? Doubt(string text, JToken value) =>
        !IsUnparsed(text, value) ? null
        : text.Length == 0 ? "is empty, as an unset variable would be"
        : ForeignLiteral().IsMatch(text) ? "is not a JSON number, true, false or null"
        : text.AsSpan().ContainsAny("./\\") && File.Exists(text.TrimStart('@')) ? "is the name of a file, whose content needs --file"
        : null;

    /// <summary>Whether the text consists of several lines, of which the first is a complete JSON value.</summary>
    public static bool IsJsonLines(string text) =>
        text.Trim().Split('\n', 2) is [var first, _] && first is ['{' or '[', ..] && JsonText.Typed(first) is JContainer;

    /// <summary>Matches a word that is written like an option, also with the dash that a word processor substitutes.</summary>
    [GeneratedRegex(@"\A((--|[–—]-?)[A-Za-z][A-Za-z0-9_-]{0,30}(=.*)?|-[A-Za-z]{1,12})\z", Linear)]
    public static partial Regex OptionWord();

    // A quoted JSON string loses its quotes, so only a text that did not parse comes back unchanged.
    private static bool IsUnparsed(string text, JToken value) => value.Type == JTokenType.String && (string?)value == text;

    private static string Fault(string text)
    {
        try
        {
            using JsonDocument parsed = JsonDocument.Parse(text);
            return "a number is too large";
        }
        catch (JsonException error)
        {
            string position = $"{(text.Contains('\n') ? $"line {error.LineNumber + 1}, " : "")}byte {error.BytePositionInLine + 1}";
            return IsJsonLines(text) ? "it has several values, one on each line"
                : text.TrimStart().StartsWith("```", StringComparison.Ordinal) ? $"{position} (it is inside a Markdown code fence)"
                : text.Count(letter => letter is '{' or '[') > text.Count(letter => letter is '}' or ']') ? $"{position} (a bracket is not closed)"
                : !text.Contains('"') && text.Any(char.IsLetter) ? $"{position} (JSON needs double quotes, which a shell may have removed)"
                : $"{position} (JSON has no comments, trailing commas or NaN)";
        }
    }

    // Also matches after comments, inside a Markdown fence, in quotes that the shell has left in place, and a PowerShell hash table.
    [GeneratedRegex(@"\A(\s|//[^\n]*\n|/\*([^*]|\*+[^*/])*\*+/|```json\s)*(['‘“@]?[{\[]|""[{\[]+"")", Linear)]
    private static partial Regex BeginsLikeJson();

    // A label in brackets with words after it, such as "[INFO] started".
    [GeneratedRegex(@"\A\s*\[[^\[\]{}""]*\]\s*([^\s/,].*)?\p{L}", Linear)]
    private static partial Regex BeginsLikeLogLine();

    // How other languages and locales write a number, a boolean or null.
    [GeneratedRegex(
        @"\A\s*([+-]?\d+,\d+|[+-]?\.\d+|−[\d.]+|-?[\d.]+e[+-]?\d{3,}|true|false|null|none|nan|-?infinity|undefined"
            + @"|System\.Collections\.\w+|System\.Object\[\])\s*\z",
        Linear | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex ForeignLiteral();
}
