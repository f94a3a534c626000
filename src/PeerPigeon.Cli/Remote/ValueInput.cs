using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary>Reads a verb's value from the command line, a file or standard input, and prints values.</summary>
internal static class ValueInput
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

    // How long a pipe may stay open before the user is told that nothing has been sent.
    private static readonly TimeSpan OpenPipeNotice = TimeSpan.FromSeconds(5);

    /// <summary>Reads the value from the source that was given.</summary>
    /// <exception cref="CliException">No source or two sources were given, or the source cannot be read.</exception>
    public static async Task<JToken> ReadAsync(string verb, ParseResult parsed, CliEnvironment env, CancellationToken stop)
    {
        try
        {
            return (parsed.GetValue(Text), parsed.GetValue(File)) switch
            {
                (null, null) => throw Usage.Error(verb, "no value given; write VALUE, - for standard input, or --file FILE"),
                ("-", null) => Typed(await ReadInputAsync(parsed, env, stop), "standard input", parsed),
                (string text, null) => parsed.GetValue(AsText) ? new JValue(text) : ReadArgument(verb, text, env),
                (null, { } file) => await ReadFileAsync(file, parsed, stop),
                _ => throw Usage.Error(verb, "VALUE and --file cannot be used together; use only one"),
            };
        }
        catch (Exception refused) when (Describe(refused) is { } fault)
        {
            throw Usage.Error(verb, fault, refused);
        }
    }

    /// <summary>Describes a fault of the input; null for any other exception.</summary>
    public static string? Describe(Exception fault) => fault switch
    {
        MeshException or HoconParserException => fault.Message,
        IOException or UnauthorizedAccessException => $"the value cannot be read: {fault.Message.TrimEnd('.')}; check its permissions",
        _ => null,
    };

    // With a buffer, closing a named pipe would wait for a pending read.
    public static FileStream Open(FileInfo file) => new(file.FullName, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);

    /// <summary>Prints only the value: a string as plain text, anything else as JSON.</summary>
    public static void Write(JToken value, CliEnvironment env)
    {
        string text = NodeJson.Raw(value) ?? JsonText.Of(value);
        // Escape control characters on a terminal, but leave piped output unchanged.
        env.Out.WriteLine(env.OutIsTerminal ? Printable.Of(text) : text);
    }

    private static JToken ReadArgument(string verb, string text, CliEnvironment env)
    {
        JToken value = TypedValue.Read(text, "VALUE", "correct it, pass it with --file, or add --text");
        if (TypedValue.Doubt(text, value) is { } doubt)
            env.Error.WriteLine($"pigeon {verb}: warning: VALUE '{CliOptions.Shown(text)}' {doubt}; it is used as text, which --text confirms");
        return value;
    }

    private static async Task<JToken> ReadFileAsync(FileInfo file, ParseResult parsed, CancellationToken stop)
    {
        await using FileStream stream = Open(file);
        return Typed(await ReadAllAsync(stream, stop), $"--file '{CliOptions.Shown(file.Name)}'", parsed);
    }

    private static async Task<byte[]> ReadInputAsync(ParseResult parsed, CliEnvironment env, CancellationToken stop)
    {
        Task<byte[]> input = ReadAllAsync(env.In, stop);
        if (OffersLines(parsed) && await Task.WhenAny(input, Task.Delay(OpenPipeNotice, env.Time, stop)) != input && !stop.IsCancellationRequested)
            env.Error.WriteLine("pigeon pub: waiting for the end of standard input; add --lines to publish each line as it arrives");
        return await input;
    }

    private static bool OffersLines(ParseResult parsed) => parsed.CommandResult.Command.Options.Contains(PublishCommand.Lines);

    // Normalize the encoding and line ends and drop the final line end, so that the same lines always give the same value.
    private static JToken Typed(byte[] bytes, string source, ParseResult parsed)
    {
        using MemoryStream stream = new(bytes);
        string text = TextFile.Read(stream, int.MaxValue).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        // Empty input usually means that the program before the pipe failed.
        if (text.Length == 0)
            throw new MeshException(MeshErrors.BadContent, $"{source} is empty; for an empty text, give '\"\"' as VALUE");
        text = text.EndsWith('\n') ? text[..^1] : text;
        return parsed.GetValue(AsText) ? new JValue(text) : TypedValue.Read(
            text, source, $"{(OffersLines(parsed) && TypedValue.IsJsonLines(text) ? "add --lines" : "correct it")}, or add --text");
    }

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
