using Newtonsoft.Json.Linq;

namespace PeerPigeon.Cli.Remote;

/// <summary>Accessors for the JSON of events, exports and hubs. A field that is missing, or has another type, reads as empty.</summary>
internal static class NodeJson
{
    /// <summary>A string, escaped for the terminal; empty if the value is not a string.</summary>
    public static string Text(JToken? value) => NodeText.Of(Raw(value));

    /// <summary>An unescaped string; null if the value is not a string.</summary>
    public static string? Raw(JToken? value) => value?.Type == JTokenType.String ? (string?)value : null;

    /// <summary>An integer; null if the value is not an integer.</summary>
    public static long? Number(JToken? value) => value is JValue { Value: long number } ? number : null;

    public static bool Flag(JToken? value) => value is JValue { Value: true };
}
