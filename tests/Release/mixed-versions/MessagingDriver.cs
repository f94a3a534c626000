// A peer that reads one JSON command a line and answers each. It is built against both versions.
using System.Collections.Concurrent;
using Akka.Hosting;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

(Uri hub, string name, string network, string links) = (new(args[0]), args[1], args[2], args[3]);
bool fallsBack = args is [.., "fallback"];
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddLogging();
builder.Services.AddAkka("driver", akka => akka
    .AddHocon($"akka.loglevel = OFF\npeerpigeon.links = [{links}]", HoconAddMode.Prepend)
    .WithPeerPigeon(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.SignalingUrl, mesh.Name) = (network, fallsBack, hub, name)));
using IHost host = builder.Build();
await host.StartAsync();
IPeerPigeonMesh peer = host.Services.GetRequiredService<IPeerPigeonMesh>();
ConcurrentQueue<string> received = new();
await using IAsyncDisposable handler = peer.Handle<string, string>("echo", (request, _) => Task.FromResult($"{name}:{request}"));
CallOptions options = new() { Headers = new System.Collections.Generic.Dictionary<string, string> { ["from"] = name } };
ReceiveOptions subscription = new() { Group = name.StartsWith("worker") ? "workers" : null };
_ = Task.Run(async () =>
{
    await foreach (TopicMessage<int> message in peer.SubscribeAsync<int>("numbers", subscription))
        received.Enqueue($"{message.FromName}:{message.Value}");
});
while (await Console.In.ReadLineAsync() is { } line)
{
    JArray command = JArray.Parse(line);
    JToken result;
    try
    {
        result = await RunAsync((string)command[0]!, (string)command[1]!, command[2]);
    }
    catch (MeshException refused)
    {
        result = $"refused: {refused.Message}";
    }

    Console.WriteLine(result.ToString(Formatting.None));
}

await host.StopAsync();

async Task<JToken> RunAsync(string verb, string to, JToken value)
{
    switch (verb)
    {
        case "ask":
            return await peer.AskAsync<string>(To.Name(to), "echo", (string)value!, options);
        case "publish":
            await peer.PublishAsync("numbers", (int)value, options);
            return true;
        case "network":
            return peer.NetworkName.Value;
        case "store":
            return (await peer.Storage.StoreAsync(to, value, new() { Space = DocumentSpace.Shared })).Value;
        case "read":
            return $"{(await peer.Storage.GetAsync(to))?.Value}, {await peer.Storage.WaitUntilCaughtUpAsync(TimeSpan.FromMinutes(1))}";
        case "received":
            return new JArray(received);
        default:
            return peer.GetPeers().Count(link => link.Status == "connected");
    }
}
