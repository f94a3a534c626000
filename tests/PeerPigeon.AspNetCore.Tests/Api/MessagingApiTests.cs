using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Api;

[Trait("Tier", "Commit")]
public sealed class MessagingApiTests
{
    [Fact]
    public async Task Subscription_streams_exact_json_and_counts_what_it_skipped()
    {
        const string Content = """{"n":0.12345678901234567890123,"at":"2020-01-02T03:04:05.1234567+05:30"}""";
        await using TwoPeers peers = await TwoPeers.StartAsync();
        await peers.LinkedAsync();
        await peers.Host.SendAsync("GET", "/api/subscribe?topic=a..b", 400);
        using StreamReader events = new(await peers.Host.Http.GetStreamAsync(new Uri("/api/subscribe?topic=news.*", UriKind.Relative)));

        await peers.First.PublishAsync("news.raw", "not JSON", new CallOptions { Serializer = PayloadSerializer.Raw });
        await peers.Host.SendAsync("POST", "/api/publish", 202, $$"""{"topic":"news.today","content":{{Content}}}""");

        using CancellationTokenSource hangGuard = new(TimeSpan.FromSeconds(60));
        string? line;
        do
            line = await events.ReadLineAsync(hangGuard.Token);
        while (line?.StartsWith("data:", StringComparison.Ordinal) == false);
        Assert.Contains(Content, line, StringComparison.Ordinal);
        Assert.Contains("\"missed\":1", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_outcome_of_a_request_has_its_status()
    {
        await using TwoPeers peers = await TwoPeers.StartAsync();
        await using IAsyncDisposable handler = peers.Second.Handle<int, int>("divide", async (divisor, cancel) =>
        {
            if (divisor < 0)
                await Task.Delay(Timeout.Infinite, cancel);
            return 12 / divisor;
        });
        await peers.LinkedAsync();

        Assert.Equal(4, (int)(await PostAsync("ask", 200, """{"topic":"divide","content":3,"timeoutSeconds":50}"""))["content"]!);
        Assert.Equal(6, (int)Assert.Single((await PostAsync("ask/all", 200, """{"topic":"divide","content":2}"""))["replies"]!)["content"]!);
        (int Status, string Code, string Body)[] failures =
        [
            (502, MeshErrors.HandlerFailed, """{"topic":"divide","content":0}"""),
            (504, MeshErrors.OutcomeUnknown, """{"topic":"divide","content":-1,"timeoutSeconds":1}"""),
            (404, MeshErrors.NoHandler, """{"topic":"divide","content":1,"tag":"role=edge"}"""),
            (404, MeshErrors.UnknownPeer, """{"topic":"divide","content":1,"to":"nobody"}"""),
            (400, MeshErrors.BadTopic, """{"topic":"*","content":1}"""),
            (400, MeshErrors.BadName, """{"topic":"divide","content":1,"to":""}"""),
            (400, MeshErrors.BadCommand, """{"topic":"divide","content":1,"to":"a","tag":"b=c"}"""),
        ];
        JToken[] problems = await Task.WhenAll(failures.Select(failure => PostAsync("ask", failure.Status, failure.Body)));
        Assert.Equal(failures.Select(failure => failure.Code), problems.Select(problem => (string?)problem["code"]));
        JToken stateless = await PostAsync("enqueue", 409, """{"to":"edge-1","topic":"divide","content":1,"expiresInSeconds":60}""");
        Assert.Equal(MeshErrors.NoState, (string?)stateless["code"]);

        async Task<JToken> PostAsync(string path, int status, string body) => (await peers.Host.SendAsync("POST", $"/api/{path}", status, body)).Body;
    }
}
