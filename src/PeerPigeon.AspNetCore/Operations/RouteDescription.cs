using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.AspNetCore;

/// <summary>What a call of the HTTP API takes and returns. It is checked against each request, and published as OpenAPI.</summary>
/// <param name="Path">The pattern of its path.</param>
/// <param name="Summary">The summary for the OpenAPI document.</param>
internal abstract record RouteDescription(string Method, string Path, string Summary)
{
    /// <summary>The longer description for the OpenAPI document.</summary>
    public string Description { get; init; } = "";

    /// <summary>The schema of the request body; null if there is none.</summary>
    public Type? Body { get; init; }

    /// <summary>The responses, apart from the errors in <see cref="Problems"/>.</summary>
    public IReadOnlyList<(int Status, Type? Shape, string Media)> Responses { get; init; } = [];

    /// <summary>The statuses of its problem documents. Those of the access check and the body limit are added.</summary>
    public IReadOnlyList<int> Problems { get; init; } = [];

    /// <summary>Parameters of the query: name, type (string, boolean, integer), meaning.</summary>
    public IReadOnlyList<(string Name, string Type, string Meaning)> Query { get; init; } = [];

    /// <summary>The name of the query parameter that must be present, if any.</summary>
    public string? RequiredQuery { get; init; }

    /// <summary>The request headers that it reads.</summary>
    public IReadOnlyList<(string Name, string Meaning)> Headers { get; init; } = [];

    /// <summary>Whether the route needs no authorization, because it reveals nothing private.</summary>
    public bool IsOpen { get; init; }

    /// <summary>False if the route would show other tenants' networks, or move a room out of the one that the application chose.</summary>
    public bool IsForRooms { get; init; } = true;

    /// <summary>Whether a request gets a streaming response, which ends only with the connection.</summary>
    public Func<HttpRequest, bool> IsStreaming { get; init; } = static _ => false;

    /// <summary>Whether the body may be left out.</summary>
    public bool IsBodyOptional { get; init; }

    public string[] QueryNames => [.. Query.Select(parameter => parameter.Name)];

    /// <summary>The fields of its body; null if the body is a value of the application.</summary>
    public string[]? BodyFields => Body switch
    {
        null => [],
        _ when Body == typeof(JsonNode) => null,
        _ => [.. BodyField.AllOf(Body).Select(one => one.Name)],
    };
}
