using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The HTTP API of one peer (the node API): its routes and their handlers.</summary>
internal sealed partial class NodeApiEndpoints : IDisposable
{
    /// <summary>Bytes of one request body, 1 MiB; a longer one is refused with 413. Raising it lets one request hold more memory.</summary>
    public const int MaxBodyBytes = 1_048_576;

    /// <summary>The error for a path without a route.</summary>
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
    private readonly MetricReader? _metrics;      // of the whole process, so a room has none

    /// <summary>The API of one peer.</summary>
    /// <param name="options">The access options; if null, only local callers are served.</param>
    public NodeApiEndpoints(
        IPeerPigeonMesh mesh, MeshCommands commands, MeshEventLines events, TimeProvider time, PeerPigeonApiOptions? options = null)
        : this(mesh, commands, events, time, options?.CreateAccess() ?? new NodeAccess(token: null)) =>
        _metrics = new MetricReader(namesRooms: options?.AuthorizeRoom is not null);

    private NodeApiEndpoints(IPeerPigeonMesh mesh, MeshCommands commands, MeshEventLines events, TimeProvider time, NodeAccess access)
    {
        _mesh = mesh;
        _commands = commands;
        _time = time;
        _history = new(events, () => commands.Status().ToJson(), time);
        _streams = new(time, _history.Fault);
        _events = new(_history, _streams);
        _eventLines = events;
        _access = access;
        _guard = new(_access, time);
        _health = new(MeshHealth.Of(mesh, time), _access);
    }

#pragma warning disable CS8618 // Only Describe calls it, and reads no field.
    private NodeApiEndpoints()
    {
    }
#pragma warning restore CS8618

    /// <summary>The API of a room, which <see cref="RoomApi"/> maps.</summary>
    public static NodeApiEndpoints ForRoom(MeshCommands commands, MeshEventLines events, TimeProvider time, NodeAccess access) =>
        new(commands.Mesh, commands, events, time, access);

    public void Map(IEndpointRouteBuilder host)
    {
        ApiMapping.Map(host, _metrics is null ? Routes() : Routes().Append(MetricsRoute.Of(_metrics)), _guard);
        ApiMapping.MapRest(host, "/api", UnknownRoute, _guard);
    }

    /// <summary>Maps the OpenAPI document, with the same access check as the API.</summary>
    public void MapDescription(IEndpointRouteBuilder host) => host.MapOpenApi().Add(endpoint =>
    {
        RequestDelegate serve = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = http => _guard.RunAsync(http, serve);
    });

    /// <exception cref="MeshException">The operation needs the API's token at this peer, and the request lacks it.</exception>
    public void RequireTokenFor(Operation operation, HttpContext http)
    {
        if (operation.Token == TokenNeed.Always || (operation.Token == TokenNeed.InManagedNetwork && _mesh.FindRoster() is not null))
            RequireToken(http, "administration");
    }

    public void Dispose()
    {
        _history.Dispose();
        _metrics?.Dispose();
    }

    private static Task OkAsync(HttpContext http, IBody body) => Problems.WriteJsonAsync(http, StatusCodes.Status200OK, BodyJson.ToOutput(body));

    private CommandFields QueryOf(HttpContext http, bool skipsEmpty = false) => _commands.WithNames(QueryFields.Of(http.Request, skipsEmpty));

    private ApiRoute RouteOf(Operation operation)
    {
        string[] pathFields = operation.PathFields;
        return new(operation, async http =>
        {
            RequireTokenFor(operation, http);
            CommandFields fields = operation.Body is null ? QueryOf(http) : _commands.WithNames(await RequestFields.BodyAsync(http));

            // Routing leaves an encoded '/' encoded.
            foreach (string name in pathFields)
                fields.Set(name, ((string)http.Request.RouteValues[name]!).Replace("%2F", "/", StringComparison.OrdinalIgnoreCase));
            object? response = await operation.RunAsync(_commands, fields, http.RequestAborted);
            await Problems.WriteJsonAsync(http, operation.Responses[0].Status, BodyJson.ToOutput(response));
        });
    }

    private void RequireToken(HttpContext http, string what)
    {
        if (!_access.HasToken(http.Request))
        {
            throw new MeshException(
                MeshErrors.Unauthorized, $"{what} needs a token, also on loopback; give this peer one (--http-token-file, or Token)");
        }
    }

    private async Task SendAsync(HttpContext http)
    {
        CommandFields fields = _commands.WithNames(await RequestFields.BodyAsync(http));
        if (fields.OptionalText("to") is null)
        {
            SentMessage sent = await _commands.SendAsync(fields, http.RequestAborted);
            await Problems.WriteJsonAsync(http, StatusCodes.Status202Accepted, SentBody.Of(sent).ToJson());
            return;
        }

        if (fields.Has("group"))
            throw new MeshException(MeshErrors.BadCommand, "'group' applies only to a broadcast; omit it, or 'to'");
        SentDirectMessage direct = await _commands.SendDirectAsync(
            fields.Peer("to"), fields.Content("content").For(_commands.Mesh), fields.OptionalFlag("requireEncryption"), http.RequestAborted,
            fields.OptionalFlag("allowLegacyEncryption"));
        int status = direct.Acknowledged ? StatusCodes.Status200OK : StatusCodes.Status202Accepted;
        await Problems.WriteJsonAsync(http, status, SentDirectBody.Of(direct).ToJson());
    }
}
