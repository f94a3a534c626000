using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Serves the node API of each open room under <c>/rooms/NAME</c>, to the callers that the application authorizes for it.</summary>
internal sealed class RoomApi(MeshRegistry registry, Func<HttpContext, string, ValueTask<bool>> authorize, NodeAccess access, TimeProvider time)
{
    private readonly ConcurrentDictionary<MeshHandle, Lazy<ServedRoom>> _served = [];

    public void Map(IEndpointRouteBuilder host)
    {
        RequestGuard guard = new(access, time);
        ApiMapping.Map(host, NodeApiEndpoints.Describe().Where(route => route.IsForRooms).Select(ForRooms), guard);
        ApiMapping.Map(host, new AllRoomsApi(this).Routes(), guard);
        ApiMapping.MapRest(host, $"{RoomPath.Pattern}/api", NodeApiEndpoints.UnknownRoute, guard);
    }

    /// <summary>The caller's rooms, in order. It includes those that are listed, but could not be opened.</summary>
    public async Task<List<string>> FindAllowedAsync(HttpContext http)
    {
        IEnumerable<string> troubled = registry.GetProblems().Select(problem => problem.Room).OfType<string>();
        List<string> allowed = [];
        foreach (string name in registry.Rooms.Select(room => room.Name).Union(troubled).Order(StringComparer.Ordinal))
        {
            if (await authorize(http, name))
                allowed.Add(name);
        }

        return allowed;
    }

    /// <exception cref="MeshException">The room is not open.</exception>
    public ServedRoom Require(string name) =>
        _served.GetOrAdd(registry.FindRoom(name) ?? throw NotOpen(name), opened => new Lazy<ServedRoom>(() => Serve(opened))).Value;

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

        await Require(name).ServeAsync(http, route);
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
