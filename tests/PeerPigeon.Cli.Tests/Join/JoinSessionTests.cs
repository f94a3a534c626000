using System.Net;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Tests.Fakes;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Join;

public sealed class JoinSessionTests : IDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private static readonly PeerId Other = PeerId.Parse("bbbb" + new string('0', 36));
    private readonly FakeMesh _mesh = new();
    private readonly Screen _screen = new();
    private readonly Keyboard _keyboard = new();
    private readonly CancellationTokenSource _stop = new();

    public void Dispose()
    {
        _screen.Dispose();
        _stop.Dispose();
    }

    [Fact]
    public async Task First_event_is_ready_and_last_is_the_disconnected_status()
    {
        Task<bool> session = Start(json: true);
        await _screen.EventAsync("ready", ready => ready.ContainsKey("http") && (string?)ready["peer"] == _mesh.PeerId.ToString());
        await _screen.EventAsync("status", line => (bool)line["status"]!["connected"]!);

        await _keyboard.TypeAsync("""{"id":1,"cmd":"quit"}""");

        Assert.True(await session.WaitAsync(HangGuard));
        Assert.Equal("ready", (string?)Screen.Parse(_screen.Lines[0])["event"]);
        Assert.Equal(["connect ws://hub:1", "disconnect"], _mesh.Calls);
        Assert.False((bool)Screen.Parse(_screen.Lines[^1])["status"]!["connected"]!);
    }

    [Fact]
    public async Task HTTP_request_right_after_ready_waits_until_the_peer_connects()
    {
        TaskCompletionSource starting = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _mesh.Starting = starting.Task;
        Task<bool> session = Start(json: true, new(IPAddress.Loopback, 0));
        using HttpClient http = new() { BaseAddress = new((string)(await _screen.EventAsync("ready"))["http"]!) };

        Task<string> status = http.GetStringAsync(new Uri("/api/status", UriKind.Relative));
        // Gives a premature reply time to arrive. On a slow machine the test can miss one, but it cannot fail wrongly.
        await Task.WhenAny(status, Task.Delay(TimeSpan.FromSeconds(1)));
        starting.SetResult();

        Assert.True((bool)JObject.Parse(await status)["connected"]!);
        await _stop.CancelAsync();
        await session.WaitAsync(HangGuard);
    }

    [Fact]
    public async Task Peer_keeps_running_after_end_of_input_until_a_signal()
    {
        Task<bool> session = Start(json: true);
        _keyboard.Close();
        await _screen.EventAsync("status", line => (bool)line["status"]!["connected"]!);
        _mesh.Receive(Message("still heard"));
        await _screen.EventAsync("message");

        await _stop.CancelAsync();

        Assert.False(await session.WaitAsync(HangGuard));
        Assert.Equal("disconnect", _mesh.Calls[^1]);
    }

    [Fact]
    public async Task JSON_output_escapes_control_characters_in_messages()
    {
        Task<bool> session = Start(json: true);
        _mesh.Receive(Message("\u009b2J\u007f"));

        Assert.Equal("\u009b2J\u007f", (string?)(await _screen.EventAsync("message"))["content"]);
        Assert.DoesNotContain(_screen.Lines, line => line.Any(char.IsControl));
        await _stop.CancelAsync();
        await session.WaitAsync(HangGuard);
    }

    [Fact]
    public async Task Text_mode_sends_chat_and_runs_slash_commands()
    {
        _mesh.Linked.Add(new(Other, NetworkName.Parse("gaming"), "connected", "outgoing", "direct", 5, "js/1", 1, 2));
        _mesh.Members = new(
            NetworkName.Parse("gaming"),
            [new(Other, NetworkName.Parse("gaming"), [], "ours/1", IsSuspected: false, Verified: true), new(
                _mesh.PeerId, NetworkName.Parse("gaming"), [], null, IsSuspected: true, Verified: false)],
            Estimate: 1000);
        Task<bool> session = Start(json: false);
        _mesh.Receive(Message("hi \u001b[31mthere"));
        await _screen.LineAsync(line => line == "bbbb0000  hi \\u001b[31mthere");

        (string Typed, string Shown)[] dialogue =
        [
            ("/peers", "bbbb0000  gaming        direct   outgoing  connected  direct        -  js/1"),
            ("/members", "about 1000 in gaming, this peer included"),
            ("/members", "bbbb0000  online  ours/1  direct"),
            ("/members", "aaaaaaaa  may be offline  unverified  forwarded"),
            ("/dm bbbb see you", "→ bbbb0000  delivered"),
            ("/dm cccc see you", "! no known peer has the name or id prefix 'cccc'; give the full id, or see /peers and /members"),
            ("/dm bbbb", "! use /dm ID TEXT"),
            ("/dht get", "! use /dht get K"),
            ("/network work", "! disconnect first"),
            ("/fallback maybe", "! use /fallback on|off"),
            ("/fallback off", "fallback to the global network is forbidden"),
            ("/peer", "! no command /peer; did you mean /peers? (/help)"),
            ("/status", "aaaaaaaa in gaming, connected to ws://hub:1, 0 of 2 to 3 links, peers known: 0"),
            ("/disconnect", "* disconnected"),
        ];
        foreach ((string typed, string shown) in dialogue)
        {
            await _keyboard.TypeAsync(typed);
            await _screen.LineAsync(line => line == shown);
        }

        await _keyboard.TypeAsync("good night");
        await _keyboard.TypeAsync("/quit");
        Assert.True(await session.WaitAsync(HangGuard));
        Assert.Contains("dm bbbb0000 \"see you\"", _mesh.Calls);
        Assert.Contains("send good night", _mesh.Calls);
        Assert.DoesNotContain(_screen.Lines, line => line.Contains('\u001b', StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Hub_outage_is_reported_once_with_its_cause(bool json)
    {
        Task<bool> session = Start(json);
        for (var i = 0; i < 3; i++)
            _mesh.Change(MeshStatusChange.Reconnecting, $"hub is not there, try {i}", status => status);
        _mesh.Change(MeshStatusChange.Connected, "connected again", status => status);
        _mesh.Change(MeshStatusChange.Reconnecting, "another outage", status => status);
        await _screen.LineAsync(line => line.Contains("another outage", StringComparison.Ordinal));

        string reported = Assert.Single(_screen.Lines, line => line.Contains("hub is not there", StringComparison.Ordinal));
        if (json)
            Assert.Equal(
                ("error", MeshErrors.HubUnreachable, "hub is not there, try 0"),
                ((string?)Screen.Parse(reported)["event"], (string?)Screen.Parse(reported)["code"], (string?)Screen.Parse(reported)["message"]));
        await _stop.CancelAsync();
        await session.WaitAsync(HangGuard);
    }

    [Fact]
    public async Task Missed_broadcasts_are_an_event()
    {
        Task<bool> session = Start(json: true);

        _mesh.Miss(new(Other, NetworkName.Parse("gaming"), 17));

        JObject missed = await _screen.EventAsync("messages-missed");
        Assert.Equal((Other.ToString(), "gaming", 17), ((string?)missed["origin"], (string?)missed["networkName"], (int)missed["count"]!));
        await _stop.CancelAsync();
        await session.WaitAsync(HangGuard);
    }

    [Fact]
    public async Task Quit_waits_for_a_file_transfer_in_progress()
    {
        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _mesh.StreamsEnd = arrived.Task;
        Task<bool> session = Start(json: false);

        await _keyboard.TypeAsync($"/file {Other} {typeof(JoinSessionTests).Assembly.Location}");
        await _keyboard.TypeAsync("/quit");
        await _screen.LineAsync(line => line.StartsWith("waiting for 1 file", StringComparison.Ordinal));
        // Another thread records the stream after hashing the file, which would break an enumeration of the calls.
        await Polling.UntilAsync(() => _mesh.Calls.Count > 1, HangGuard, "call that sends the file");
        Assert.DoesNotContain("disconnect", _mesh.Calls);
        arrived.SetResult();

        Assert.True(await session.WaitAsync(HangGuard));
        Assert.Contains(_screen.Lines, line => line.StartsWith("→ bbbb0000", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Piped_lines_wait_for_a_slow_network_and_none_is_dropped()
    {
        const int Lines = 2 * JsonCommandLoop.MaxRunning;
        TaskCompletionSource<SentMessage> sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource full = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var count = 0;
        _mesh.OnSend = (_, _) =>
        {
            if (++count == JsonCommandLoop.MaxRunning)
                full.SetResult();
            return sent.Task;
        };
        Task<bool> session = Start(json: false);

        await _keyboard.TypeAsync(string.Join('\n', Enumerable.Range(0, Lines)) + "\n/quit");
        await full.Task.WaitAsync(HangGuard);
        sent.SetResult(new("id", _mesh.NetworkName));

        Assert.True(await session.WaitAsync(HangGuard));
        Assert.Equal(Lines, count);
    }

    private static MeshMessage Message(string text) =>
        new(Other, new JValue(text), NetworkName.Parse("gaming"), "id", 1, 0, Direct: false, Encrypted: false, Verified: true);

    private Task<bool> Start(bool json, IPEndPoint? http = null)
    {
        CliEnvironment env = new() { In = _keyboard.Stream, Out = _screen, Error = TextWriter.Null };
        JoinArguments arguments = new() { Hub = new("ws://hub:1"), Network = NetworkName.Parse("gaming"), Json = json, Http = http };
        return new JoinSession(_mesh, arguments, env, static _ => { }).RunAsync(_stop.Token);
    }
}
