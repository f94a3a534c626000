using System.Text.Json.Nodes;

namespace PeerPigeon.ShopCheck;

/// <summary>A span that Aspire's dashboard has received.</summary>
internal sealed record Span(string Service, string Name, string Id, string? ParentId)
{
    /// <summary>Reads a trace in the JSON encoding of OTLP.</summary>
    public static IEnumerable<Span> ReadAll(JsonNode trace) =>
        from resource in trace["resourceSpans"]!.AsArray()
        let service = resource["resource"]!["attributes"]!.AsArray().First(attribute => (string?)attribute!["key"] == "service.name")
        from scope in resource["scopeSpans"]!.AsArray()
        from span in scope["spans"]!.AsArray()
        select new Span((string)service["value"]!["stringValue"]!, (string)span["name"]!, (string)span["spanId"]!, (string?)span["parentSpanId"]);
}
