using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>Durable messages through the HTTP API, the health checks and the metrics of a real peer.</summary>
[Trait("Tier", "Commit")]
public sealed class QueueApiTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory _state = new();
    private TwoPeers _peers = null!;

    public async Task InitializeAsync() =>
        _peers = await TwoPeers.StartDurableAsync(_state.Path, services => services.AddHealthChecks().AddPeerPigeon("first"));

    public async Task DisposeAsync() => await _peers.DisposeAsync();

    public void Dispose() => _state.Dispose();

    [Fact]
    public async Task Messages_are_deduplicated_listed_in_pages_and_cancelled()
    {
        JToken addressed = await EnqueueAsync("""{"to":"edge","dedupKey":"k"}"""), repeated = await EnqueueAsync("""{"to":"edge","dedupKey":"k"}""");
        JToken tagged = await EnqueueAsync("""{"tag":"role=printer","workTimeoutMs":500}"""), work = await EnqueueAsync("{}");
        Assert.Equal((IdOf(addressed), false, true), (IdOf(repeated), (bool)addressed["duplicate"]!, (bool)repeated["duplicate"]!));
        Assert.Equal(($"{_peers.Second.PeerId}", null), ((string?)addressed["to"], (string?)work["to"]));

        JToken first = await GetAsync("queue/messages?limit=2"), last = await GetAsync($"queue/messages?limit=1&after={first["next"]}");
        Assert.Equal([IdOf(addressed), IdOf(tagged), IdOf(work)], first["messages"]!.Concat(last["messages"]!).Select(IdOf));
        Assert.Null((string?)last["next"]);
        Assert.Equal(IdOf(addressed), await OnlyAsync("to=edge"));
        Assert.Equal(IdOf(tagged), await OnlyAsync("tag=role%3Dprinter"));
        Assert.Equal(IdOf(work), await OnlyAsync("anyWorker"));

        Assert.Equal("cancelled", (string?)(await ChangeAsync("cancel", tagged, 200))["state"]);
        Assert.Equal(IdOf(tagged), await OnlyAsync("state=cancelled"));
        Assert.Equal("waiting", (string?)(await GetAsync($"queue/messages/{IdOf(work)}?wait=1"))["state"]);
        Assert.Equal(MeshErrors.Conflict, (string?)(await ChangeAsync("retry", work, 409))["code"]);
        Assert.Equal(MeshErrors.Conflict, (string?)(await ChangeAsync("purge", work, 409))["code"]);
        JToken outgoing = (await GetAsync("queue"))["outgoing"]!;
        Assert.Equal(
            ["* 1 0", "edge 1 0", "role=printer 0 1"],
            outgoing.Select(row => $"{row["member"]} {row["waiting"]} {row["cancelled"]}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Dead_letter_degrades_the_health_check_until_it_is_purged()
    {
        await using IAsyncDisposable handler = _peers.Second.Handle<int, int>("jobs", (_, _) => throw new InvalidOperationException("no paper"));
        JToken sent = await EnqueueAsync("""{"to":"edge","maxAttempts":1}""");
        JToken dead = await GetAsync($"queue/messages/{IdOf(sent)}?wait=50");
        Assert.Equal(("dead", 1), ((string?)dead["state"], (int)dead["attempts"]!));
        Assert.Contains("no paper", (string?)dead["reason"], StringComparison.Ordinal);
        await EnqueueAsync("""{"tag":"role=metered"}""");

        JToken health = await WaitForHealthAsync(queue => (int)queue["dead"]! == 1 && (int)queue["waiting"]! == 1);
        Assert.Equal(("warning", JTokenType.Integer), ((string?)health["status"], health["oldestAgeMs"]!.Type));
        HealthReport report = await _peers.Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        HealthReportEntry check = report.Entries["peerpigeon-ready-first"];
        Assert.Equal((HealthStatus.Degraded, 1L), (check.Status, (long)check.Data["queue.waiting"]));
        string[] metrics = (await _peers.Host.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative))).Split('\n');
        Assert.Contains("peerpigeon_queue_waiting{network=\"gaming\",addressee=\"role=metered\"} 1", metrics);
        Assert.Contains("peerpigeon_queue_dead_letters{network=\"gaming\",addressee=\"edge\"} 1", metrics);

        Assert.Equal("waiting", (string?)(await ChangeAsync("retry", sent, 200))["state"]);
        Assert.Equal("dead", (string?)(await GetAsync($"queue/messages/{IdOf(sent)}?wait=50"))["state"]);
        Assert.Equal(0, (int)(await PostAsync("queue/purge", 200, """{"anyWorker":true}"""))["purged"]!);
        Assert.Equal(1, (int)(await PostAsync("queue/purge", 200, """{"to":"edge"}"""))["purged"]!);
        await WaitForHealthAsync(queue => (string?)queue["status"] == "ok");
    }

    [Fact]
    public async Task Topic_without_a_receiver_appears_in_the_usage_the_health_check_and_the_metrics()
    {
        await EnqueueAsync($$"""{"to":"{{_peers.First.PeerId}}"}""");
        await WaitForHealthAsync(queue => (int)queue["blockedTopics"]! == 1);
        JToken blocked = Assert.Single((await GetAsync("queue"))["blocked"]!);
        Assert.Equal(("jobs", "no_receiver", 1), ((string?)blocked["topic"], (string?)blocked["reason"], (int)blocked["waiting"]!));
        string[] metrics = (await _peers.Host.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative))).Split('\n');
        Assert.Contains("peerpigeon_queue_blocked_topics{network=\"gaming\",reason=\"no_receiver\"} 1", metrics);
    }

    [Fact]
    public async Task Subscribers_are_listed_retried_purged_and_deleted_one_at_a_time()
    {
        await using IAsyncDisposable billing = FailAs("billing");
        IAsyncDisposable shipping = FailAs("shipping");
        await _peers.Second.Queue.WaitUntilSubscribedAsync();
        const string Event = """{"subscribers":true,"maxAttempts":1,"dedupKey":"k","orderingKey":"o"}""";
        JToken sent = await EnqueueAsync(Event);
        Assert.Equal(IdOf(sent), IdOf(await EnqueueAsync(Event)));
        await EnqueueAsync("""{"subscribers":false,"topic":"other"}""");
        JToken whole = await GetAsync($"queue/messages/{IdOf(sent)}?wait=50");
        Assert.Equal("subscriber:* 2", $"{whole["addressee"]} {whole["parts"]!["dead"]}");

        JToken listed = (await GetAsync("queue"))["subscribers"]![0]!;
        Assert.Equal("billing jobs edge 1", $"{listed["name"]} {listed["topics"]![0]} {listed["replicas"]![0]!["name"]} {listed["failed"]}");
        Assert.Equal(2, (await GetAsync("queue/messages?subscribers&state=dead"))["messages"]!.Count());
        Assert.NotEqual(await OnlyAsync("subscriber=billing"), await OnlyAsync("anyWorker"));
        await WaitForHealthAsync(queue => (int)queue["dead"]! == 2);
        string[] metrics = (await _peers.Host.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative))).Split('\n');
        Assert.Contains("peerpigeon_queue_dead_letters{network=\"gaming\",addressee=\"subscriber:billing\"} 1", metrics);
        Assert.Equal(1, (int)(await PostAsync("queue/purge", 200, """{"subscriber":"billing"}"""))["purged"]!);
        await PostAsync("queue/unsubscribe", 409, """{"subscriber":"shipping"}""");

        await shipping.DisposeAsync();
        await Polling.UntilAsync(
            async () => (await _peers.First.Queue.GetUsageAsync()).Subscribers[1] is { Replicas.Count: 0 } stopped ? stopped : null,
            TimeSpan.FromMinutes(1), "the end of the replica");
        Assert.Equal(1, (int)(await PostAsync("queue/retry", 200, """{"subscriber":"shipping"}"""))["retried"]!);
        await PostAsync("queue/unsubscribe", 400, """{"subscriber":"shipping","topics":"jobs"}""");
        await PostAsync("queue/unsubscribe?topic=jobs", 400, """{"subscriber":"shipping"}""");
        await PostAsync("queue/unsubscribe", 404, """{"subscriber":"shipping","topic":"other"}""");
        Assert.Equal("jobs", (string?)Assert.Single((await PostAsync("queue/unsubscribe", 200, """{"subscriber":"shipping"}"""))["topics"]!));
        Assert.Single((await GetAsync("queue"))["subscribers"]!);

        IAsyncDisposable FailAs(string subscriber) =>
            _peers.Second.Handle<int, int>("jobs", (_, _) => throw new IOException("jam"), new() { Subscriber = subscriber });
    }

    [Fact]
    public async Task Deleting_a_subscriber_of_a_managed_network_needs_a_token_on_loopback()
    {
        string state = Path.Combine(_state.Path, "admin");
        MeshRoster.CreateNetwork(new() { StatePath = state, NetworkName = "chain", Name = "office", SignalingUrl = new(_peers.Host.Url) });
        await using ApiHost admin = await ApiHost.StartAsync(
            services => services.AddAkka("admin", akka => akka.WithPeerPigeon(mesh => (mesh.StatePath, mesh.RequireManagedNetwork) = (state, true))),
            routes => routes.MapPeerPigeonApi());

        await admin.SendAsync("GET", "/api/queue", 200);
        await admin.SendAsync("POST", "/api/queue/unsubscribe", 401, """{"subscriber":"billing"}""");
    }

    [Fact]
    public async Task Call_that_cannot_reach_subscribers_refuses_them()
    {
        foreach (string path in (string[])["ask", "ask/all", "publish", "messages", "wait-until-known"])
        {
            JToken problem = await PostAsync(path, 400, """{"subscribers":true,"topic":"jobs","content":1}""");
            Assert.Contains("'subscribers' is not a field", problem.ToString(), StringComparison.Ordinal);
        }

        await PostAsync("ask", 400, """{"to":"edge","topic":"jobs","content":1,"subscriber":"billing"}""");
        await _peers.Host.SendAsync("GET", "/api/subscribe?topic=jobs&subscriber=billing", 400);
        await EnqueueAsync("{}", 400, "?subscribers");
        await EnqueueAsync("""{"subscriber":"billing"}""", 400);
        await EnqueueAsync("""{"subscribers":true,"to":"edge"}""", 400);
        await PostAsync("queue/purge", 400, """{"subscriber":"*"}""");
        await PostAsync("queue/purge", 400, """{"subscriber":"billing","subscribers":true}""");
    }

    [Fact]
    public async Task Metrics_combine_the_addressees_beyond_the_limit()
    {
        const int Limit = 200;
        await Task.WhenAll(Enumerable.Range(0, Limit + 3).Select(
            n => _peers.First.EnqueueAsync(To.Tag("shop", $"{n}"), "jobs", n, TimeSpan.FromHours(1))));
        await WaitForHealthAsync(queue => (int)queue["waiting"]! == Limit + 3);

        string[] metrics = (await _peers.Host.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative))).Split('\n');
        Assert.Equal(
            Limit,
            metrics.Count(line => line.StartsWith("peerpigeon_queue_waiting{network=\"gaming\",addressee=\"shop=", StringComparison.Ordinal)));
        Assert.Contains("peerpigeon_queue_waiting{network=\"gaming\",addressee=\"(other)\"} 3", metrics);
    }

    [Fact]
    public async Task Mistyped_selector_never_selects_more_messages()
    {
        foreach (string slip in (string[])["""{"name":"edge"}""", """{"target":"edge"}""", """{"tags":"a=b"}""", """{"to":"edge","dedupeKey":"k"}""",
            """{"to":"edge","tag":"a=b"}""", """{"dedupKey":""}""", """{"maxAttempts":0}""", """{"workTimeoutMs":0}""",
            """{"notBefore":1900000000}""", """{"to":"edge","not_before":1900000000000}""", """{"orderingKey":""}"""])
        {
            Assert.Equal(MeshErrors.BadCommand, (string?)(await EnqueueAsync(slip, 400))["code"]);
        }

        await EnqueueAsync("{}", 400, "?to=edge");
        foreach (string body in (string[])["", """{"name":"edge"}""", """{"all":false}""", """{"all":true,"to":"edge"}""", """{"to":null}"""])
            await PostAsync("queue/purge", 400, body);
        await PostAsync("queue/purge?to=edge", 400, """{"all":true}""");
        foreach (string body in new[] { "{}", """{"key":"?"}""", """{"key":"AAAA"}""" })
            await PostAsync("queue/decrypt", 400, body);
        foreach (string query in (string[])["name=edge", "to=", "to=edge&anyWorker", "state=Dead", "limit=0"])
            await _peers.Host.SendAsync("GET", $"/api/queue/messages?{query}", 400);
        await _peers.Host.SendAsync("GET", "/api/queue/messages/nothing?wait=50", 404);
        await PostAsync("queue/cancel", 404, """{"messageId":"nothing"}""");
        Assert.Empty((await GetAsync("queue/messages"))["messages"]!);
    }

    [Fact]
    public async Task Subscription_over_HTTP_leaves_a_durable_message_to_a_later_handler()
    {
        using HttpResponseMessage stream = await _peers.Host.Http.GetAsync(
            new Uri("/api/subscribe?topic=jobs&monitor=false", UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, stream.StatusCode);
        await _peers.Second.WaitUntilKnownAsync(_peers.First.PeerId);
        EnqueuedMessage sent = await _peers.Second.EnqueueAsync(_peers.First.PeerId, "jobs", 7, TimeSpan.FromHours(1));
        await WaitForHealthAsync(queue => (int)queue["incoming"]! == 1);

        var handled = 0;
        await using IAsyncDisposable handler = _peers.First.Handle<int, int>("jobs", (value, _) => Task.FromResult(handled = value));
        await _peers.Second.WaitForReceiptAsync(sent.MessageId).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(7, handled);
    }

    private static string IdOf(JToken message) => (string)message["messageId"]!;

    private async Task<JToken> WaitForHealthAsync(Func<JToken, bool> holds)
    {
        using CancellationTokenSource hangGuard = new(TimeSpan.FromSeconds(60));
        while (true)
        {
            using HttpResponseMessage response = await _peers.Host.Http.GetAsync(new Uri("/health/ready", UriKind.Relative));
            JToken queue = ApiHost.Parse(await response.Content.ReadAsStringAsync())["queue"]!;
            if (response.IsSuccessStatusCode && holds(queue))
                return queue;
            // The host runs in real time, and the health check has no event to wait for.
            await Task.Delay(50, hangGuard.Token);
        }
    }

    private Task<JToken> EnqueueAsync(string fields, int status = 202, string query = "")
    {
        var body = JObject.Parse("""{"topic":"jobs","content":1,"expiresInSeconds":600}""");
        body.Merge(JObject.Parse(fields));
        return PostAsync($"enqueue{query}", status, body.ToString());
    }

    private Task<JToken> ChangeAsync(string change, JToken message, int status) =>
        PostAsync($"queue/{change}", status, $$"""{"messageId":"{{IdOf(message)}}"}""");

    private async Task<string> OnlyAsync(string query) => IdOf(Assert.Single((await GetAsync($"queue/messages?{query}"))["messages"]!));

    private async Task<JToken> GetAsync(string path) => (await _peers.Host.SendAsync("GET", $"/api/{path}", 200)).Body;

    private async Task<JToken> PostAsync(string path, int status, string body) =>
        (await _peers.Host.SendAsync("POST", $"/api/{path}", status, body)).Body;
}
