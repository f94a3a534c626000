using System.Net.Mime;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Lists the caller's rooms, and runs an operation on the queue of each.</summary>
internal sealed class AllRoomsApi(RoomApi rooms)
{
    public const string ListPath = "/api/rooms";

    // These fields hold a message id, which belongs to one room.
    private static readonly string[] SingleRoomFields = ["messageId", "parentId", "after"];

    private static Operation[] Offered =>
        [QueueOperations.Usage, QueueOperations.List, QueueOperations.Retry, QueueOperations.Purge, QueueOperations.Replay];

    public IEnumerable<ApiRoute> Routes() => Offered.Select(RouteOf).Prepend(
        new(HttpMethods.Get, ListPath, "List the rooms that the caller may use", ListAsync)
        {
            Responses = [(StatusCodes.Status200OK, typeof(RoomsBody), MediaTypeNames.Application.Json)],
        });

    private static async Task<CommandFields> ReadFieldsAsync(HttpContext http, Operation operation)
    {
        CommandFields fields = operation.Body is null ? QueryFields.Of(http.Request, skipsEmpty: false) : await RequestFields.BodyAsync(http);
        return Array.Find(SingleRoomFields, fields.Has) is { } name
            ? throw new MeshException(MeshErrors.BadCommand, $"'{name}' applies to one room; use {RoomPath.Pattern}{operation.Path}")
            : fields;
    }

    private ApiRoute RouteOf(Operation operation) => new(operation, http => RunAsync(http, operation))
    {
        Path = ListPath + operation.Path["/api".Length..],
        Summary = $"{operation.Summary}, in each room that the caller may use",
        Description = $"Each result is that of `{operation.Method} {operation.Path}`. A room that fails does not stop the others, so check `failed`.",
        Responses = [(StatusCodes.Status200OK, typeof(RoomResultsBody), MediaTypeNames.Application.Json)],
        Problems = [StatusCodes.Status400BadRequest],
    };

    private async Task ListAsync(HttpContext http) =>
        await Problems.WriteJsonAsync(http, StatusCodes.Status200OK, new RoomsBody([.. await rooms.FindAllowedAsync(http)]).ToJson());

    // It writes a RoomResultsBody piece by piece, because the pages of many rooms need not fit into memory.
    private async Task RunAsync(HttpContext http, Operation operation)
    {
        const string Start = """{"rooms":[""";
        CommandFields fields = await ReadFieldsAsync(http, operation);
        http.Response.ContentType = MediaTypeNames.Application.Json;
        var failed = 0;

        // The start goes out with the first result, so that a bad command can still set the status code.
        var hasStarted = false;
        foreach (string room in await rooms.FindAllowedAsync(http))
        {
            RoomResultBody result = await RunInAsync(room, http, operation, fields);
            failed += result.Code is null ? 0 : 1;
            await http.Response.WriteAsync((hasStarted ? "," : Start) + JsonText.Of(result.ToJson()), http.RequestAborted);
            hasStarted = true;
        }

        await http.Response.WriteAsync($$"""{{(hasStarted ? "" : Start)}}],"failed":{{failed}}}""", http.RequestAborted);
    }

    // A bad command is the same for every room, so it fails the whole request while a status code can still be sent.
    private async Task<RoomResultBody> RunInAsync(string room, HttpContext http, Operation operation, CommandFields fields)
    {
        try
        {
            return new(room, Result: new(await rooms.Require(room).RunAsync(http, operation, fields)));
        }
        catch (MeshException error) when (error.Code != MeshErrors.BadCommand || http.Response.HasStarted)
        {
            return new(room, Code: error.Code, Detail: error.Message);
        }
    }
}
