using System.Security.Claims;
using Akka.Actor;
using Akka.Hosting;
using Lobby;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Mvc;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Hub;

if (args is ["play", .. var arguments])
    return await Player.RunAsync(arguments);

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);

// Unless another hub is configured, the rooms use the one in this process.
builder.Configuration["PeerPigeon:SignalingUrl"] ??= $"{builder.Configuration["Urls"]}/mesh";
builder.Services.AddAkka("lobby", akka => akka
    .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
    .WithPeerPigeonHub()
    .WithPeerPigeonRooms(builder.Configuration)
    .WithActors((system, actors, services) => actors.Register<LobbyActor>(system.ActorOf(services.Props<LobbyActor>(), "rooms"))));

builder.Services.AddAuthentication().AddCookie(cookies => cookies.Cookie.SameSite = SameSiteMode.Strict);
builder.Services.AddAuthorization();

WebApplication app = builder.Build();
app.UseStaticFiles();
app.MapGet("/", () => Results.File("index.html", "text/html"));
app.MapGet("/signalr.js", () => Results.File(
    Path.Combine(app.Environment.ContentRootPath, "node_modules/@microsoft/signalr/dist/browser/signalr.min.js"), "text/javascript"));
app.MapPeerPigeonHub("/mesh");

PageRights player = new() { Subscribe = ["chat"], Ask = ["say", "history", "roll"], Watch = ["table"], Presence = true };
app.MapPeerPigeonPages("/pages", async (user, name, services) =>
{
    Room? room = await FindAsync(services.GetRequiredService<IRequiredActor<LobbyActor>>(), name);
    return room?.Settings.Admits(user.Identity!.Name!) == true ? player : null;
});

// Believes any name. Replace it with your identity provider.
app.MapPost("/login/{name:maxlength(32)}", (string name, HttpContext http) =>
    http.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, name)], "demo"))));

RouteGroupBuilder rooms = app.MapGroup("/rooms/{name:regex(^[a-z0-9-]+$):maxlength(32)}").RequireAuthorization();
rooms.MapPut("/", async (string name, [FromQuery] string[] guest, ClaimsPrincipal user, IRequiredActor<LobbyActor> lobby) =>
    ToResult(await lobby.ActorRef.Ask(new OpenRoom(name, user.Identity!.Name!, guest), LobbyActor.Timeout)));
rooms.MapDelete("/", async (string name, ClaimsPrincipal user, IRequiredActor<LobbyActor> lobby) =>
    ToResult(await lobby.ActorRef.Ask(new CloseRoom(name, user.Identity!.Name!), LobbyActor.Timeout)));
rooms.MapGet("/key", async (string name, ClaimsPrincipal user, IRequiredActor<LobbyActor> lobby) =>
    await FindAsync(lobby, name) is { } room && room.Settings.Owner == user.Identity!.Name ? Results.Text(room.Key) : Results.NoContent());

await app.RunAsync();
return 0;

static async Task<Room?> FindAsync(IRequiredActor<LobbyActor> lobby, string name) =>
    await lobby.ActorRef.Ask(new FindRoom(name), LobbyActor.Timeout) as Room;

static IResult ToResult(object reply) =>
    reply is Refused refused ? Results.Text(refused.Reason, statusCode: StatusCodes.Status409Conflict) : Results.NoContent();
