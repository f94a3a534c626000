using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace PeerPigeon.AspNetCore;

/// <summary>One route of the HTTP API, with its handler.</summary>
internal sealed record ApiRoute : RouteDescription
{
    public ApiRoute(string method, string path, string summary, RequestDelegate serve) : base(method, path, summary) => Serve = serve;

    public ApiRoute(RouteDescription description, RequestDelegate serve) : base(description) => Serve = serve;

    public RequestDelegate Serve { get; init; }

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
