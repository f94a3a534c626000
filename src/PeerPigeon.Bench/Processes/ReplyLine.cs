using System.Globalization;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Bench.Processes;

/// <summary>What <c>join --json</c> answers to a command.</summary>
/// <param name="Id">The number of the command.</param>
/// <param name="Fault">Why it was not done, an error code; null: it was.</param>
/// <remarks>Read without parsing the line: who measures must not take the processors from those who are measured.</remarks>
internal readonly record struct ReplyLine(int Id, string? Fault)
{
    /// <summary>Stands for the code where a record was read that is not there.</summary>
    public const string NotFound = "not_found";

    private const string Begin = """{"event":"reply",""";
    private const string IdField = "\"id\":";
    private const string Done = ",\"ok\":true";
    private const string Nothing = "\"result\":null}";

    /// <summary>Null when the line is no reply.</summary>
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
