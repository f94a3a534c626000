using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace PeerPigeon.AspNetCore;

/// <summary>One route of the HTTP API: its handler and its OpenAPI metadata.</summary>
/// <param name="Path">The pattern of its path.</param>
/// <param name="Summary">The summary for the OpenAPI document.</param>
internal sealed record ApiRoute(string Method, string Path, string Summary, RequestDelegate Serve)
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

    private string Tag => Path.StartsWith(RoomPath.Pattern, StringComparison.Ordinal) ? "room"
        : Path.StartsWith("/api", StringComparison.Ordinal) ? "peer"
        : "operations";

    /// <summary>Adds it to a host.</summary>
    public void Map(IEndpointRouteBuilder host, RequestDelegate guarded)
    {
        IEndpointConventionBuilder endpoint = host.MapMethods(Path, [Method], guarded)
            .WithDisplayName($"node API {Method} {Path}")
            .WithSummary(Summary)
            .WithDescription(Description)
            .WithTags(Tag)
            .WithMetadata(guarded.Method, this);
        foreach ((int status, Type? shape, string media) in Responses)
            endpoint.WithMetadata(new ProducesResponseTypeMetadata(status, shape ?? typeof(void), [media]));
        foreach (int status in Problems.Union(IsOpen ? [] : [401, 403]).Union(Body is null ? [] : [413]))
            endpoint.WithMetadata(new ProducesResponseTypeMetadata(status, typeof(ProblemBody), ["application/problem+json"]));
        ApiDescriptions.Describe(endpoint, this);
    }
}
