using System.Text.Json;
using System.Text.Json.Serialization;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>What version 0.7.0 has kept in the JSON of a row's options, and later versions keep in columns.</summary>
/// <param name="HandledBy">The subscribers that have handled an event.</param>
internal sealed partial record FormerOptions(string? Room, bool Early, string? OrderingKey, string[]? HandledBy)
{
    // It ends the JSON of a row with an ordering key, so that version 0.6.0 failed the row instead of ignoring the key.
    private const string KeyedSuffix = ",\"strictOrder\":\"by orderingKey\"}";

    private static readonly FormerOptions None = new(Room: null, Early: false, OrderingKey: null, HandledBy: null);

    /// <summary>The options of a row of any release, as valid JSON.</summary>
    public static string Unwrap(string json) => json.EndsWith(KeyedSuffix, StringComparison.Ordinal) ? $"{json[..^KeyedSuffix.Length]}}}" : json;

    /// <summary>Malformed options have none of these. Their row fails when it is sent.</summary>
    public static FormerOptions Parse(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(Unwrap(json), FormerJson.Default.FormerOptions) ?? None;
        }
        catch (JsonException)
        {
            return None;
        }
    }

    [JsonSerializable(typeof(FormerOptions))]
    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    private sealed partial class FormerJson : JsonSerializerContext;
}
