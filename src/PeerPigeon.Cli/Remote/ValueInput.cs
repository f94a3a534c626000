using System.CommandLine;
using System.Text.Json;
using System.Text.RegularExpressions;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary>Reads a verb's value from the command line, a file or standard input, and prints values.</summary>
internal static partial class ValueInput
{
    /// <summary>The value itself, or <c>-</c> for standard input.</summary>
    public static readonly Argument<string?> Text = new("VALUE")
    {
        Description = "The value: JSON or plain text; - reads it from standard input",
        Arity = ArgumentArity.ZeroOrOne,
    };

    /// <summary>The file that contains the value.</summary>
    public static readonly Option<FileInfo?> File = CliOptions.File("--file", "File with the value, in place of VALUE: JSON or plain text");

    /// <summary>Whether to treat the value as a string even if it looks like JSON.</summary>
    public static readonly Option<bool> AsText = new("--text") { Description = "Treat the value as text, even if it looks like JSON" };

    /// <summary>Reads the value from the source that was given.</summary>
    /// <exception cref="CliException">No source or two sources were given, or the source cannot be read.</exception>
    public static async Task<JToken> ReadAsync(string verb, ParseResult parsed, CliEnvironment env, CancellationToken stop)
    {
        bool isText = parsed.GetValue(AsText);
        try
        {
            return (parsed.GetValue(Text), parsed.GetValue(File)) switch
            {
                (null, null) => throw Usage.Error(verb, "no value given; write VALUE, - for standard input, or --file FILE"),
                ("-", null) => Typed(await ReadAllAsync(env.In, stop), "standard input", isText),
                (string text, null) => isText ? new JValue(text) : JsonText.Typed(text),
                (null, { } file) => await ReadFileAsync(file, isText, stop),
                _ => throw Usage.Error(verb, "VALUE and --file cannot be used together; use only one"),
            };
        }
        catch (Exception refused) when (refused is MeshException or HoconParserException)
        {
            throw Usage.Error(verb, refused.Message, refused);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw Usage.Error(verb, $"the value cannot be read: {refused.Message.TrimEnd('.')}; check its permissions", refused);
        }
    }

    /// <summary>Prints only the value: a string as plain text, anything else as JSON.</summary>
    public static void Write(JToken value, CliEnvironment env)
    {
        string text = NodeJson.Raw(value) ?? JsonText.Of(value);
        // Escape control characters on a terminal, but leave piped output unchanged.
        env.Out.WriteLine(env.OutIsTerminal ? Printable.Of(text) : text);
    }

    private static async Task<JToken> ReadFileAsync(FileInfo file, bool isText, CancellationToken stop)
    {
        await using FileStream stream = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return Typed(await ReadAllAsync(stream, stop), $"--file '{CliOptions.Shown(file.Name)}'", isText);
    }

    // Normalize the encoding and line ends and drop the final line end, so that the same lines always give the same value.
    private static JToken Typed(byte[] bytes, string source, bool isText)
    {
        string text = TextFile.Decode(bytes).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        // Empty input usually means that the program before the pipe failed.
        if (text.Length == 0)
            throw new MeshException(MeshErrors.BadContent, $"{source} is empty; for an empty text, give '\"\"' as VALUE");
        text = text.EndsWith('\n') ? text[..^1] : text;
        JToken value = isText ? new JValue(text) : JsonText.Typed(text);
        return !isText && BrokenJson(text, value) is { } fault
            ? throw new MeshException(MeshErrors.BadContent, $"{source} begins like JSON but is invalid: {fault}; correct it, or add --text")
            : value;
    }

    // For text that begins like a JSON object or array but did not parse, returns the position of the error. Otherwise returns null.
    private static string? BrokenJson(string text, JToken read)
    {
        if (read.Type != JTokenType.String || !BeginsLikeJson().IsMatch(text))
            return null;
        try
        {
            using JsonDocument parsed = JsonDocument.Parse(text);
            return "a number is too large";
        }
        catch (JsonException error)
        {
            return $"line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1} (JSON has no comments, trailing commas or NaN)";
        }
    }

    // Also matches after comments and inside a Markdown fence.
    [GeneratedRegex(@"\A(\s|//[^\n]*\n|/\*([^*]|\*+[^*/])*\*+/|```json\s)*[{\[]", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex BeginsLikeJson();

    private static async Task<byte[]> ReadAllAsync(Stream stream, CancellationToken stop)
    {
        using MemoryStream all = new();
        var chunk = new byte[16 * 1024];
        while (await stream.ReadAsync(chunk, stop).AsTask().WaitAsync(stop) is > 0 and var count)
        {
            all.Write(chunk, 0, count);
            if (all.Length > DocumentEntry.MaxDocumentBytes)
                throw new MeshException(MeshErrors.TooLarge, $"the value exceeds {DocumentEntry.MaxDocumentBytes} bytes; split it");
        }

        return all.ToArray();
    }
}
