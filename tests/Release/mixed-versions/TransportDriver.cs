// A member of a private network that sends a price list in every way on command, and lists the ways in which it has received it intact.
using System.Collections.Concurrent;
using System.IO;
using System.Text;
using Akka.Hosting;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

(Uri hub, string name, string network, string links, string state) = (new(args[0]), args[1], args[2], args[3], args[4]);
string prices = string.Join(',', Enumerable.Range(0, 20_000).Select(number => $"tea {number}"));
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddLogging();
builder.Services.AddAkka("driver", akka => akka
    .AddHocon($"akka.loglevel = OFF\npeerpigeon.links = [{links}]", HoconAddMode.Prepend)
    .WithPeerPigeon(mesh => (mesh.NetworkName, mesh.NetworkKey, mesh.SignalingUrl, mesh.Name, mesh.StatePath) =
        (network, NetworkKey.Create(new Random(1)).ToText(), hub, name, state)));
using IHost host = builder.Build();
await host.StartAsync();
IPeerPigeonMesh peer = host.Services.GetRequiredService<IPeerPigeonMesh>();
ConcurrentQueue<string> received = new();
await using IAsyncDisposable ping = peer.Handle<int, int>("ping", (number, _) => Task.FromResult(number));
await using IAsyncDisposable echo = peer.Handle<string, string>("echo", (text, _) => Task.FromResult(Note("request", text)));
await using IAsyncDisposable orders = peer.Handle<string, string>("orders", (text, _) => Task.FromResult(Note("durable message", text)));
await using IAsyncDisposable uploads = peer.Accept("upload", async (stream, _, cancel) =>
    Note("byte stream", await new StreamReader(stream).ReadToEndAsync(cancel)));
peer.StreamReceived += async (_, file) =>
{
    StringBuilder text = new();
    await foreach (ReadOnlyMemory<byte> chunk in file.ReadAllAsync())
        text.Append(Encoding.ASCII.GetString(chunk.Span));
    Note("file", text.ToString());
};
_ = Task.Run(async () =>
{
    await foreach (TopicMessage<string> message in peer.SubscribeAsync<string>($"news.{name}"))
        Note("publication", message.Value);
});

while (await Console.In.ReadLineAsync() is { } line)
{
    JArray command = JArray.Parse(line);
    JToken result;
    try
    {
        result = await RunAsync((string)command[0]!, (string)command[1]!);
    }
    catch (MeshException refused)
    {
        result = $"refused: {refused.Message}";
    }

    Console.WriteLine(result.ToString(Formatting.None));
}

await host.StopAsync();

string Note(string way, string text)
{
    received.Enqueue(text == prices ? way : $"damaged {way}");
    return text;
}

async Task<JToken> RunAsync(string verb, string other)
{
    switch (verb)
    {
        case "ping":
            return await peer.AskAsync<int>(To.Name(other), "ping", 1) == 1;
        case "send":
            await peer.PublishAsync($"news.{other}", prices);
            await peer.EnqueueAsync(To.Name(other), "orders", prices, TimeSpan.FromHours(1));
            await peer.Storage.StoreAsync($"for-{other}", prices, new() { Space = DocumentSpace.Shared });
            await using (ServiceStream stream = await peer.OpenAsync(To.Name(other), "upload"))
            {
                await stream.WriteAsync(Encoding.ASCII.GetBytes(prices));
                stream.CompleteWrites();
                await stream.CopyToAsync(Stream.Null);
            }

            return await peer.AskAsync<string>(To.Name(other), "echo", prices) == prices;
        case "file":
            await peer.SendStreamAsync(To.Name(other), new MemoryStream(Encoding.ASCII.GetBytes(prices)), new() { Confirm = true });
            return true;
        default:
            bool hasDocument = await peer.Storage.GetAsync<string>($"for-{name}") == prices;
            return new JArray(received.Concat(hasDocument ? ["document"] : []).Order());
    }
}
