using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Tests.Fakes;

namespace PeerPigeon.Cli.Tests.Commands;

/// <summary>The commands of <c>pigeon join --json</c> for durable messages, between two real peers.</summary>
[Trait("Tier", "Commit")]
public sealed class DurableCommandTests : IAsyncLifetime
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-durable");
    private TwoPeers _peers = null!;
    private Script _office = null!, _edge = null!;

    public async Task InitializeAsync()
    {
        _peers = await TwoPeers.StartDurableAsync(_state.FullName);
        (_office, _edge) = (new(_peers.First), new(_peers.Second));
    }

    public async Task DisposeAsync()
    {
        _office.Dispose();
        _edge.Dispose();
        await _peers.DisposeAsync();
        _state.Delete(recursive: true);
    }

    [Fact]
    public async Task Script_postpones_and_then_rejects_a_message_that_a_logger_has_left()
    {
        await _edge.RunAsync("subscribe", new { topic = "jobs" });
        Assert.Equal(MeshErrors.Conflict, await _edge.FailAsync("subscribe", new { topic = "jobs", acceptDurable = true }));
        Assert.Equal(MeshErrors.BadCommand, await _edge.FailAsync("subscribe", new { topic = "logs", durable = false }));
        object message = new { to = "edge", topic = "jobs", content = 1, expiresInSeconds = 600, dedupKey = "k" };
        string id = await EnqueueAsync(message);
        Assert.Equal(id, await EnqueueAsync(message));

        await _edge.RunAsync("serve", new { topic = "jobs" });
        string requestId = await RequestAsync(attempt: 1);
        Assert.Equal(MeshErrors.BadCommand, await _edge.FailAsync("answer", new { requestId, reject = "no", retryAfterMs = 1 }));
        await _edge.RunAsync("answer", new { requestId, retryAfterMs = 1 });
        await _edge.RunAsync("answer", new { requestId = await RequestAsync(attempt: 2), reject = "no paper" });

        Assert.Equal(id, await ReceiptAsync(MeshErrors.Rejected));
        JToken listed = Assert.Single((await _office.RunAsync("queue", new { to = "edge" }))["messages"]!);
        Assert.Equal(
            $"{id} {_peers.Second.PeerId} jobs 2 rejected",
            $"{listed["messageId"]} {listed["to"]} {listed["topic"]} {listed["attempts"]} {listed["state"]}");
        Assert.Single(_office.Screen.Lines, line => (string?)Screen.Parse(line)["event"] == "receipt");
        Assert.DoesNotContain(_edge.Screen.Lines, line => (string?)Screen.Parse(line)["event"] == "message");
    }

    [Fact]
    public async Task Script_subscribes_to_events_and_another_publishes_one()
    {
        Assert.Equal(MeshErrors.BadCommand, await _edge.FailAsync("subscribe", new { topic = "jobs", subscriber = "billing" }));
        Assert.Equal(MeshErrors.BadCommand, await _edge.FailAsync("serve", new { topic = "jobs", subscribers = "billing" }));
        Assert.Equal(MeshErrors.BadName, await _edge.FailAsync("serve", new { topic = "jobs", subscriber = "two words" }));
        Assert.Equal(MeshErrors.BadCommand, await _office.FailAsync("send", new { content = 1, subscribers = true }));
        Assert.Equal("billing", (string?)(await _edge.RunAsync("serve", new { topic = "jobs", subscriber = "billing" }))["subscriber"]);
        await _edge.RunAsync("waitUntilSubscribed", new { });

        string id = await EnqueueAsync(new { subscribers = true, topic = "jobs", content = 1, expiresInSeconds = 600 });
        await _edge.RunAsync("answer", new { requestId = await RequestAsync(attempt: 1), reject = "no paper" });

        Assert.Equal(id, await ReceiptAsync(MeshErrors.Rejected));
        JObject request = _edge.Screen.Lines.Select(Screen.Parse).Single(line => (string?)line["event"] == "request");
        Assert.Equal((id, "billing"), ((string?)request["messageId"], (string?)request["subscriber"]));
        Assert.Equal(MeshErrors.Conflict, await _office.FailAsync("queueUnsubscribe", new { subscriber = "billing" }));
    }

    [Fact]
    public async Task Addressee_rejects_a_message_that_keeps_failing()
    {
        await using IAsyncDisposable handler = _peers.Second.Handle<int, bool>("jobs", (int _, CancellationToken _) => throw new IOException("jam"));
        string messageId = await EnqueueAsync(new { to = "edge", topic = "jobs", content = 1, expiresInSeconds = 600 });
        await Polling.UntilAsync(
            async () => (await _edge.RunAsync("queue", new { from = "*" }))["messages"]!.First, TestTimeouts.Mesh, "message that keeps failing");

        Assert.Equal("rejected", (string?)(await _edge.RunAsync("queueReject", new { messageId }))["state"]);

        Assert.Equal(messageId, await ReceiptAsync(MeshErrors.Rejected));
        Assert.Equal(MeshErrors.NotFound, await _edge.FailAsync("queueReject", new { messageId }));
    }

    [Fact]
    public async Task Retried_work_gets_a_second_receipt()
    {
        await _edge.RunAsync("serve", new { topic = "jobs", maxAttempts = 1 });
        string messageId = await EnqueueAsync(new { topic = "jobs", content = 1, expiresInSeconds = 600 });
        string failed = await RequestAsync(attempt: 1);
        await _edge.RunAsync("answer", new { requestId = failed, error = "jam" });
        Assert.Equal(messageId, await ReceiptAsync(MeshErrors.Dead));
        Assert.Equal(1, (int)(await _office.RunAsync("queueUsage", new { }))["outgoing"]![0]!["dead"]!);

        await _office.RunAsync("queueRetry", new { messageId });
        await _edge.RunAsync("answer", new { requestId = await RequestAsync(attempt: 1, except: failed), content = "done" });
        Assert.Equal(messageId, await ReceiptAsync(code: null));
        Assert.Equal($"{_peers.Second.PeerId}", (string?)(await _office.RunAsync("queueGet", new { messageId }))["worker"]);
        Assert.Equal(0, (int)(await _office.RunAsync("queuePurge", new { all = true }))["purged"]!);
    }

    [Fact]
    public async Task Expired_message_to_all_keeps_its_content_until_it_is_handled()
    {
        JToken sent = await _office.RunAsync("enqueueAll", new { topic = "jobs", content = new { n = 1 }, expiresInSeconds = 1 });
        var messageId = (string)sent["messageId"]!;
        Assert.Equal($"{_peers.Second.PeerId}", (string?)Assert.Single(sent["addressees"]!));
        Assert.Equal(messageId, await ReceiptAsync(MeshErrors.Expired));
        Assert.Equal(1, (int)(await _office.RunAsync("queueGet", new { messageId }))["content"]!["n"]!);

        Assert.Equal(1, (int)(await _office.RunAsync("queueRetry", new { all = true, noExpiry = true }))["retried"]!);
        await using IAsyncDisposable handler = _peers.Second.Handle<JToken, bool>("jobs", (_, _) => Task.FromResult(true));

        JToken handled = await _office.RunAsync("queueGet", new { messageId, wait = 60 });
        Assert.Equal(("handled", null), ((string?)handled["state"], handled["content"]));
    }

    [Fact]
    public async Task Duplicate_of_a_finished_message_gets_its_receipt()
    {
        EnqueuedMessage earlier = await _peers.First.EnqueueAsync(To.Any, "jobs", 1, TimeSpan.FromHours(1), new() { DeduplicationKey = "k" });
        await _edge.RunAsync("serve", new { topic = "jobs" });
        await _edge.RunAsync("answer", new { requestId = await RequestAsync(attempt: 1), content = true });
        await _peers.First.WaitForReceiptAsync(earlier.MessageId).WaitAsync(TestTimeouts.Mesh);
        Assert.Equal(
            MeshErrors.BadCommand, await _office.FailAsync("enqueue", new { name = "edge", topic = "jobs", content = 1, expiresInSeconds = 9 }));

        await EnqueueAsync(new { topic = "jobs", content = 1, expiresInSeconds = 600, dedupKey = "k" });
        Assert.Equal(earlier.MessageId, await ReceiptAsync(code: null));
    }

    private async Task<string> EnqueueAsync(object fields) => (string)(await _office.RunAsync("enqueue", fields))["messageId"]!;

    private async Task<string> RequestAsync(int attempt, string? except = null) => (string)(await _edge.Screen.EventAsync(
        "request", request => (int?)request["attempt"] == attempt && (string?)request["requestId"] != except))["requestId"]!;

    private async Task<string?> ReceiptAsync(string? code) =>
        (string?)(await _office.Screen.EventAsync("receipt", receipt => (string?)receipt["error"]?["code"] == code))["messageId"];

    private sealed class Script : IDisposable
    {
        private readonly Keyboard _keyboard = new();
        private readonly MeshCommands _commands;
        private readonly MeshEventLines _events;
        private readonly JsonCommandLoop _loop;
        private int _id;

        public Script(IPeerPigeonMesh mesh)
        {
            _commands = new(mesh, TimeProvider.System);
            _events = new(mesh, TimeProvider.System);
            _events.Add(Screen.WriteLine);
            _loop = new(new LineReader(_keyboard.Stream), _commands, _events, TimeProvider.System);
            _ = _loop.RunAsync(CancellationToken.None);
        }

        public Screen Screen { get; } = new();

        public async Task<JToken> RunAsync(string command, object fields)
        {
            JObject reply = await SendAsync(command, fields);
            Assert.True((bool)reply["ok"]!, reply.ToString());
            return reply["result"]!;
        }

        public async Task<string?> FailAsync(string command, object fields) => (string?)(await SendAsync(command, fields))["error"]?["code"];

        public void Dispose()
        {
            _keyboard.Close();
            _loop.Dispose();
            _events.Dispose();
            _commands.Dispose();
            Screen.Dispose();
        }

        private async Task<JObject> SendAsync(string command, object fields)
        {
            var line = JObject.FromObject(fields);
            (line["id"], line["cmd"]) = (++_id, command);
            await _keyboard.TypeAsync(JsonText.Of(line));
            return await Screen.ReplyAsync(line["id"]!);
        }
    }
}
