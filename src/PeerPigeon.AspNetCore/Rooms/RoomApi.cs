using System.Collections.Concurrent;
using System.Net.Mime;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Serves the node API of each open room under <c>/rooms/NAME</c>, to the callers that the application authorizes for it.</summary>
internal sealed class RoomApi(MeshRegistry registry, Func<HttpContext, string, ValueTask<bool>> authorize, NodeAccess access, TimeProvider time)
{
    public const string ListPath = "/api/rooms";

    private readonly ConcurrentDictionary<MeshHandle, Lazy<ServedRoom>> _served = [];

    public void Map(IEndpointRouteBuilder host)
    {
        RequestGuard guard = new(access, time);
        ApiMapping.Map(host, NodeApiEndpoints.Describe().Where(route => route.IsForRooms).Select(ForRooms).Append(ListRoute()), guard);
        ApiMapping.MapRest(host, $"{RoomPath.Pattern}/api", NodeApiEndpoints.UnknownRoute, guard);
    }

    private ApiRoute ListRoute() => new(HttpMethods.Get, ListPath, "List the open rooms that the caller may use", ListAsync)
    {
        Responses = [(StatusCodes.Status200OK, typeof(RoomsBody), MediaTypeNames.Application.Json)],
    };

    private async Task ListAsync(HttpContext http)
    {
        List<string> allowed = [];
        foreach (string name in registry.Rooms.Select(room => room.Name).Order(StringComparer.Ordinal))
        {
            if (await authorize(http, name))
                allowed.Add(name);
        }

        await Problems.WriteJsonAsync(http, StatusCodes.Status200OK, new RoomsBody([.. allowed]).ToJson());
    }

    // No route is open, because a health probe would tell anybody that the room exists.
    private ApiRoute ForRooms(ApiRoute route) => route with
    {
        Path = RoomPath.Pattern + route.Path,
        IsOpen = false,
        Problems = [.. route.Problems.Union([StatusCodes.Status404NotFound])],
        Serve = http => ServeAsync(http, route),
    };

    private async Task ServeAsync(HttpContext http, ApiRoute route)
    {
        // The caller is authorized first, so that a refusal is the same for a room that exists and for one that does not.
        string name = RoomPath.NameIn(http);
        if (!await authorize(http, name))
            throw new MeshException(MeshErrors.Forbidden, $"this caller may not use the room '{Printable.Brief(name)}'; ask the host's operator");

        MeshHandle room = registry.FindRoom(name) ?? throw NotOpen(name);
        await _served.GetOrAdd(room, opened => new Lazy<ServedRoom>(() => Serve(opened))).Value.ServeAsync(http, route);
    }

    private MeshException NotOpen(string name)
    {
        MeshRegistry.Problem? problem = registry.GetProblems().FirstOrDefault(one => one.Room == name);
        string detail = problem is null
            ? $"no room '{Printable.Brief(name)}' is open in this process; check its name, which is case-sensitive"
            : $"the room '{Printable.Brief(name)}' is listed, but {problem.Detail}; {problem.Remedy}";
        return new(MeshErrors.NotFound, detail);
    }

    private ServedRoom Serve(MeshHandle room)
    {
        ServedRoom served = new(room, access, time);
        _ = ReleaseWhenClosedAsync(room, served);
        return served;
    }

    private async Task ReleaseWhenClosedAsync(MeshHandle room, ServedRoom served)
    {
        await room.Closed.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _served.TryRemove(room, out _);
        served.Dispose();
    }
}
