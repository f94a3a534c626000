// A hub and two peers with state directories. It uses what trimming can break: bound configuration, typed content, handlers and HTTP endpoints.
using Akka.Hosting;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Hub;

const string Token = "a-token-for-this-test";

WebApplicationBuilder builder = Builder();
builder.Services.AddAkka("hub", akka => akka.WithPeerPigeonHub());
await using WebApplication hub = builder.Build();
hub.MapPeerPigeonHub();
await hub.StartAsync();

await using WebApplication first = await StartPeerAsync("first"), second = await StartPeerAsync("second");
IPeerPigeonMesh sender = first.Services.GetRequiredService<IPeerPigeonMesh>(), receiver = second.Services.GetRequiredService<IPeerPigeonMesh>();
if (await receiver.Storage.GetAsync<Order>("order") is { } stored)
{
    Console.WriteLine($"on disk: {stored}");
    await StopAsync();
    return;
}

TaskCompletionSource linked = new(TaskCreationOptions.RunContinuationsAsynchronously);
TaskCompletionSource<MeshMessage> received = new(TaskCreationOptions.RunContinuationsAsynchronously);
sender.PeerConnected += (_, _) => linked.TrySetResult();
receiver.MessageReceived += (_, message) => received.TrySetResult(message);
await Task.WhenAll(sender.ConnectAsync(), receiver.ConnectAsync(), linked.Task);

JToken order = JToken.FromObject(new Order(7, 1.10m, ["tea"], new() { ["door"] = 2 }));
await sender.SendDirectMessageAsync(receiver.PeerId, order);
Console.WriteLine($"message: {(await received.Task).GetContent<Order>()}");

Console.WriteLine($"reply: {await sender.AskAsync<Order>(receiver.PeerId, "orders", order, new CallOptions { Timeout = TimeSpan.FromMinutes(2) })}");

await sender.Storage.StoreAsync("order", order, new() { Space = DocumentSpace.Shared });
await sender.Storage.WaitForCopiesAsync(1, TimeSpan.FromMinutes(2));
Console.WriteLine($"document: {await receiver.Storage.GetAsync<Order>("order")}");

using HttpClient http = new() { DefaultRequestHeaders = { Authorization = new("Bearer", Token) } };
Console.WriteLine($"hub: {await http.GetStringAsync($"{hub.Urls.Single()}/networks")}");
Console.WriteLine($"status: {await http.GetStringAsync($"{second.Urls.Single()}/api/status")}");
await StopAsync();

Task StopAsync() => Task.WhenAll(first.StopAsync(), second.StopAsync(), hub.StopAsync());

static WebApplicationBuilder Builder(params string[] settings) =>
    WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=Warning", .. settings]);

async Task<WebApplication> StartPeerAsync(string statePath)
{
    WebApplicationBuilder peer = Builder(
        "--PeerPigeon:NetworkName=published", "--PeerPigeon:AllowGlobalFallback=false", "--PeerPigeon:AutoConnect=false",
        "--PeerPigeon:WebRtc:Bind=127.0.0.1", $"--PeerPigeon:SignalingUrl={hub.Urls.Single()}", $"--PeerPigeon:StatePath={statePath}");
    peer.Services.AddAkka("peer", akka => akka.WithPeerPigeon(peer.Configuration));
    peer.Services.AddMeshHandler(
        "orders", (TopicMessage<Order> order, ILogger<Order> log, CancellationToken cancel) => ValueTask.FromResult(order.Value));
    WebApplication app = peer.Build();
    app.MapPeerPigeonApi(new() { Token = Token });
    await app.StartAsync();
    return app;
}

internal sealed record Order(int Id, decimal Price, List<string> Items, Dictionary<string, int> Notes)
{
    public override string ToString() => JToken.FromObject(this).ToString(Newtonsoft.Json.Formatting.None);
}
