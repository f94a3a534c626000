using System.ComponentModel;

namespace PeerPigeon.AspNetCore;

[Description("The rooms that the caller may use, including listed ones that could not be opened.")]
internal sealed record RoomsBody([property: Description("Their names, in order.")] string[] Rooms) : IBody;

[Description("The results of one request in several rooms.")]
internal sealed record RoomResultsBody(
    [property: Description("In the order of their names.")] RoomResultBody[] Rooms,
    [property: Description("The number of rooms that have a `code` instead of a `result`.")] int Failed) : IBody;

[Description("The result of a request in one room.")]
internal sealed record RoomResultBody(
    [property: Description("Its name.")] string Room,
    [property: Description("The response of the room.")] AnyJson? Result = null,
    [property: Description("Instead, the code of its error.")] string? Code = null,
    [property: Description("The cause of that error.")] string? Detail = null) : IBody;
