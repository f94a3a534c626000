using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;

namespace PeerPigeon.AspNetCore.Tests.Health;

public sealed class HealthTests
{
    private static readonly TimeSpan Hang = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Peer_without_hub_and_links_is_ready_only_during_the_grace_period()
    {
        ManualTime time = new();
        await using ApiFixture api = await ApiFixture.StartAsync(time: time);
        Assert.Equal("disconnected", (string?)(await api.SendAsync("GET", "/health/ready", 503)).Body["detail"]);
        await api.Mesh.ConnectAsync(new("ws://hub.test"));
        Assert.Equal("ready", (string?)(await api.SendAsync("GET", "/health/ready", 200)).Body["detail"]);

        api.Mesh.Change(MeshStatusChange.Reconnecting, "hub lost", static status => status with { Connected = false });
        Assert.Equal("grace", (string?)(await api.SendAsync("GET", "/health/ready", 200)).Body["detail"]);
        time.Advance(MeshHealth.Grace);
        Assert.Equal("waiting", (string?)(await api.SendAsync("GET", "/health/ready", 503)).Body["detail"]);

        api.Mesh.Change(MeshStatusChange.Connected, "hub is back", static status => status with { Connected = true });
        await api.SendAsync("GET", "/health/ready", 200);
    }

    [Fact]
    public async Task Peer_that_never_connected_gets_no_grace_period()
    {
        await using ApiFixture api = await ApiFixture.StartAsync(time: new ManualTime());
        api.Mesh.Change(MeshStatusChange.Connecting, "connecting", static status => status with { IsActive = true });

        Assert.Equal("waiting", (string?)(await api.SendAsync("GET", "/health/ready", 503)).Body["detail"]);
    }

    [Fact]
    public async Task Peer_is_unready_immediately_after_disconnect()
    {
        await using ApiFixture api = await ApiFixture.StartAsync(time: new ManualTime());
        await api.Mesh.ConnectAsync(new("ws://hub.test"));
        await api.Mesh.DisconnectAsync();

        Assert.Equal("disconnected", (string?)(await api.SendAsync("GET", "/health/ready", 503)).Body["detail"]);
    }

    [Fact]
    public async Task Unauthorized_callers_get_only_the_status()
    {
        await using ApiFixture api = await ApiFixture.StartAsync();
        using HttpRequestMessage request = new(HttpMethod.Get, "/health/ready") { Headers = { { "X-Forwarded-For", "192.0.2.1" } } };

        using HttpResponseMessage answer = await api.Host.Http.SendAsync(request);

        Assert.Equal("""{"status":"waiting"}""", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Responsive_peer_is_live_and_one_with_a_blocked_handler_is_not()
    {
        await using TwoPeers peers = await TwoPeers.StartAsync(services: static services => services.AddHealthChecks().AddPeerPigeon("first"));
        await peers.LinkedAsync();
        await peers.First.Storage.WaitUntilCaughtUpAsync(Hang);
        Assert.Equal("live", (string?)(await peers.Host.SendAsync("GET", "/health/live", 200)).Body["status"]);
        Assert.Equal(HealthStatus.Healthy, (await ReportAsync(peers)).Status);

        using ManualResetEventSlim wedge = new();
        IPeerPigeonMesh mesh = peers.First;
        mesh.MessageReceived += (_, _) => wedge.Wait();
        JObject body;
        try
        {
            await peers.Second.SendMessageAsync("hold still");
            body = await Polling.UntilAsync(
                async () => (await peers.Host.Http.GetAsync("/health/live")) is { StatusCode: System.Net.HttpStatusCode.ServiceUnavailable } dead
                    ? JObject.Parse(await dead.Content.ReadAsStringAsync())
                    : null,
                Hang, "answer that the peer is dead");
            Assert.Equal(HealthStatus.Unhealthy, (await ReportAsync(peers)).Entries["peerpigeon-live-first"].Status);
        }
        finally
        {
            wedge.Set();
        }

        Assert.Equal("wedged", (string?)body["status"]);
        Assert.Contains("an event handler", (string?)body["detail"], StringComparison.Ordinal);
        await Polling.UntilAsync(
            async () => (await peers.Host.Http.GetAsync("/health/live")).IsSuccessStatusCode ? "live" : null, Hang, "answer that the peer is live again");
    }

    [Fact]
    public async Task Full_disk_is_reported_and_the_peer_stays_ready()
    {
        using TemporaryDirectory directory = new();
        await using TwoPeers peers = await TwoPeers.StartAsync(
            directory.Path, static services => services.AddHealthChecks().AddPeerPigeon("first"), "peerpigeon.dht.store.file-bytes = 65536");
        await peers.LinkedAsync();
        await peers.First.Storage.WaitUntilCaughtUpAsync(TimeSpan.FromMinutes(2));
        for (var i = 0; i < 40 && MeshProbe.StorageFaultOf(peers.First) is null; i++)
        {
            try
            {
                await peers.First.Dht.PutAsync($"k{i}", new JValue(new string('v', 20_000)));
            }
            catch (MeshException full) when (full.Code == MeshErrors.StoreFull)
            {
                // The expected failure.
            }
        }

        JToken body = (await peers.Host.SendAsync("GET", "/health/ready", 200)).Body;

        Assert.Equal(("ready", "failing"), ((string?)body["status"], (string?)body["storage"]!["status"]));
        Assert.Contains("no room", (string?)body["storage"]!["detail"], StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Degraded, (await ReportAsync(peers)).Entries["peerpigeon-ready-first"].Status);
        Assert.Contains(
            "peerpigeon_dht_store_failing{network=\"gaming\"} 1\n", await peers.Host.Http.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }

    private static Task<HealthReport> ReportAsync(TwoPeers peers) => peers.Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
}
