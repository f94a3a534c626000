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

/// <summary>A value as somebody gives it to a verb: on the command line, in a file, or on standard input. And back.</summary>
internal static partial class GivenValue
{
    /// <summary>The value itself; <c>-</c>: it is on standard input.</summary>
    public static readonly Argument<string?> Text = new("VALUE")
    {
        Description = "The value: JSON, or else a text, so that no quotes need to be typed within quotes; - reads it from standard input",
        Arity = ArgumentArity.ZeroOrOne,
    };

    /// <summary>The file that has it.</summary>
    public static readonly Option<FileInfo?> File = Values.File("--file", "File with the value, in place of VALUE: JSON, or else a text");

    /// <summary>Whether it is a text, whatever it looks like.</summary>
    public static readonly Option<bool> AsText = new("--text") { Description = "Take the value as a text, also where it looks like JSON" };

    /// <summary>Reads it from where it is.</summary>
    /// <exception cref="CliException">It is nowhere, at two places, or cannot be read.</exception>
    public static async Task<JToken> ReadAsync(string verb, ParseResult parsed, Surroundings around, CancellationToken stop)
    {
        bool isText = parsed.GetValue(AsText);
        try
        {
            return (parsed.GetValue(Text), parsed.GetValue(File)) switch
            {
                (null, null) => throw Unusable(verb, "no value given; write VALUE, - for standard input, or --file FILE"),
                ("-", null) => Typed(await ReadAllAsync(around.In, stop), "standard input", isText),
                (string text, null) => isText ? new JValue(text) : JsonText.Typed(text),
                (null, { } file) => await ReadFileAsync(file, isText, stop),
                _ => throw Unusable(verb, "VALUE and --file exclude one another; leave one of them out"),
            };
        }
        catch (Exception refused) when (refused is MeshException or HoconParserException)
        {
            throw Unusable(verb, Printable.Of(refused.Message), refused);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw Unusable(verb, Printable.Of($"the value cannot be read: {refused.Message.TrimEnd('.')}; let this user read it"), refused);
        }
    }

    /// <summary>Writes a value alone: a text as it is, anything else as JSON.</summary>
    public static void Write(JToken value, Surroundings around)
    {
        string text = NodeAnswer.Raw(value) ?? JsonText.Of(value);
        // It may hold what a terminal obeys; in a pipe it is what it is.
        around.Out.WriteLine(around.OutIsTerminal ? Printable.Of(text) : text);
    }

    private static async Task<JToken> ReadFileAsync(FileInfo file, bool isText, CancellationToken stop)
    {
        await using FileStream stream = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return Typed(await ReadAllAsync(stream, stop), $"--file '{Values.Shown(file.Name)}'", isText);
    }

    // Whatever wrote it: the same lines give the same value, and the end of the last one is no part of it.
    private static JToken Typed(byte[] bytes, string source, bool isText)
    {
        string text = TextFile.Decode(bytes).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        // More often a program that failed before a pipe than what somebody wants to keep.
        if (text.Length == 0)
            throw new MeshException(MeshErrors.BadContent, $"{source} is empty; for an empty text, give '\"\"' as VALUE");
        text = text.EndsWith('\n') ? text[..^1] : text;
        JToken value = isText ? new JValue(text) : JsonText.Typed(text);
        return !isText && BrokenJson(text, value) is { } fault
            ? throw new MeshException(MeshErrors.BadContent, $"{source} begins like JSON, and is none: {fault}; correct it, or add --text")
            : value;
    }

    // Where something that was read as a text, and begins like an object or an array, stops being JSON; null if it is anything else.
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

    // Also behind comments, and in a Markdown fence.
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

    private static CliException Unusable(string verb, string what, Exception? cause = null) =>
        new(ExitCodes.Unusable, $"pigeon {verb}: {what} (see pigeon {verb} --help)", cause);
}
