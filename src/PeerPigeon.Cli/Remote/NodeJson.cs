using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary>
/// Defensive accessors for a JSON response, which may not come from a peer. Required fields are validated first; other missing fields read as empty.
/// </summary>
internal static class NodeJson
{
    /// <summary>The first of <paramref name="fields"/> that is missing or has the wrong type, or null if all are valid.</summary>
    public static string? FirstMissing(JToken answer, IReadOnlyList<(string Path, JTokenType Type)> fields) => fields
        .Where(field => (answer as JObject)?.SelectToken(field.Path)?.Type != field.Type)
        .Select(field => field.Path)
        .FirstOrDefault();

    /// <summary>A string, escaped for the terminal; empty if the value is not a string.</summary>
    public static string Text(JToken? value) => Printable.Of(Raw(value) ?? "");

    /// <summary>An unescaped string; null if the value is not a string.</summary>
    public static string? Raw(JToken? value) => value?.Type == JTokenType.String ? (string?)value : null;

    /// <summary>An integer; null if the value is not an integer.</summary>
    public static long? Number(JToken? value) => value is JValue { Value: long number } ? number : null;

    public static double? Real(JToken? value) => value?.Type is JTokenType.Integer or JTokenType.Float ? (double)value : null;

    public static bool Flag(JToken? value) => value is JValue { Value: true };

    public static PeerId? Peer(JToken? value) => PeerId.TryParse(Raw(value) ?? "", out PeerId id) ? id : null;

    /// <summary>An object of tags as <c>key=value</c> pairs, escaped for the terminal.</summary>
    public static string Tags(JToken? tags) =>
        Printable.Of(string.Join(", ", (tags as JObject ?? []).Properties().Select(tag => $"{tag.Name}={Raw(tag.Value)}")));

    /// <summary>The name and short id of the sender of a message or reply.</summary>
    public static string Sender(JObject message) => Peer(message["from"]) is { } id ? MemberNames.Label(id, Raw(message["fromName"])) : "";

    public static JToken Content(JObject message) => message["content"] ?? JValue.CreateNull();

    /// <summary>The problems in a status, apart from one that repeats an entry of its <c>storageLosses</c>.</summary>
    public static IEnumerable<JObject> OtherProblems(JObject status) => Objects(status["problems"])
        .Where(problem => !(status["storageLosses"] as JArray ?? []).Any(loss => Raw(loss) == Raw(problem["detail"])));

    /// <summary>The objects of a list.</summary>
    public static IEnumerable<JObject> Objects(JToken? list) => (list as JArray ?? []).OfType<JObject>();
}
