using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using Akka.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>A service that connects to a hub with admission control.</summary>
public sealed class HubTokenTests
{
    private const string Token = "a-token-for-friends";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Peer_presents_its_token_and_logs_which_network_refused_it(bool asks)
    {
        RestrictedAdmission night = new();
        await using HubServer hub = await HubServer.StartAsync(new()
        {
            Urls = ["http://127.0.0.1:0"],
            Config = Hocon.HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"),
            Services = services => services.AddSingleton(night).AddPeerPigeonHubAdmission<RestrictedAdmission>(),
        });
        Refusals log = new();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Logging.AddProvider(log);
        builder.Services.AddAkka("one", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithPeerPigeon(mesh =>
            {
                (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.SignalingUrl) = ("team", false, new(hub.Urls[0]));
                if (asks)
                    mesh.HubTokenProvider = _ => new(Token);
                else
                    mesh.HubToken = Token;
            }));
        using IHost host = builder.Build();
        await host.StartAsync().WaitAsync(HostedNetwork.HangGuard);
        Assert.Contains("team is closed for the night", await log.First.WaitAsync(HostedNetwork.HangGuard), StringComparison.Ordinal);
        await host.StopAsync().WaitAsync(HostedNetwork.HangGuard);
        Assert.Equal([$"Bearer {Token}"], night.Shown.Distinct());
    }

    [Fact]
    public async Task A_token_in_the_URL_reaches_the_hub_on_every_connection_and_is_in_no_status()
    {
        await using HubServer hub = await HubServer.StartAsync(new()
        {
            Urls = ["http://127.0.0.1:0"],
            Config = Hocon.HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }"),
            Services = services => services.AddPeerPigeonHubTokens(Token),
        });
        await using HostedNetwork network = await HostedNetwork.StartAsync();
        IPeerPigeonMesh mesh = HostedNetwork.Of(await network.HostAsync(options => options.AutoConnect = false, fallback: true));
        ConcurrentQueue<MeshStatusChanged> changes = [];
        using SemaphoreSlim connected = new(0);
        mesh.StatusChanged += (_, change) =>
        {
            changes.Enqueue(change);
            if (change.Change == MeshStatusChange.Connected)
                connected.Release();
        };

        await mesh.ConnectAsync(new($"{hub.Urls[0]}/?access_token={Token}"));
        Assert.True(await connected.WaitAsync(HostedNetwork.HangGuard));
        await mesh.DisconnectAsync();
        await mesh.ConnectAsync(mesh.GetStatus().SignalingUrl);
        Assert.True(await connected.WaitAsync(HostedNetwork.HangGuard));

        // Listing needs the token too. The hub lists the network only after the announcement, which follows the connection.
        using CancellationTokenSource hung = new(HostedNetwork.HangGuard);
        while (await mesh.ListNetworksAsync() is [])
            await Task.Delay(10, hung.Token);
        Assert.DoesNotContain(changes, change => change.ToString().Contains(Token, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("")]
    [InlineData("my secret")]
    [InlineData("secret\n")]
    public void Invalid_token_is_refused_and_not_echoed(string token)
    {
        var error = Assert.Throws<ValidationException>(() => new MeshOptions { HubToken = token }.Validate());
        Assert.StartsWith("HubToken is empty, or contains white space or non-ASCII characters", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Configuring_more_than_one_hub_token_is_refused() => Assert.Throws<ValidationException>(
        () => new MeshOptions { HubToken = Token, HubTokenProvider = _ => new(Token) }.Validate());

    private sealed class RestrictedAdmission : IHubAdmission
    {
        public ConcurrentQueue<string> Shown { get; } = [];

        public ValueTask<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor, CancellationToken stop)
        {
            Shown.Enqueue(http.Request.Headers.Authorization.ToString());
            return new(HubVerdict.Admitted);
        }

        public ValueTask<HubVerdict> AdmitToNetworkAsync(HubVisitor visitor, NetworkName network, CancellationToken stop) =>
            new(HubVerdict.Forbidden($"{network} is closed for the night"));
    }

    private sealed class Refusals : ILoggerProvider, ILogger
    {
        private readonly TaskCompletionSource<string> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<string> First => _first.Task;

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId == MeshLog.HubRefused.Id)
                _first.TrySetResult(formatter(state, exception));
        }

        public void Dispose()
        {
        }
    }
}
