using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Tests.Fakes;

namespace PeerPigeon.Cli.Tests.Remote;

[Trait("Tier", "Commit")]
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
    [InlineData("sub t --monitor --group g", "omit group or monitor")]
    [InlineData("pub t 1 --header a:b", "has no '='")]
    [InlineData("ask t 1 --header a=1 --header a=2", "given twice")]
    [InlineData("sub home/#", "'*' for one token")]
    public async Task Invalid_arguments_are_refused_before_anything_is_sent(string arguments, string expected)
    {
        Assert.Equal(2, await RunAsync(Unused, Stream.Null, arguments.Split(' ')));
        Assert.Contains(expected, Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Text_is_stored_as_typed_with_a_warning_if_it_looks_like_a_mistake()
    {
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync(hocon: "peerpigeon.storage.catch-up-timeout = 100 ms");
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
    public async Task Lines_from_an_open_pipe_are_published_until_one_is_malformed()
    {
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync();
        await peers.LinkedAsync();
        await using IAsyncEnumerator<TopicMessage<JToken>> messages = peers.First.SubscribeAsync<JToken>("log").GetAsyncEnumerator();
        Task<bool> next = messages.MoveNextAsync().AsTask();
        Keyboard pipe = new();
        Task<int> exit = RunAsync(peers.Host.Url, pipe.Stream, "pub", "log", "--lines");

        await pipe.TypeAsync("7");
        Assert.True(await next.WaitAsync(HangGuard));
        Assert.Equal(7, (int)messages.Current.Value);
        await pipe.TypeAsync("Total\n{}\n{}\n\n{\"n\":");

        Assert.Equal(2, await exit.WaitAsync(HangGuard));
        Assert.Collection(
            _error.Lines,
            warning => Assert.Contains("by line 3, the input has both JSON and text", warning, StringComparison.Ordinal),
            error => Assert.Matches("line 6 begins like JSON.*after publishing 4 messages", error));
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

        List<ValueLine> lines = await ValueLines.ReadAsync(input, isText: false, CancellationToken.None).ToListAsync();

        Assert.Equal(["""1 {"city":"Köln"}""", "4 \"[ 12.5] usb 1-1: [new]\"", "5 1.10"], lines.Select(line => $"{line.Number} {line.Json}"));
    }

    [Theory]
    [InlineData("Bonn\nKöln\n", "line 2 is not UTF-8")]
    [InlineData("[\n  1\n]\n", "line 1 begins like JSON but is invalid: byte 2 (a bracket is not closed)")]
    public async Task Unusable_line_is_refused_with_its_number(string latin1, string expected)
    {
        using MemoryStream input = new(Encoding.Latin1.GetBytes(latin1));

        MeshException refused = await Assert.ThrowsAsync<MeshException>(
            async () => await ValueLines.ReadAsync(input, isText: false, CancellationToken.None).ToListAsync());

        Assert.StartsWith(expected, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task JSON_Lines_given_as_one_value_are_refused_with_a_hint_about_the_lines_option()
    {
        using MemoryStream input = new("{\"n\":1}\n{\"n\":2}\n"u8.ToArray());

        Assert.Equal(2, await RunAsync(Unused, input, "pub", "t", "-"));
        Assert.Contains("add --lines", Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    private Task<int> RunAsync(string node, Stream input, params string[] arguments) => PigeonProgram.RunAsync(
        arguments, new() { In = input, Out = _out, Error = _error, Variable = name => name == "PIGEON_NODE" ? node : null });
}
