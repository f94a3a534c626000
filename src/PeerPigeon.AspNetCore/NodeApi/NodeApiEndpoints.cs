using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The HTTP API of one peer (the node API): its routes and their handlers.</summary>
internal sealed partial class NodeApiEndpoints : IDisposable
{
    /// <summary>Bytes of one request body, 1 MiB; a longer one is refused with 413. Raising it lets one request hold more memory.</summary>
    public const int MaxBodyBytes = 1_048_576;

    /// <summary>The error for a path without a route. The command line recognizes an older peer by it, so it must not change.</summary>
    public const string UnknownRoute = "no API route matches this path";

    private readonly IPeerPigeonMesh _mesh;
    private readonly MeshCommands _commands;
    private readonly TimeProvider _time;
    private readonly EventHistory _history;
    private readonly EventStream _events;
    private readonly ServerSentEvents _streams;
    private readonly MeshEventLines _eventLines;
    private readonly NodeAccess _access;
    private readonly RequestGuard _guard;
    private readonly HealthEndpoints _health;
    private readonly MetricReader _metrics = new();

    /// <summary>The API of one peer.</summary>
    /// <param name="options">The access options; if null, only local callers are served.</param>
    public NodeApiEndpoints(
        IPeerPigeonMesh mesh, MeshCommands commands, MeshEventLines events, TimeProvider time, PeerPigeonApiOptions? options = null)
    {
        (_mesh, _commands, _time) = (mesh, commands, time);
        _history = new(events, commands.Status, time);
        _streams = new(time, _history.Fault);
        _events = new(_history, _streams);
        _eventLines = events;
        _access = new((options ?? new()).Checked().Token);
        _guard = new(_access, time);
        _health = new(MeshHealth.Of(mesh, time), _access);
    }

    public void Map(IEndpointRouteBuilder host)
    {
        foreach (IGrouping<string, ApiRoute> path in Routes().GroupBy(route => route.Path))
        {
            foreach (ApiRoute route in path)
                route.Map(host, route.IsOpen ? route.Serve : http => _guard.RunAsync(http, route.Serve, isPage: !route.IsStreaming(http.Request)));
            ApiRoute[] routes = [.. path];
            bool isOpen = routes.All(route => route.IsOpen);
            host.Map(path.Key, http => isOpen ? ServeOtherAsync(http, routes) : _guard.RunAsync(http, other => ServeOtherAsync(other, routes)))
                .WithDisplayName($"node API {path.Key}").ExcludeFromDescription();
        }

        host.Map(
            "/api/{**rest}", http => _guard.RunAsync(http, static _ => throw new MeshException(MeshErrors.NotFound, UnknownRoute)))
            .WithDisplayName("node API").ExcludeFromDescription();
    }

    /// <summary>Maps the OpenAPI document, with the same access check as the API.</summary>
    public void MapDescription(IEndpointRouteBuilder host) => host.MapOpenApi().Add(endpoint =>
    {
        RequestDelegate serve = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = http => _guard.RunAsync(http, serve);
    });

    public void Dispose()
    {
        _history.Dispose();
        _metrics.Dispose();
    }

    // Handles methods without a route: HEAD like GET, OPTIONS with the allowed methods, and all others with 405.
    private static async Task ServeOtherAsync(HttpContext http, ApiRoute[] routes)
    {
        ApiRoute? get = Array.Find(routes, route => route.Method == HttpMethods.Get && !route.IsStreaming(http.Request));
        if (get is not null && HttpMethods.IsHead(http.Request.Method))
        {
            await get.Serve(http);
            return;
        }

        string allowed = string.Join(", ", routes.Select(route => route.Method).Concat(get is null ? [] : [HttpMethods.Head]));
        http.Response.Headers.Allow = allowed;
        if (HttpMethods.IsOptions(http.Request.Method))
            http.Response.StatusCode = StatusCodes.Status204NoContent;
        else
            await Problems.WriteProblemAsync(
                http, MeshErrors.NotFound, $"{http.Request.Path} supports only {allowed}", StatusCodes.Status405MethodNotAllowed);
    }

    private static Task OkAsync(HttpContext http, JToken body) => Problems.WriteJsonAsync(http, StatusCodes.Status200OK, body);

    private async Task MetricsAsync(HttpContext http)
    {
        http.Response.ContentType = PrometheusText.MediaType;
        http.Response.Headers.CacheControl = "no-store";
        await http.Response.WriteAsync(_metrics.Write(), http.RequestAborted);
    }

    private CommandFields QueryOf(HttpContext http, bool skipsEmpty = false) => _commands.WithNames(QueryFields.Of(http.Request, skipsEmpty));

    // An empty body counts as an empty object.
    private static async Task<CommandFields> BodyAsync(HttpContext http) =>
        CommandFields.Read(await RequestGuard.ReadBodyAsync(http) is { Length: > 0 } body ? body : "{}"u8.ToArray(), "body");

    private static void RefuseSelectorsInQuery(HttpContext http)
    {
        if (http.Request.QueryString.HasValue && QueryFields.Of(http.Request).FindSelector() is { } name)
        {
            throw new MeshException(
                MeshErrors.BadCommand, $"'{Printable.Brief(name)}' is in the query, which this call does not read; put its fields in the body");
        }
    }

    private async Task SendAsync(HttpContext http)
    {
        CommandFields fields = _commands.WithNames(await BodyAsync(http));
        if (fields.WithoutLookalikeOf("to").OptionalText("to") is null)
        {
            RefuseSelectorsInQuery(http);
            SentMessage sent = await _commands.SendAsync(fields, http.RequestAborted);
            await Problems.WriteJsonAsync(http, StatusCodes.Status202Accepted, MeshJson.Of(sent));
            return;
        }

        SentDirectMessage direct = await _commands.SendDirectAsync(
            fields.Peer("to"), fields.Content("content").For(_commands.Mesh), fields.RequiresEncryption(), http.RequestAborted,
            fields.OptionalFlag("allowLegacyEncryption"));
        await Problems.WriteJsonAsync(http, direct.Acknowledged ? StatusCodes.Status200OK : StatusCodes.Status202Accepted, MeshJson.Of(direct));
    }
}
