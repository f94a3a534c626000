using System.Globalization;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Bench.Processes;

/// <summary>The reply of <c>join --json</c> to a command.</summary>
/// <param name="Id">The number of the command.</param>
/// <param name="Fault">The error code; null on success.</param>
/// <remarks>Successful replies are read without a JSON parser, so that the benchmark takes little CPU time from the peers.</remarks>
internal readonly record struct ReplyLine(int Id, string? Fault)
{
    /// <summary>The error code used when a read succeeds but finds no record.</summary>
    public const string NotFound = "not_found";

    private const string Begin = """{"event":"reply",""";
    private const string IdField = "\"id\":";
    private const string Done = ",\"ok\":true";
    private const string Nothing = "\"result\":null}";

    /// <summary>Null when the line is not a reply.</summary>
    public static ReplyLine? Of(string line)
    {
        if (!line.StartsWith(Begin, StringComparison.Ordinal))
            return null;
        int start = line.IndexOf(IdField, StringComparison.Ordinal) + IdField.Length;
        int end = line.IndexOf(',', start);
        int id = int.Parse(line.AsSpan(start, end - start), NumberStyles.None, CultureInfo.InvariantCulture);
        if (string.CompareOrdinal(line, end, Done, 0, Done.Length) != 0)
            return new(id, (string?)JObject.Parse(line)["error"]!["code"]);
        return new(id, line.EndsWith(Nothing, StringComparison.Ordinal) ? NotFound : null);
    }
}
