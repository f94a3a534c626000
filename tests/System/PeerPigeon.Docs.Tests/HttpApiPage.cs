using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Docs.Tests;

/// <summary>Generates the HTTP API reference from the OpenAPI document that a peer serves.</summary>
internal static class HttpApiPage
{
    public static async Task<GeneratedPage> WriteAsync()
    {
        JToken document = await ReadDocumentAsync();
        (string Title, JToken Body)[] operations = [.. Fields(document["paths"])
            .SelectMany(path => Fields(path.Value).Select(method => ($"{method.Name.ToUpperInvariant()} {path.Name}", method.Value)))];

        GeneratedPage page = new("HTTP API reference", "the OpenAPI document and MeshErrors");
        page.Add(Description(document["info"]!));
        page.Add("A peer serves its OpenAPI document at `/openapi/v1.json`. For common tasks, see the [guide](../build/api.md).");
        page.Add("## Requests");
        page.AddTable(["Request", "Purpose"], operations.Select(operation => new[] { Link(operation.Title), Summary(operation.Body) }));
        foreach ((string title, JToken operation) in operations)
            AddOperation(page, title, operation);

        page.Add("## Error codes");
        page.Add("`MeshException.Code` and `pigeon join --json` use the same codes. The status is the usual one when a code occurs over HTTP.");
        page.AddTable(["Code", "Status", "Meaning"], MeshErrors.All.OrderBy(error => error.Code, StringComparer.Ordinal).Select(error => new[]
        {
            $"`{error.Code}`", Problems.StatusOf(error.Code).ToString(CultureInfo.InvariantCulture), GeneratedPage.Escape(error.Meaning),
        }));

        page.Add("## Response bodies");
        foreach (JProperty schema in Fields(document["components"]!["schemas"]).OrderBy(schema => schema.Name, StringComparer.Ordinal))
        {
            if (schema.Value["properties"] is null)
                continue;
            page.Add($"### {schema.Name}\n\n{Description(schema.Value)}");
            AddFields(page, "Field", schema.Value);
        }

        return page;
    }

    private static async Task<JToken> ReadDocumentAsync()
    {
        FakeMesh mesh = new();
        using MeshCommands commands = new(mesh, TimeProvider.System);
        using MeshEventLines events = new(mesh, TimeProvider.System);
        using NodeApiEndpoints api = new(mesh, commands, events, TimeProvider.System, null);
        await using ApiHost host = await ApiHost.StartAsync(static services => services.AddPeerPigeonApiDescription(), routes =>
        {
            routes.MapOpenApi();
            api.Map(routes);
        });
        return (await host.SendAsync("GET", "/openapi/v1.json", 200)).Body;
    }

    private static void AddOperation(GeneratedPage page, string title, JToken operation)
    {
        page.Add($"### {title}\n\n{Summary(operation)}. {Description(operation)}");
        page.AddTable(["Parameter", "In", "Type", "Description"], operation.SelectTokens("parameters[*]").Select(parameter =>
            new[] { $"`{parameter["name"]}`", $"{parameter["in"]}", TypeOf(parameter["schema"]), Description(parameter) }));
        if (operation.SelectToken("requestBody.content.*.schema") is { } body)
            AddFields(page, "Body field", body);

        ILookup<bool, JProperty> responses = Fields(operation["responses"]).OrderBy(response => response.Name, StringComparer.Ordinal)
            .ToLookup(response => response.Value["content"]?["application/problem+json"] is not null);
        string results = string.Join(", ", responses[false].Select(response =>
            response.Value.SelectToken("content.*.schema") is { } schema ? $"{response.Name} {TypeOf(schema)}" : response.Name));
        string errors = string.Join(", ", responses[true].Select(response => response.Name));
        page.Add($"Returns {results}.{(errors.Length > 0 ? $" [Errors](#error-codes): {errors}." : "")}");
    }

    private static void AddFields(GeneratedPage page, string title, JToken schema) => page.AddTable(
        [title, "Type", "Description"],
        Fields(schema["properties"]).Select(field => new[] { $"`{field.Name}`", TypeOf(field.Value), Description(field.Value) }));

    private static string TypeOf(JToken? schema)
    {
        if (schema?["$ref"]?.ToString().Split('/')[^1] is { } name and not "JsonNode")
            return Link(name);
        if (schema?["oneOf"] is { } choices)
            return string.Join(" or ", choices.Select(TypeOf).OrderBy(type => type == "null"));
        if (schema?["type"] is not { } types)
            return "any JSON";
        IEnumerable<string> names = types is JArray ? types.Select(type => $"{type}") : [$"{types}"];
        return string.Join(" or ", names.OrderBy(type => type == "null").Select(type => type == "array" ? $"array of {TypeOf(schema["items"])}" : type));
    }

    private static string Summary(JToken operation) => GeneratedPage.Escape((string?)operation["summary"]).TrimEnd('.');

    private static string Description(JToken item) =>
        GeneratedPage.Escape((string?)(item["description"] ?? item.SelectToken("oneOf[*].description")))
        + (item["default"] is { Type: not JTokenType.Null } value ? $" Default: {JsonText.Of(value)}." : "");

    private static string Link(string heading) => $"[{heading}](#{DocPage.AnchorOf(heading)})";

    private static IEnumerable<JProperty> Fields(JToken? item) => (item as JObject)?.Properties() ?? [];
}
