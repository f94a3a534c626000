using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Hocon;

namespace PeerPigeon.Cli.Remote;

/// <summary>Reads one value from each line of a stream, as soon as the line is complete.</summary>
internal static class ValueLines
{
    /// <summary>Yields each value with its line number, and skips blank lines.</summary>
    /// <exception cref="MeshException">A line is too long, in an unknown encoding, or broken JSON.</exception>
    public static async IAsyncEnumerable<(long Line, JToken Value)> ReadAsync(
        Stream input, bool isText, [EnumeratorCancellation] CancellationToken stop)
    {
        await using Stream utf8 = await OpenAsUtf8Async(input, stop);
        LineReader lines = new(utf8);
        long number = 0;
        while (await lines.ReadAsync(stop).WaitAsync(stop) is { Kind: not LineKind.End } line)
        {
            foreach (string part in Decode(line, number + 1).Split('\r'))
            {
                number++;
                // Concatenated files have byte-order marks in the middle, and the copy command of Windows appends Ctrl+Z.
                string text = part.TrimStart('\ufeff').TrimEnd('\u001a');
                if (!string.IsNullOrWhiteSpace(text))
                    yield return (number, isText ? new JValue(text) : Parse(text, number));
            }
        }
    }

    // A comment or a code fence around JSON Lines would be published as a text.
    private static JToken Parse(string text, long number) => text.TrimStart() is ['/', '/' or '*', ..] or ['`', '`', '`', ..]
        ? throw new MeshException(MeshErrors.BadContent, $"line {number} is a comment or a Markdown code fence; remove it, or add --text")
        : TypedValue.Read(text, $"line {number}", "write each value on one line, or add --text");

    private static string Decode(InputLine line, long number) =>
        line.Kind == LineKind.TooLong ? throw new MeshException(MeshErrors.TooLarge, $"line {number} exceeds {LineReader.MaxLineBytes} bytes; split it")
        : !Utf8.IsValid(line.Utf8) || line.Utf8.Contains((byte)0) ? throw new MeshException(
            MeshErrors.BadContent, $"line {number} is not UTF-8; it may be in Windows-1252, or in UTF-16 without a byte-order mark; save it as UTF-8")
        : Encoding.UTF8.GetString(line.Utf8);

    // Windows PowerShell writes UTF-16. Only a first byte that can begin a byte-order mark makes this wait for more input.
    private static async Task<Stream> OpenAsUtf8Async(Stream input, CancellationToken stop)
    {
        var pipe = PipeReader.Create(input, new(leaveOpen: true));
        ReadResult start = await pipe.ReadAsync(stop).AsTask().WaitAsync(stop);
        while (start is { IsCompleted: false, Buffer: { Length: < 4, FirstSpan: [0 or 0xfe or 0xff, ..] } })
        {
            pipe.AdvanceTo(start.Buffer.Start, start.Buffer.End);
            start = await pipe.ReadAsync(stop).AsTask().WaitAsync(stop);
        }

        Encoding? marked = TextFile.EncodingOfMark(start.Buffer.Slice(0, Math.Min(4, start.Buffer.Length)).ToArray());
        pipe.AdvanceTo(start.Buffer.Start);
        return marked is null or UTF8Encoding ? pipe.AsStream() : Encoding.CreateTranscodingStream(pipe.AsStream(), marked, Encoding.UTF8);
    }
}
