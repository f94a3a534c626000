// A service without any code for its shutdown. It prints the number of each job that it runs, and stops when its input ends.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Worker;

HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration.AddCommandLine(args);
builder.Services.AddLogging().AddPeerPigeon(builder.Configuration);
using IHost host = builder.Build();
IPeerPigeonMesh mesh = host.Services.GetRequiredService<IPeerPigeonMesh>();

if (builder.Configuration["Steps"] is { } steps)
{
    To to = builder.Configuration.GetValue<bool>("ForAll") ? To.All : To.Name("accounting");
    BulkSender sender = new(mesh, to, builder.Configuration.GetValue<int>("Count"));
    await host.StartAsync();
    foreach (string step in steps.Split(','))
        await sender.RunAsync(step);
    await host.StopAsync();
    return;
}

if (builder.Configuration["Rooms"] is { } directory)
{
    await host.StartAsync();
    await RoomFiller.RunAsync(host.Services.GetRequiredService<MeshRegistry>(), directory);
    await host.StopAsync();
    return;
}

if (builder.Configuration.GetValue<Uri>("TenantsAt") is { } hub)
{
    await host.StartAsync();
    await TenantReplica.OpenAsync(host.Services.GetRequiredService<MeshRegistry>(), hub, builder.Configuration.GetValue<int>("Count"));
    await Task.Factory.StartNew(Console.In.ReadToEnd, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    await host.StopAsync();
    return;
}

// The low concurrency keeps requests queued, and each running one depends on a call of its own.
mesh.Handle<int, int>(
    "job",
    async (job, cancel) =>
    {
        Console.WriteLine($"job {job}");
        await mesh.AskAsync<bool>(To.Name("caller"), "lookup", job, cancellationToken: cancel);
        return Environment.ProcessId;
    },
    new ReceiveOptions { MaxConcurrency = 4 });

await host.StartAsync();
await Task.Factory.StartNew(Console.In.ReadToEnd, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
await host.StopAsync();
