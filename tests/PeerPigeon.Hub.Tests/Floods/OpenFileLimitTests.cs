using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Tests;

/// <summary>Hubs with an open file limit so low that every socket exceeds it.</summary>
public sealed class OpenFileLimitTests
{
    private readonly System.Collections.Concurrent.ConcurrentQueue<string> _warnings = [];
    private readonly ManualTime _time = new();

    [Fact]
    public async Task A_hub_in_a_users_host_refuses_sessions_and_relays_but_answers_health_checks_and_warns_once_a_minute()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddAkka("hub", akka => akka.WithPeerPigeonHub()).AddPeerPigeonHub().AddSingleton(Guard());
        await using WebApplication host = builder.Build();
        host.Urls.Add("http://127.0.0.1:0");
        host.MapPeerPigeonHub();
        await host.StartAsync();
        string url = host.Urls.First(), id = new('a', 40);
        using HttpClient http = new();

        Refused session = await Refused.AskAsync(url, id), relay = await Refused.AskAsync(url, id, query: "relay=1&");

        Assert.Equal(
            new(HttpStatusCode.ServiceUnavailable, "open_files", "the hub is close to its limit of 1 open files; try again later", "", "1"), session);
        Assert.Equal(session, relay);
        Assert.Equal(2, host.Services.GetRequiredService<HubGate>().Counters.Of(Refusal.OpenFiles));
        Assert.Equal("""{"status":"live"}""", await http.GetStringAsync(new Uri($"{url}/health/live")));
        Assert.Contains("limit of 1 open files; raise it with ulimit -n", Assert.Single(_warnings), StringComparison.Ordinal);

        _time.Elapsed = TimeSpan.FromMinutes(1);
        await Refused.AskAsync(url, id);
        Assert.Equal(2, _warnings.Count);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_hub_with_its_own_server_closes_a_connection_that_would_take_a_reserved_descriptor()
    {
        await using HubServer hub = await TestHub.StartAsync(services: services => services.AddSingleton(Guard()));
        using HttpClient http = new(OutboundHttp.CreateHandler(proxy: null));

        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync(new Uri($"{hub.Urls[0]}/health/live")));

        Assert.Single(_warnings);
    }

    private OpenFileGuard Guard() => new(limit: 1, _warnings.Enqueue, _time);

    private sealed class ManualTime : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;
    }
}
