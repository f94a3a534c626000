using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;

namespace PeerPigeon.Benchmarks;

internal enum PageProduct
{
    Gateway,
    Hub,
    HubWithRedis,
}

/// <summary>One replica in a process of its own: the gateway, or a hand-written SignalR hub with groups.</summary>
internal static class PageServer
{
    public const string Option = "--page-server", Port = "port", Groups = "groups", Publish = "publish", WaitUntilKnown = "known";

    /// <summary>Each message has it once, so that a client counts messages without parsing them.</summary>
    public const byte Mark = (byte)'#';

    // A send through Redis waits for the server's answer, so one sender would measure the round trip.
    private const int Senders = 64;

    private static readonly Sample Message = new(0, (char)Mark + new string('x', 79));

    /// <param name="product">What it runs.</param>
    /// <param name="backplane">The address of the PeerPigeon hub, or of Redis.</param>
    public static async Task RunAsync(PageProduct product, string backplane)
    {
        await using WebApplication web = Build(product, backplane);
        await web.StartAsync();
        IPeerPigeonMesh? mesh = web.Services.GetService<IPeerPigeonMesh>();
        IHubContext<GroupHub>? hub = web.Services.GetService<IHubContext<GroupHub>>();
        Func<string, Task> send = mesh is null
            ? group => hub!.Clients.Group(group).SendAsync("message", Message)
            : group => mesh.PublishAsync(group, Message);

        string[] groups = [];
        Console.WriteLine("ready");
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
        {
            string[] words = line.Split(' ');
            int number = int.Parse(words[1], provider: null);
            if (words[0] == Groups)
                groups = [.. Enumerable.Range(0, number).Select(NameOfGroup)];
            if (words[0] == Publish)
                await Task.WhenAll(Enumerable.Range(0, Senders).Select(sender => SendShareAsync(sender, number)));
            if (words[0] == WaitUntilKnown && mesh is not null)
                await WaitForReplicaAsync(mesh);
            Console.WriteLine(words[0] == Port ? new Uri(web.Urls.First()).Port : 0);
        }

        await web.StopAsync();

        async Task SendShareAsync(int sender, int messages)
        {
            for (int index = sender; index < messages; index += Senders)
                await send(groups[index % groups.Length]);
        }
    }

    public static string NameOfGroup(int group) => $"group.{group}";

    private static async Task WaitForReplicaAsync(IPeerPigeonMesh mesh)
    {
        // The other replica is another process, so the benchmark polls in real time.
        while (mesh.FindMembers(To.All).Count == 0)
            await Task.Delay(100);
        await mesh.WaitUntilKnownAsync();
    }

    private static WebApplication Build(PageProduct product, string backplane)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        if (product == PageProduct.Gateway)
        {
            builder.Services.AddPeerPigeon(mesh =>
            {
                mesh.NetworkName = "pages";
                mesh.AllowGlobalFallback = false;
                mesh.SignalingUrl = new(backplane);
            });
        }
        else if (product == PageProduct.HubWithRedis)
        {
            builder.Services.AddSignalR().AddStackExchangeRedis(backplane);
        }
        else
        {
            builder.Services.AddSignalR();
        }

        WebApplication web = builder.Build();
        if (product == PageProduct.Gateway)
            web.MapPeerPigeonPages("/pages", (_, _) => new PageRights { Subscribe = ["group.*"] }).AllowAnonymous();
        else
            web.MapHub<GroupHub>("/pages");
        return web;
    }

    [SuppressMessage("Style", "IDE0060", Justification = "It takes the gateway's arguments, so that one client serves both.")]
    private sealed class GroupHub : Microsoft.AspNetCore.SignalR.Hub
    {
        public Task Subscribe(string kind, string name) => Groups.AddToGroupAsync(Context.ConnectionId, name);
    }
}
