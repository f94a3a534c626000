using System.Runtime.CompilerServices;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Commands;

namespace PeerPigeon.Cli.Remote;

/// <summary>Reads one value from each line of a stream, as soon as the line is complete.</summary>
internal static class ValueLines
{
    /// <summary>Yields each value with its line number, and skips blank lines.</summary>
    /// <exception cref="MeshException">A line is too long, not text, or broken JSON.</exception>
    public static async IAsyncEnumerable<(long Line, JToken Value)> ReadAsync(
        Stream input, bool isText, [EnumeratorCancellation] CancellationToken stop)
    {
        await foreach ((long number, string text) in TextLines.ReadAsync(input, LineReader.MaxLineBytes, stop))
            yield return (number, isText ? new JValue(text) : TypedValue.Read(text, $"line {number}", "write each value on one line, or add --text"));
    }
}
