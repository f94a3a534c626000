using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.Actors.Tests;

/// <summary>A hub and a host without a declared mesh, over real sockets on loopback.</summary>
internal sealed class RoomService : IAsyncDisposable
{
    private const string Defaults = """akka { loggers = [], stdout-loglevel = OFF }, peerpigeon.webrtc.bind = "127.0.0.1" """;

    private RoomService(HostedNetwork network, IHost host)
    {
        Network = network;
        Host = host;
    }

    public HostedNetwork Network { get; }

    public IHost Host { get; }

    public MeshRegistry Registry => Host.Services.GetRequiredService<MeshRegistry>();

    public ExtendedActorSystem System => (ExtendedActorSystem)Host.Services.GetRequiredService<ActorSystem>();

    public string Directory { get; } = global::System.IO.Directory.CreateTempSubdirectory("rooms-").FullName;

    public static async Task<RoomService> StartAsync(
        string settings = "", string hub = "", Action<IServiceCollection>? services = null, Action<AkkaConfigurationBuilder>? actors = null)
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = HostedNetwork.HangGuard * 5);
        builder.Services.AddAkka("service", akka =>
        {
            akka.AddHocon($"{Defaults}\n{settings}", HoconAddMode.Prepend);
            actors?.Invoke(akka);
        });
        services?.Invoke(builder.Services);
        IHost host = builder.Build();
        await host.StartAsync();
        return new(await HostedNetwork.StartAsync($"nat-traversal = on\n{hub}"), host);
    }

    public MeshOptions Options(string network, string? state = null) => new()
    {
        SignalingUrl = Network.Hub,
        NetworkName = network,
        AllowGlobalFallback = false,
        StatePath = state is null ? null : Path.Combine(Directory, state),
    };

    /// <summary>Opens a room that answers the topic <c>where</c> with its name.</summary>
    public Task<MeshHandle> OpenAsync(string name, string? state = null) => Registry
        .OpenAsync(name, Options(name, state), room => room.AddHandler("where", (TopicMessage<int> _, MeshHandle own) => own.Name))
        .WaitAsync(HostedNetwork.HangGuard);

    /// <summary>Starts another peer in a room's network, and waits for the room's answer.</summary>
    public async Task<MeshHandle> JoinAsync(string name)
    {
        MeshHandle player = await PeerPigeonMesh.OpenAsync(Options(name), System);
        await HostedNetwork.UntilAsync(() => player.Mesh.GetMembers().Members.Length > 0);
        Assert.Equal(name, await player.Mesh.AskAsync<string>(To.Any, "where", 0, new CallOptions { Timeout = HostedNetwork.HangGuard }));
        return player;
    }

    /// <summary>Records the texts of log events from now on.</summary>
    public ConcurrentQueue<string> RecordLog()
    {
        ConcurrentQueue<string> lines = [];
        Subscribe<LogEvent>(logged => lines.Enqueue($"{logged.Message}"));
        return lines;
    }

    /// <summary>Records the dead letters that Akka.NET would log, from now on.</summary>
    public ConcurrentQueue<string> RecordDeadLetters()
    {
        ConcurrentQueue<string> letters = [];
        Subscribe<AllDeadLetters>(dead =>
        {
            if (dead is { Message: not IDeadLetterSuppression } and not SuppressedDeadLetter)
                letters.Enqueue($"{dead.Message.GetType().Name} to {dead.Recipient.Path}");
        });
        return letters;
    }

    public async ValueTask DisposeAsync()
    {
        if (!Host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.IsCancellationRequested)
            await Host.StopAsync().WaitAsync(HostedNetwork.HangGuard);
        Host.Dispose();
        await Network.DisposeAsync();
        global::System.IO.Directory.Delete(Directory, recursive: true);
    }

    private void Subscribe<T>(Action<T> received) =>
        System.EventStream.Subscribe(System.ActorOf(actor => actor.Receive<T>((message, _) => received(message))), typeof(T));
}
