// A peer that reads one JSON command a line and answers each. It is built against both versions.
using Akka.Hosting;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddLogging();
builder.Services.AddAkka("driver", akka => akka
    .AddHocon("akka.loglevel = OFF\npeerpigeon { links = [direct] }", HoconAddMode.Prepend)
    .WithPeerPigeon(mesh =>
    {
        (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.AutoConnect) = ("mixed", false, false);
        (mesh.SignalingUrl, mesh.StatePath) = (new(args[0]), args[1]);
    }));
using IHost host = builder.Build();
await host.StartAsync();
IPeerPigeonMesh peer = host.Services.GetRequiredService<IPeerPigeonMesh>();
while (await Console.In.ReadLineAsync() is { } line)
{
    JArray command = JArray.Parse(line);
    try
    {
        Console.WriteLine((await RunAsync((string)command[0]!, (string)command[1]!, command[2])).ToString(Formatting.None));
    }
    catch (MeshException refused)
    {
        Console.WriteLine(new JObject { ["refused"] = refused.Message }.ToString(Formatting.None));
    }
}

await host.StopAsync();

async Task<JObject> RunAsync(string verb, string name, JToken value)
{
    switch (verb)
    {
        case "connect": await peer.ConnectAsync(); return [];
        case "disconnect": await peer.DisconnectAsync(); return [];
        case "id": return new() { ["id"] = peer.GetStatus().PeerId.ToString() };
        case "traffic": return new() { ["bytes"] = peer.GetPeers().Sum(link => link.BytesOut) };
        case "record": await peer.Dht.PutAsync(name, value); return [];
        case "lookup": return new() { ["value"] = (await peer.Dht.GetAsync(name))?.Value };
    }

    IMeshStorage storage = peer.Storage;
    StoreOptions shared = new() { Space = DocumentSpace.Shared };
    await (verb switch
    {
        "keep" => storage.StoreAsync(name, value, new() { Space = DocumentSpace.Private }),
        "grant" => storage.GrantAsync(name, PeerId.Parse(((string)value!).TrimEnd('.'))),
        "put" => storage.StoreAsync(name, value, shared),
        "create" => storage.StoreAsync(name, value, shared with { IfVersion = "" }),
        "publish" => storage.StoreAsync(name, value, new() { Space = DocumentSpace.Public }),
        "delete" => storage.DeleteAsync(name),
        "field" => storage.Map("map").SetAsync(name, value),
        "unfield" => storage.Map("map").RemoveAsync(name),
        "add" => storage.Set("set").AddAsync(name),
        "remove" => storage.Set("set").RemoveAsync(name),
        "count" => storage.Counter("counter").AddAsync((long)value),
        "clear" => name == "map" ? storage.Map(name).ClearAsync() : name == "set" ? storage.Set(name).ClearAsync() : storage.Counter(name).ClearAsync(),
        _ => Task.CompletedTask,
    });
    JObject all = [];
    if (verb != "read")
        return all;
    foreach (DocumentInfo listed in (await storage.ListAsync()).Documents.Where(document => document.IsReadable))
        all[listed.Name] = (await storage.GetAsync(listed.Name))?.Value.ToString().TrimEnd('.');
    foreach ((string field, JToken held) in await storage.Map("map").GetAsync())
        all[$"map {field}"] = held.ToString().TrimEnd('.');
    all["set"] = new JArray(await storage.Set("set").GetAsync());
    all["counter"] = await storage.Counter("counter").GetAsync();
    return all;
}
