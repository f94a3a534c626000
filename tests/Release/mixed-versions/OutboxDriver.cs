// A replica of a shop with an outbox, or the office with an inbox. It reads one JSON command a line and answers each.
// It is built against both versions.
using System.Threading;
using Microsoft.EntityFrameworkCore;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.EntityFrameworkCore;

(string hub, string name, string state, string database) = (args[0], args[1], args[2], args[3]);
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration["PeerPigeon:SignalingUrl"] = hub;
builder.Configuration["PeerPigeon:NetworkName"] = "chain";
builder.Configuration["PeerPigeon:AllowGlobalFallback"] = "false";
builder.Configuration["PeerPigeon:Links"] = "direct";
builder.Configuration["PeerPigeon:Name"] = name;
builder.Configuration["PeerPigeon:StatePath"] = state;
builder.Services.AddLogging();
builder.Services.AddPeerPigeon(builder.Configuration);
builder.Services.AddSqlite<Store>($"Data Source={database}");
if (name == "office")
{
    builder.Services.AddMeshInbox<Store>(inbox => inbox.ConsumerName = "bookkeeping");
    builder.Services.AddMeshHandler("sales", (TopicMessage<int> sale, Store db, MeshInbox<Store> inbox, CancellationToken cancel) =>
        inbox.HandleAsync(db, sale, async token => await db.AddAsync(new Booking(sale.Value), token), cancel));
}
else
{
    builder.Services.AddMeshOutbox<Store>(outbox => outbox.LeaseTimeout = TimeSpan.FromSeconds(5));
}

using IHost host = builder.Build();
using (IServiceScope scope = host.Services.CreateScope())
    scope.ServiceProvider.GetRequiredService<Store>().Database.EnsureCreated();
await host.StartAsync();

while (await Console.In.ReadLineAsync() is { } line)
{
    JArray command = JArray.Parse(line);
    using IServiceScope scope = host.Services.CreateScope();
    JToken result = await RunAsync(scope.ServiceProvider, (string)command[0]!, (string)command[1]!, (int)command[2]);
    Console.WriteLine(result.ToString(Formatting.None));
}
await host.StopAsync();

static async Task<JToken> RunAsync(IServiceProvider services, string verb, string text, int number)
{
    Store db = services.GetRequiredService<Store>();
    if (verb == "booked")
        return new JArray(await db.Set<Booking>().OrderBy(booking => booking.Id).Select(booking => booking.Sale).ToArrayAsync());
    if (verb == "states")
        return new JArray(await db.Set<OutboxMessage>().OrderBy(row => row.Sequence).Select(row => (int)row.State).ToArrayAsync());

    MeshOutbox<Store> outbox = services.GetRequiredService<MeshOutbox<Store>>();
    outbox.Add(db, To.Any, "sales", number, OptionsOf(verb, text));
    return await db.SaveChangesAsync();
}

static CallOptions? OptionsOf(string verb, string text) => verb switch
{
    "plain" => null,
    "keyed" => new CallOptions { OrderingKey = text },
    "scheduled" => new CallOptions { NotBefore = DateTimeOffset.FromUnixTimeSeconds(long.Parse(text)) },
    _ => throw new ArgumentOutOfRangeException(nameof(verb), verb, "not a command"),
};

record Booking(int Sale, int Id = 0);

class Store(DbContextOptions<Store> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder model) => model.AddMeshOutbox().AddMeshInbox().Entity<Booking>();
}
