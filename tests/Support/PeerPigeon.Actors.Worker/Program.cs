// A service without any code for its shutdown. It prints the number of each job that it runs, and stops when its input ends.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration.AddCommandLine(args);
builder.Services.AddLogging().AddPeerPigeon(builder.Configuration);
using IHost host = builder.Build();
IPeerPigeonMesh mesh = host.Services.GetRequiredService<IPeerPigeonMesh>();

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
