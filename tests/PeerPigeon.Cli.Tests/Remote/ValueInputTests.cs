using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Tests.Fakes;

namespace PeerPigeon.Cli.Tests.Remote;

public sealed class ValueInputTests : IDisposable
{
    // Port 0 can have no listener, so a command that sends anything fails with another exit code.
    private const string Unused = "http://127.0.0.1:0";

    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private readonly Screen _out = new(), _error = new();

    public void Dispose()
    {
        _out.Dispose();
        _error.Dispose();
    }

    [Theory]
    [InlineData("store put k {open:true}", "a shell may have removed")]
    [InlineData("store map put m f [red,green]", "begins like JSON")]
    [InlineData("store set add s '{\"a\":1}'", "begins like JSON")]
    [InlineData("dht put k {\"a\":1,}", "trailing commas")]
    [InlineData("pub t @{a=1}", "begins like JSON")]
    [InlineData("ask t [1,2", "begins like JSON")]
    [InlineData("pub t --line", "did you mean --lines?")]
    [InlineData("dht put k -f", "unknown option '-f'")]
    [InlineData("send --jsno", "did you mean --json?")]
    [InlineData("store delete \u2014force", "unknown option")]
    [InlineData("store put --force 1", "unknown option '--force'")]
    [InlineData("pub t 1 --lines", "omit VALUE")]
    [InlineData("sub home/#", "'*' for one token")]
    public async Task Slip_is_refused_before_anything_is_sent(string arguments, string expected)
    {
        Assert.Equal(2, await RunAsync(Unused, Stream.Null, arguments.Split(' ')));
        Assert.Contains(expected, Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Text_is_stored_as_typed_and_a_doubtful_one_draws_a_warning()
    {
        await using TwoPeers peers = await TwoPeers.StartAsync(hocon: "peerpigeon.storage.catch-up-timeout = 100 ms");
        (string[] Arguments, string Stored, bool Warns)[] cases =
        [
            (["[WARN] disk at 90 %"], "[WARN] disk at 90 %", false), (["007"], "007", false), (["- milk"], "- milk", false),
            (["\"{name}\""], "{name}", false), (["{name}", "--text"], "{name}", false), (["--", "--force"], "--force", false),
            (["21,5"], "21,5", true), (["True"], "True", true), ([""], "", true),
            ([typeof(ValueInputTests).Assembly.Location], typeof(ValueInputTests).Assembly.Location, true),
        ];
        foreach ((string[] arguments, string stored, bool warns) in cases)
        {
            int before = _error.Lines.Count;
            Assert.Equal(0, await RunAsync(peers.Host.Url, Stream.Null, ["store", "put", "k", .. arguments]));
            Assert.Equal((stored, warns), (await peers.First.Storage.GetAsync<string>("k"), _error.Lines.Count > before));
        }
    }

    [Fact]
    public async Task Each_line_is_published_while_the_pipe_is_open_until_one_is_broken()
    {
        await using TwoPeers peers = await TwoPeers.StartAsync();
        await peers.LinkedAsync();
        await using IAsyncEnumerator<TopicMessage<JToken>> messages = peers.First.SubscribeAsync<JToken>("log").GetAsyncEnumerator();
        Task<bool> next = messages.MoveNextAsync().AsTask();
        Keyboard pipe = new();
        Task<int> exit = RunAsync(peers.Host.Url, pipe.Stream, "pub", "log", "--lines");

        await pipe.TypeAsync("7");
        Assert.True(await next.WaitAsync(HangGuard));
        Assert.Equal(7, (int)messages.Current.Value);
        await pipe.TypeAsync("\n{\"n\":");

        Assert.Equal(2, await exit.WaitAsync(HangGuard));
        Assert.Matches("line 3 begins like JSON.*after publishing 1 message", Assert.Single(_error.Lines));
    }

    [Theory]
    [InlineData("utf-8", false, "\n")]
    [InlineData("utf-8", true, "\r\n")]
    [InlineData("utf-8", false, "\r")]
    [InlineData("utf-16", true, "\r\n")]
    [InlineData("utf-16BE", true, "\n")]
    [InlineData("utf-32", true, "\n")]
    public async Task Lines_are_the_same_in_every_encoding(string name, bool hasMark, string lineEnd)
    {
        var encoding = Encoding.GetEncoding(name);
        string text = string.Join(lineEnd, """{"city":"Köln"}""", "", "  ", "[ 12.5] usb 1-1: [new]", "1.10");
        using MemoryStream input = new([.. hasMark ? encoding.Preamble : [], .. encoding.GetBytes(text)]);

        List<(long Line, JToken Value)> lines = await ValueLines.ReadAsync(input, isText: false, CancellationToken.None).ToListAsync();

        Assert.Equal(["""1 {"city":"Köln"}""", "4 \"[ 12.5] usb 1-1: [new]\"", "5 1.10"], lines.Select(line => $"{line.Line} {JsonText.Of(line.Value)}"));
    }

    [Fact]
    public async Task Line_in_a_code_page_is_refused()
    {
        using MemoryStream input = new(Encoding.Latin1.GetBytes("Bonn\nKöln\n"));

        MeshException refused = await Assert.ThrowsAsync<MeshException>(
            async () => await ValueLines.ReadAsync(input, isText: true, CancellationToken.None).ToListAsync());

        Assert.StartsWith("line 2 is not UTF-8", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task JSON_Lines_as_one_value_are_refused_with_a_hint_at_lines()
    {
        using MemoryStream input = new("{\"n\":1}\n{\"n\":2}\n"u8.ToArray());

        Assert.Equal(2, await RunAsync(Unused, input, "pub", "t", "-"));
        Assert.Contains("add --lines", Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    private Task<int> RunAsync(string node, Stream input, params string[] arguments) => PigeonProgram.RunAsync(
        arguments, new() { In = input, Out = _out, Error = _error, Variable = name => name == "PIGEON_NODE" ? node : null });
}
