using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Commands;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class MessagingTests : IDisposable
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-messaging");

    public void Dispose() => _state.Delete(recursive: true);

    // One test, because starting the processes takes most of its time.
    [Fact]
    public async Task Named_peers_exchange_topic_messages_and_requests()
    {
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
        await using PigeonProcess office = await JoinAsync(hub, "office", "--http", "0");
        await using PigeonProcess edge = await JoinAsync(hub, "edge-1", "--tag", "role=edge");
        await edge.CommandAsync("serve", ("topic", "ping"));
        await edge.CommandAsync("subscribe", ("topic", "news.*"));
        await office.EventAsync("member-joined", line => (string?)line["name"] == "edge-1", TestTimeouts.Mesh);

        await CheckTopicsAsync(office, edge);
        await CheckRequestsAsync(office, edge);
        await CheckDurableMessageAsync(office, edge);
        await CheckPendingAsksDoNotBlockAsync(edge);
    }

    private static async Task CheckDurableMessageAsync(PigeonProcess office, PigeonProcess edge)
    {
        JObject sent = await office.CommandAsync("enqueue", ("to", "edge-1"), ("topic", "jobs"), ("content", "restart"), ("expiresInSeconds", 600));
        Assert.True((bool)sent["ok"]!, sent.ToString());
        await edge.CommandAsync("subscribe", ("topic", "jobs"), ("acceptDurable", true));

        JObject message = await edge.EventAsync("message", line => (string?)line["topic"] == "jobs");
        Assert.Equal(("restart", (string?)sent["result"]!["messageId"]), ((string?)message["content"], (string?)message["messageId"]));
        Assert.True((bool)(await office.EventAsync("receipt"))["ok"]!);
    }

    private static async Task CheckTopicsAsync(PigeonProcess office, PigeonProcess edge)
    {
        Assert.Equal((0, "published on news.today"), await RunAsync(office, "pub", "news.today", """{"n":1}"""));
        JObject message = await edge.EventAsync("message");
        Assert.Equal(("news.today", "office", 1), ((string?)message["topic"], (string?)message["fromName"], (int)message["content"]!["n"]!));

        await using PigeonProcess sub = await PigeonProcess.ReadyAsync("sub", "load.>", "--node", NodeOf(office));
        await edge.CommandAsync("publish", ("topic", "load.edge-1"), ("content", 7));
        Assert.Equal(7, (int)(await sub.EventAsync("message"))["content"]!);
    }

    private static async Task CheckRequestsAsync(PigeonProcess office, PigeonProcess edge)
    {
        Task<JObject> asking = office.CommandAsync("ask", ("to", "edge-1"), ("topic", "ping"), ("content", "a"), ("timeoutSeconds", 60));
        Assert.Equal(MeshErrors.TooLarge, await AnswerAsync(edge, "a", ("content", new string('x', 1 << 20))));
        Assert.Null(await AnswerAsync(edge, "a", ("content", "pong")));
        Assert.Equal(MeshErrors.NotFound, await AnswerAsync(edge, "a", ("content", "again")));
        JToken result = (await asking)["result"]!;
        Assert.Equal(("pong", edge.PeerId), ((string?)result["content"], (string?)result["from"]));

        Task<(int Exit, string Output)> verb = RunAsync(office, "ask", "ping", "b", "--to", edge.PeerId[..8], "--timeout", "60");
        await AnswerAsync(edge, "b", ("content", "pong"));
        Assert.Equal((0, "pong"), await verb);

        verb = RunAsync(office, "ask", "ping", "c", "--all", "--tag", "role=edge", "--timeout", "60");
        await AnswerAsync(edge, "c", ("error", "out of paper"));
        Assert.Equal(1, (await verb).Exit);
        Assert.Matches("^edge-1 .*out of paper.*handler_failed", (await verb).Output);
    }

    private static async Task CheckPendingAsksDoNotBlockAsync(PigeonProcess peer)
    {
        for (var i = 0; i <= JsonCommandLoop.MaxRunning; i++)
            await peer.WriteLineAsync($$"""{"id":{{1000 + i}},"cmd":"ask","topic":"ping","content":"{{i}}","timeoutSeconds":600}""");
        Assert.Equal("edge-1", (string?)(await peer.CommandAsync("status"))["result"]?["name"]);
        Assert.Null(await AnswerAsync(peer, "0", ("content", "pong")));
        Assert.True((bool)(await peer.EventAsync("reply", reply => (int?)reply["id"] == 1000))["ok"]!);
    }

    /// <summary>Answers the request with this content, and returns the error code of the command.</summary>
    private static async Task<string?> AnswerAsync(PigeonProcess peer, string content, (string, JToken) answer)
    {
        JObject request = await peer.EventAsync("request", line => (string?)line["content"] == content);
        return (string?)(await peer.CommandAsync("answer", ("requestId", request["requestId"]!), answer))["error"]?["code"];
    }

    private static async Task<(int Exit, string Output)> RunAsync(PigeonProcess peer, params string[] arguments)
    {
        using Screen screen = new();
        int exit = await PigeonProgram.RunAsync([.. arguments, "--node", NodeOf(peer)], new() { In = Stream.Null, Out = screen, Error = screen });
        return (exit, string.Join('\n', screen.Lines));
    }

    private static string NodeOf(PigeonProcess peer) => (string)peer.Events[0]["http"]!;

    private Task<PigeonProcess> JoinAsync(PigeonProcess hub, string name, params string[] options) => PigeonProcess.ReadyAsync(
    [
        "join", (string)hub.Events[0]["listen"]![0]!, "--network", "fleet", "--no-fallback", "--link", "direct", "--name", name,
        "--state", Path.Combine(_state.FullName, name), .. options,
    ]);
}
