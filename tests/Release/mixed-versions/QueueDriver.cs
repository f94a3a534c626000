// A peer with a state directory that reads one JSON command a line and answers each. It is built against both versions.
// It appends the messages that it handles to STATE.handled, and the numbers that its stream has enqueued to STATE.accepted.
using System.IO;
using Akka.Hosting;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

(Uri hub, string name, string network, string state) = (new(args[0]), args[1], args[2], args[3]);
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddLogging();
builder.Services.AddAkka("driver", akka => akka
    .AddHocon("akka.loglevel = OFF\npeerpigeon.links = [direct]", HoconAddMode.Prepend)
    .WithPeerPigeon(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.SignalingUrl, mesh.Name, mesh.StatePath) =
        (network, false, hub, name, state)));
using IHost host = builder.Build();
await host.StartAsync();
IPeerPigeonMesh peer = host.Services.GetRequiredService<IPeerPigeonMesh>();
await using IAsyncDisposable echo = peer.Handle<int, int>("echo", (number, _) => Task.FromResult(number));
await using IAsyncDisposable orders = peer.Handle<int, bool>("orders", Note);
await using IAsyncDisposable? jobs = name == "worker" ? peer.Handle<int, bool>("jobs", Note) : null;
await using IAsyncDisposable? events = name == "subscriber" ? peer.Handle<int, bool>("events", Note, new() { Subscriber = name }) : null;
TimeSpan lifetime = TimeSpan.FromDays(1), timeout = TimeSpan.FromSeconds(20);

while (await Console.In.ReadLineAsync() is { } line)
{
    JArray command = JArray.Parse(line);
    JToken result;
    try
    {
        result = await RunAsync((string)command[0]!, (string)command[1]!, (int)command[2]).WaitAsync(2 * timeout);
    }
    catch (Exception refused) when (refused is MeshException or TimeoutException)
    {
        result = new JObject { ["refused"] = refused.Message };
    }
    Console.WriteLine(result.ToString(Formatting.None));
}
await host.StopAsync();

Task<bool> Note(int number, TopicMessage<int> message, System.Threading.CancellationToken cancel)
{
    lock (state)
        File.AppendAllText($"{state}.handled", $"{number} {message.MessageId}\n");
    return Task.FromResult(true);
}

async Task<JToken> RunAsync(string verb, string text, int number)
{
    switch (verb)
    {
        case "enqueue": return (await peer.EnqueueAsync(To.Name(text), "orders", number, lifetime)).MessageId;
        case "copies": await peer.Storage.WaitForCopiesAsync(1, timeout); return true;
        case "receipt": await peer.WaitForReceiptAsync(text); return true;
        case "stream": _ = StreamAsync(text, number); return true;
        case "waiting":
            QueueUsage usage = await peer.Queue.GetUsageAsync();
            return usage.Outgoing.Concat(usage.Incoming).Concat(usage.Custody).Sum(depth => depth.Waiting);
        default: return await peer.AskAsync<int>(To.Name(text), "echo", number) == number;
    }
}

// Enqueues consecutive numbers below a limit. After a crash it repeats the call that was interrupted.
async Task StreamAsync(string receiver, int limit)
{
    (To to, string topic) = receiver switch
    {
        "worker" => (To.Any, "jobs"),
        "subscriber" => (To.Subscribers, "events"),
        _ => (To.Name(receiver), "orders"),
    };
    string accepted = $"{state}.accepted";
    for (int number = File.Exists(accepted) ? File.ReadLines(accepted).Count() : 0; number < limit; number++)
    {
        await peer.EnqueueAsync(to, topic, number, lifetime, new CallOptions { DeduplicationKey = $"{number}" });
        File.AppendAllText(accepted, $"{number}\n");
    }
}
