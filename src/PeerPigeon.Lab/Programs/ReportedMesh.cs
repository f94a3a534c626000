using Newtonsoft.Json;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Lab.Programs;

/// <summary>The status of one mesh of a program, as the library's <c>LabStatusFile</c> writes it.</summary>
/// <param name="Room">Its name, if it is a room.</param>
/// <param name="Network">The network that it is in.</param>
/// <param name="Home">The network that it returns to after a fallback.</param>
/// <param name="Links">Its open links, with the fields that the reply to the <c>peers</c> command has for them.</param>
internal sealed record ReportedMesh(string Id, string? Room, string Network, string Home, JArray Links)
{
    /// <returns>Null if the text is not a status.</returns>
    public static ReportedMesh? Parse(string text)
    {
        try
        {
            using JsonTextReader reader = new(new StringReader(text)) { DateParseHandling = DateParseHandling.None };
            var json = JObject.Load(reader);
            return Text(json, "peerId") is { } id && Text(json, "networkName") is { } network && Text(json, "originalNetworkName") is { } home
                && json["links"] is JArray links
                ? new(id, Text(json, "room"), network, home, links)
                : null;
        }
        catch (JsonReaderException)
        {
            return null;
        }
    }

    /// <param name="name">The name of its program in the lab.</param>
    public PeerSnapshot ToSnapshot(string name)
    {
        IEnumerable<JToken> neighbours = Links.Where(link => (string?)link["networkName"] == Network && (bool?)link["onDemand"] != true);
        return new(name, Id, Network, [.. neighbours.Select(link => (string)link["peerId"]!)]);
    }

    private static string? Text(JObject json, string field) => (json[field] as JValue)?.Value as string;
}
