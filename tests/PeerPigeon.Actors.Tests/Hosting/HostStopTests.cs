using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Hocon;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>A host stops without hanging, whatever its mesh and its services are doing.</summary>
public sealed class HostStopTests : IAsyncLifetime
{
    private HostedNetwork _network = null!;

    public async Task InitializeAsync() => _network = await HostedNetwork.StartAsync();

    public async Task DisposeAsync() => await _network.DisposeAsync();

    // What a hosted service awaits when it is stopped.
    public static TheoryData<string, Func<IPeerPigeonMesh, IPeerPigeonMesh?, Task>> Alone => new()
    {
        { "a message that nobody takes", (mesh, _) => mesh.SendMessageAsync("anybody?") },
        { "a direct message to nobody", (mesh, _) => mesh.SendDirectMessageAsync(Protocol.PeerId.Parse(new('a', 40)), 1) },
        { "reading messages", (mesh, _) => ReadAllAsync(mesh) },
        {
            "subscriptions without a token",
            (mesh, _) => Task.WhenAll(
                mesh.SubscribeAsync<int>("numbers").CountAsync().AsTask(), mesh.Storage.SubscribeAsync("").CountAsync().AsTask(),
                mesh.Storage.Counter("visits").SubscribeAsync().CountAsync().AsTask())
        },
    };

    public static TheoryData<string, Func<IPeerPigeonMesh, IPeerPigeonMesh?, Task>> Linked => new()
    {
        { "a direct message to a sleeping member", (mesh, _) => mesh.SendDirectMessageAsync(Protocol.PeerId.Parse(new('a', 40)), 1) },
        { "confirmations", (mesh, _) => mesh.SendMessageAsync("who hears me?", new() { Track = TimeSpan.FromMinutes(5) }) },
        {
            "a stream that nobody reads",
            (mesh, other) =>
            {
                other!.StreamReceived += (_, _) => { };
                return mesh.SendStreamAsync(other.PeerId, new MemoryStream(new byte[30_000_000]));
            }
        },
        { "a stream that comes slowly", ReadSlowStreamAsync },
        { "reading messages", (mesh, _) => ReadAllAsync(mesh) },
    };

    [Theory, MemberData(nameof(Alone))]
    [Trait("Tier", "Commit")]
    public Task Host_without_neighbours_stops_while_a_service_awaits_a_mesh_call(string what, Func<IPeerPigeonMesh, IPeerPigeonMesh?, Task> wait) =>
        StopsAsync(what, wait, isLinked: false);

    [Theory, MemberData(nameof(Linked))]
    [Trait("Category", "Long")]
    public Task Host_with_a_neighbour_stops_while_a_service_awaits_a_mesh_call(string what, Func<IPeerPigeonMesh, IPeerPigeonMesh?, Task> wait) =>
        StopsAsync(what, wait, isLinked: true);

    [Fact]
    public async Task Host_stops_when_its_hub_is_unreachable()
    {
        IHost host = await _network.HostAsync(options => options.SignalingUrl = new("ws://127.0.0.1:1"));

        await host.StopAsync().WaitAsync(HangGuard);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task A_host_stops_although_a_handler_never_returns()
    {
        IHost host = await _network.HostAsync();
        IPeerPigeonMesh other = await _network.JoinAsync(Of(host));
        using var never = new ManualResetEventSlim();
        var isAtWork = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Of(host).MessageReceived += (_, _) =>
        {
            isAtWork.TrySetResult();
            never.Wait(TimeSpan.FromMinutes(5));
        };
        await other.SendMessageAsync("work").WaitAsync(HangGuard);
        await isAtWork.Task.WaitAsync(HangGuard);

        await host.StopAsync().WaitAsync(HangGuard);
        never.Set();
    }

    [Fact]
    public async Task A_message_sent_while_the_host_stops_is_delivered()
    {
        IHost host = await _network.HostAsync(
            services: services => services.AddHostedService(provider => new SendsOnStop(provider.GetRequiredService<IPeerPigeonMesh>())));
        IPeerPigeonMesh other = await _network.JoinAsync(Of(host));
        Task<MeshMessage> heard = Next<MeshMessage>(handler => other.MessageReceived += handler);

        await host.StopAsync().WaitAsync(HangGuard);

        Assert.Equal("goodbye", (string?)(await heard.WaitAsync(HangGuard)).Content);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Host_that_never_ran_releases_its_state_directory(bool startFails)
    {
        string directory = Directory.CreateTempSubdirectory("pigeon-").FullName;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        if (startFails)
            builder.Services.AddHostedService<Broken>();
        builder.Services.AddAkka("backend", akka => akka
            .AddHocon(HoconConfig.Parse(Quiet), HoconAddMode.Prepend)
            .WithPeerPigeon(mesh => mesh.StatePath = directory));
        IHost host = builder.Build();
        IPeerPigeonMesh mesh = Of(host);
        Task<SentMessage> waiting = mesh.SendMessageAsync("early");
        if (startFails)
            await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        host.Dispose();

        Assert.Equal(MeshErrors.NotConnected, (await Assert.ThrowsAsync<MeshException>(() => waiting.WaitAsync(HangGuard))).Code);
        // Another process could open it now.
        new FileStream(Path.Combine(directory, "lock"), FileMode.Open, FileAccess.ReadWrite, FileShare.None).Dispose();
        Directory.Delete(directory, recursive: true);
    }

    private static async Task ReadAllAsync(IPeerPigeonMesh mesh)
    {
        var read = 0;
        await foreach (MeshMessage message in mesh.ReadMessagesAsync())
            read += message.Hops;
        Assert.Equal(0, read);
    }

    private static async Task ReadSlowStreamAsync(IPeerPigeonMesh mesh, IPeerPigeonMesh? other)
    {
        Task<MeshStream> arrives = Next<MeshStream>(handler => mesh.StreamReceived += handler);
        _ = other!.SendStreamAsync(mesh.PeerId, new SlowSource());
        await (await arrives).CopyToAsync(Stream.Null);
    }

    private async Task StopsAsync(string what, Func<IPeerPigeonMesh, IPeerPigeonMesh?, Task> wait, bool isLinked)
    {
        var service = new Waiting();
        IHost host = await _network.HostAsync(services: services => services.AddHostedService(_ => service));
        IPeerPigeonMesh? other = isLinked ? await _network.JoinAsync(Of(host)) : null;
        Task work = service.Work = wait(Of(host), other);
        Assert.False(work.IsCompleted, what);

        await host.StopAsync().WaitAsync(HangGuard);

        if (work.IsFaulted)
            Assert.Contains(
                Assert.IsType<MeshException>(work.Exception!.InnerException).Code, (string[])[MeshErrors.NotConnected, MeshErrors.StreamAborted]);
    }

    /// <summary>A service that finishes its work before it stops, as Kestrel does with requests.</summary>
    private sealed class Waiting : IHostedService
    {
        public Task Work { get; set; } = Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.WhenAny(Work);
    }

    private sealed class SendsOnStop(IPeerPigeonMesh mesh) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => mesh.SendMessageAsync("goodbye", options: null, cancellationToken);
    }

    private sealed class Broken : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => throw new InvalidOperationException("the database is down");

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>A stream that returns one chunk and then blocks until it is cancelled.</summary>
    private sealed class SlowSource : MemoryStream
    {
        private bool _hasGiven;

        public override bool CanSeek => false;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_hasGiven)
                await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            _hasGiven = true;
            return buffer.Length;
        }
    }
}
