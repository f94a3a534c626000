using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Tests.Fakes;

namespace PeerPigeon.Cli.Tests.Join;

/// <summary>A script drives the first of two real peers. The session's clock stands still unless a test advances it.</summary>
[Trait("Tier", "Commit")]
public sealed class JoinMessagingTests : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private static readonly CallOptions Patient = new() { Timeout = HangGuard };
    private readonly Screen _screen = new();
    private readonly Keyboard _keyboard = new();
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _signal = new();
    private TwoPeers _peers = null!;
    private Task<bool> _session = null!;
    private int _ids;

    public async Task InitializeAsync()
    {
        _peers = await TwoPeers.StartAsync();
        await _peers.LinkedAsync();
        JoinArguments arguments = new() { Hub = _peers.First.GetStatus().SignalingUrl!, Network = _peers.First.NetworkName, Json = true };
        _session = new JoinSession(_peers.First, arguments, new() { In = _keyboard.Stream, Out = _screen, Error = _screen, Time = _time }, _ => { })
            .RunAsync(_signal.Token);
    }

    public async Task DisposeAsync()
    {
        _keyboard.Close();
        await _signal.CancelAsync();
        await _peers.DisposeAsync();
    }

    public void Dispose()
    {
        _screen.Dispose();
        _signal.Dispose();
    }

    [Fact]
    public async Task Group_shares_a_topic_between_a_script_and_pigeon_sub_and_headers_arrive()
    {
        const int Count = 20;
        using Screen printed = new();
        _ = RunAsync(printed, "sub", "jobs.*", "--group", "workers", "--wait", "--json");
        await printed.EventAsync("ready");
        await SucceedAsync("""{"cmd":"subscribe","topic":"jobs.*","group":"workers"}""");
        await SucceedAsync("""{"cmd":"subscribe","topic":"jobs.*","group":"workers"}""");
        await SucceedAsync("""{"cmd":"subscribe","topic":"jobs.*","monitor":true}""");
        await SucceedAsync("""{"cmd":"waitUntilKnown"}""");

        for (var i = 0; i < Count; i++)
            await _peers.Second.PublishAsync("jobs.print", i);
        using Screen ignored = new();
        Assert.Equal(0, await RunAsync(ignored, "pub", "jobs.print", $"{Count}", "--header", "tenant=a=b", "--header", "note="));

        JObject last = await _screen.EventAsync("message", message => (int)message["content"]! == Count && (string?)message["group"] is null);
        Assert.Equal("""{"note":"","tenant":"a=b"}""", JsonText.Of(last["headers"]!));
        await Polling.UntilAsync(() => Shared(_screen).Count() + Shared(printed).Count() > Count, HangGuard, "messages");
        Assert.Equal(Enumerable.Range(0, Count + 1), Shared(_screen).Concat(Shared(printed)).Order());

        static IEnumerable<int> Shared(Screen screen) => screen.Lines.Select(Screen.Parse)
            .Where(line => (string?)line["event"] == "message" && (string?)line["group"] == "workers").Select(line => (int)line["content"]!);
    }

    [Fact]
    public async Task Unusable_groups_headers_and_addressees_are_refused()
    {
        foreach ((string command, string named) in ((string, string)[])
            [
                ("""{"cmd":"subscribe","topic":"t","group":""}""", "group name"),
                ("""{"cmd":"subscribe","topic":"t","queue":"workers"}""", "'queue' is not a field"),
                ("""{"cmd":"subscribe","topic":"t","group":"workers","monitor":true}""", "omit group or monitor"),
                ("""{"cmd":"publish","topic":"t","content":1,"group":"workers"}""", "'group' is not a field"),
                ("""{"cmd":"publish","topic":"t","content":1,"headers":{"n":1}}""", "a string for each name"),
                ("""{"cmd":"ask","topic":"t","content":1,"headers":{"a b":""}}""", "header name 'a b'"),
                ("""{"cmd":"send","content":"secret","to":"till"}""", "'to' is not a field"),
                ("""{"cmd":"quit","force":true}""", "'force' is not a field"),
            ])
        {
            Assert.Contains(named, (string?)(await CommandAsync(command))["error"]?["message"], StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task After_a_signal_a_running_request_can_be_answered_until_the_timeout()
    {
        _peers.First.Handle<int, int>("ping", (number, _) => Task.FromResult(number));
        await SucceedAsync("""{"cmd":"serve","topic":"work"}""");
        await SucceedAsync("""{"cmd":"waitUntilKnown"}""");
        Task<string> answered = AskAsync("first", Patient with { Headers = new Dictionary<string, string>(StringComparer.Ordinal) { ["n"] = "1" } });
        Task<string> forgotten = AskAsync("second", Patient);
        JObject request = await _screen.EventAsync("request", line => (string?)line["headers"]!["n"] == "1");
        await _screen.EventAsync("request", line => (string?)line["content"] == "second");

        await _signal.CancelAsync();
        await Polling.UntilAsync(() => Record.ExceptionAsync(() => _peers.Second.AskAsync<int>(To.Any, "ping", 1, Patient)), HangGuard, "refusal");

        await Assert.ThrowsAsync<MeshException>(() => AskAsync("late", Patient));
        await SucceedAsync($$"""{"cmd":"answer","requestId":"{{request["requestId"]}}","content":"done"}""");
        Assert.Equal("done", await answered);
        _time.Advance(JoinSession.RequestTimeout);
        Assert.Equal(MeshErrors.HandlerFailed, (await Assert.ThrowsAsync<MeshException>(() => forgotten)).Code);
        Assert.False(await _session.WaitAsync(HangGuard));
        Assert.DoesNotContain(_screen.Lines, line => line.Contains("\"late\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Request_that_quit_cuts_short_has_an_unknown_outcome()
    {
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using IAsyncDisposable handler = _peers.Second.Handle<int, int>("pay", async (_, cancel) =>
        {
            started.SetResult();
            await Task.Delay(Timeout.Infinite, cancel);
            return 0;
        });
        await _peers.Second.WaitUntilKnownAsync();
        await _keyboard.TypeAsync("""{"id":1,"cmd":"ask","topic":"pay","content":1,"timeoutSeconds":600}""");
        await started.Task.WaitAsync(HangGuard);

        await _keyboard.TypeAsync("""{"cmd":"quit"}""");
        await Polling.UntilAsync(HasEndedMomentsLater, HangGuard, "end of the session");

        Assert.Equal(MeshErrors.OutcomeUnknown, (string?)(await _screen.ReplyAsync(1))["error"]!["code"]);

        bool HasEndedMomentsLater()
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            return _session.IsCompleted;
        }
    }

    private Task<string> AskAsync(string content, CallOptions options) => _peers.Second.AskAsync<string>(To.Any, "work", content, options);

    private Task<int> RunAsync(Screen output, params string[] arguments) =>
        PigeonProgram.RunAsync([.. arguments, "--node", _peers.Host.Url], new() { In = Stream.Null, Out = output, Error = TextWriter.Null });

    private async Task SucceedAsync(string command)
    {
        JObject reply = await CommandAsync(command);
        Assert.True((bool)reply["ok"]!, reply.ToString());
    }

    private async Task<JObject> CommandAsync(string command)
    {
        int id = ++_ids;
        await _keyboard.TypeAsync($"{{\"id\":{id},{command[1..]}");
        return await _screen.ReplyAsync(id);
    }
}
