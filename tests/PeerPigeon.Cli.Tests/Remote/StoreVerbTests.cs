using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary><c>pigeon store</c>, through a real peer.</summary>
[Trait("Tier", "Commit")]
public sealed partial class StoreVerbTests : IAsyncLifetime
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private TwoPeers _peers = null!;
    private Screen _out = new();
    private Screen _error = new();

    private string Owner => $"{_peers.First.PeerId}";

    public async Task InitializeAsync() => _peers = await TwoPeers.StartOwnersAsync(hocon: "peerpigeon.storage.catch-up-timeout = 100 ms");

    public async Task DisposeAsync()
    {
        await _peers.DisposeAsync();
        _out.Dispose();
        _error.Dispose();
        _backups?.Delete(recursive: true);
    }

    [Fact]
    public async Task A_document_is_written_read_listed_and_deleted()
    {
        Assert.Matches("^list/milk written, shared, version [0-9a-f]+$", await OneAsync("store", "put", "list/milk", "2 l", "--space", "shared"));
        await OneAsync("store", "put", "limits", "{\"players\":8}");

        Assert.Equal("2 l", await OneAsync("store", "get", "list/milk"));
        Assert.Equal("{\"players\":8}", await OneAsync("store", "get", $"@{Owner}/limits"));
        Assert.Equal("{\"players\":8}", await OneAsync("store", "get", "limits", "--owner", Owner));
        Assert.Equal(0, await RunAsync("store", "list"));
        Assert.Equal(["name", $"@{Owner}/limits", "list/milk"], _out.Lines.Select(line => line.Split(' ')[^1]));
        Assert.Equal("list/milk deleted", await OneAsync("store", "delete", "list/milk"));
        Assert.Equal("no document list/milk", await OneAsync("store", "delete", "list/milk"));
        Assert.Equal("no documents", await OneAsync("store", "list", "--prefix", "list/"));
    }

    [Theory]
    [InlineData("1.10")]
    [InlineData("""[25000000.12345678,1.000000000000000001,3.14159265358979323846264338327950288,"2027-01-04T01:30:00.1234567+09:00"]""")]
    public async Task Numbers_and_times_read_back_as_they_were_typed(string value)
    {
        await OneAsync("store", "put", "value", value);

        Assert.Equal(value, await OneAsync("store", "get", "value"));
    }

    [Fact]
    public async Task With_json_each_answer_is_one_event()
    {
        foreach ((string arguments, string name, string path) in (((string, string, string)[])
            [
                ("put doc 1", "stored", "document.version"), ("get doc", "document", "document.value"), ("list", "document-listed", "document.bytes"),
                ("delete doc", "deleted", "deleted"),
            ]))
        {
            JObject line = Screen.Parse(await OneAsync(["store", .. arguments.Split(' '), "--json"]));
            Assert.Equal(name, (string?)line["event"]);
            Assert.NotNull(line["timestamp"]);
            Assert.NotNull(line.SelectToken(path));
        }
    }

    [Fact]
    public async Task List_reads_all_pages_or_stops_at_the_limit()
    {
        const int Count = 501;      // one more than a page has
        for (var i = 0; i < Count; i++)
            await _peers.First.Storage.StoreAsync($"item/{i:000}", i);

        Assert.Equal(0, await RunAsync("store", "list", "--json"));
        Assert.Equal(
            Enumerable.Range(0, Count).Select(i => $"@{Owner}/item/{i:000}"),
            _out.Lines.Select(line => (string?)Screen.Parse(line)["document"]!["name"]));
        Assert.Equal(0, await RunAsync("store", "list", "--json", "--limit", "3"));
        Assert.Equal(3, _out.Lines.Count);
    }

    [Fact]
    public async Task Conditional_write_fails_when_the_version_is_stale()
    {
        var first = (string?)Screen.Parse(await OneAsync("store", "put", "doc", "1", "--if-version", "", "--json"))["document"]!["version"];
        await OneAsync("store", "put", "doc", "2", "--if-version", first!);

        Assert.Equal(1, await RunAsync("store", "put", "doc", "3", "--if-version", first!));
        Assert.EndsWith("(conflict)", Assert.Single(_error.Lines), StringComparison.Ordinal);
        Assert.Equal(1, await RunAsync("store", "delete", "doc", "--if-version", first!));
        Assert.Equal(1, await RunAsync("store", "put", "doc", "3", "--if-version", ""));
        Assert.Equal("2", await OneAsync("store", "get", "doc"));
    }

    public static TheoryData<byte[], string> Files => new()
    {
        { "{\"a\":[1,2]}"u8.ToArray(), "{\"a\":[1,2]}" },
        { "\ufeff{\"a\":\r\n[1,\r2]}\r\n"u8.ToArray(), "{\"a\":[1,2]}" },
        { "one\r\ntwo\r\n"u8.ToArray(), "\"one\\ntwo\"" },
        { "\ufeffone\rtwo\r"u8.ToArray(), "\"one\\ntwo\"" },
        { "one\ntwo"u8.ToArray(), "\"one\\ntwo\"" },
        { [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("é\r\n\r\n")], "\"é\\n\"" },
        { "\n"u8.ToArray(), "\"\"" },
    };

    [Theory]
    [MemberData(nameof(Files))]
    public async Task File_and_standard_input_give_the_same_value_for_any_encoding_and_line_ending(byte[] bytes, string value)
    {
        string path = Path.GetTempFileName();
        await File.WriteAllBytesAsync(path, bytes);
        try
        {
            Assert.Equal(0, await RunAsync("store", "put", "file", "--file", path));
            Assert.Equal(0, await RunAsync(["store", "put", "input", "-"], new MemoryStream(bytes)));
        }
        finally
        {
            File.Delete(path);
        }

        foreach (string name in (string[])["file", "input"])
            Assert.Equal(value, JsonText.Of((await _peers.First.Storage.GetAsync(name))!.Value));
    }

    [Theory]
    [InlineData("put doc", 2, "no value given; write VALUE, - for standard input, or --file FILE")]
    [InlineData("put doc -", 2, "standard input is empty")]
    [InlineData("put doc 1 --file no-such-file", 2, "--file 'no-such-file' is not a file")]
    [InlineData("put doc 1 --space all", 2, "--space 'all' must be private, public, shared or frozen")]
    [InlineData("put doc 1 --if-version \"x\"", 2, "is not a version; use the one that pigeon store get --json shows")]
    [InlineData("put .. 1", 2, "NAME cannot be . or ..; choose")]
    [InlineData("list --limit 0", 2, "--limit '0' must be a whole number of documents from 1")]
    [InlineData("list --owner me", 2, "peer id 'me' must be 40 hexadecimal characters, or the first few of them")]
    [InlineData("get nothing", 1, "no document 'nothing'")]
    [InlineData("grant doc eeee", 1, "no known peer has an id that begins with 'eeee'")]
    [InlineData("grant doc bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb", 1, "(not_found)")]
    public async Task Invalid_store_command_is_reported_in_one_line(string arguments, int code, string expected)
    {
        Assert.Equal(code, await RunAsync(["store", .. arguments.Split(' ')]));
        Assert.Contains(expected, Assert.Single(_error.Lines), StringComparison.Ordinal);
        Assert.Empty(_out.Lines);
    }

    [Fact]
    public async Task Grant_and_revoke_print_whether_the_peer_can_read()
    {
        await _peers.LinkedAsync();
        await OneAsync("store", "put", "diary", "dear");
        string reader = $"{_peers.Second.PeerId}";
        // The key of the reader comes with its announcement, which may follow the link.
        await Polling.UntilAsync(async () => await RunAsync("store", "grant", "diary", reader) == 0 ? this : null, HangGuard, "key of the reader");

        Assert.Equal($"@{Owner}/diary: {reader} can read it", Assert.Single(_out.Lines));
        Assert.Equal($"@{Owner}/diary: {reader} can no longer read it", await OneAsync("store", "revoke", "diary", reader));
        Assert.Equal($"@{Owner}/diary: {Owner} can read it", await OneAsync("store", "revoke", "diary", Owner));
    }

    [Fact]
    public async Task A_value_of_several_megabytes_is_watched_written_and_read_whole()
    {
        string text = new('ü', 2_000_000);
        byte[] typed = Encoding.UTF8.GetBytes(text);
        Task<int> watching = RunAsync("store", "watch", "--json");
        Screen watched = _out;
        await watched.EventAsync("ready");

        Assert.Equal(0, await RunAsync(["store", "put", "book", "-", "--space", "shared"], new MemoryStream(typed)));

        Assert.Equal(text, (string?)(await watched.EventAsync("document-changed"))["document"]!["value"]);
        Assert.Equal(text, await OneAsync("store", "get", "book"));
        Assert.Equal(1, await RunAsync(["store", "put", "book", "-", "--space", "shared"], new MemoryStream([.. typed, .. typed])));
        Assert.Contains("exceeds the limit of 4194304 bytes", Assert.Single(_error.Lines), StringComparison.Ordinal);
        await _peers.DisposeAsync();
        Assert.Equal(1, await watching.WaitAsync(HangGuard));
    }

    [Fact]
    public async Task Watch_prints_changes_until_the_peer_stops()
    {
        Task<int> watching = RunAsync("store", "watch", "--prefix", "list/", "--json");
        await _out.EventAsync("ready");

        await _peers.First.Storage.StoreAsync("diary", "dear");
        await _peers.First.Storage.StoreAsync("list/milk", "2 l");
        JObject written = await _out.EventAsync("document-changed");
        Assert.Equal(($"@{Owner}/list/milk", "2 l"), ((string?)written["name"], (string?)written["document"]!["value"]));
        await _peers.First.Storage.DeleteAsync("list/milk");
        await _out.EventAsync("document-changed", change => (bool)change["isDeleted"]!);

        await _peers.DisposeAsync();
        Assert.Equal(1, await watching.WaitAsync(HangGuard));
        Assert.Contains("ended the stream; is the peer still running?", Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Control_characters_in_names_and_values_are_escaped_on_a_terminal()
    {
        await _peers.First.Storage.StoreAsync("\u202ename", "\u009b31m\u001b[2J");
        foreach (string[] arguments in (string[][])[["get", "\u202ename"], ["list"], ["put", "\u202ename", "\u009b1m"], ["delete", "\u202ename"]])
        {
            Assert.Equal(0, await RunAsync(["store", .. arguments], terminal: true));
            // Only the dimmed table header may contain escape sequences.
            Assert.DoesNotContain(_out.Lines.Where(line => !line.EndsWith("name\u001b[0m", StringComparison.Ordinal)), line => !Printable.Is(line));
        }
    }

    private async Task<string> OneAsync(params string[] arguments)
    {
        int code = await RunAsync(arguments);
        Assert.True(code == ExitCodes.Success, string.Join('\n', _error.Lines));
        return Assert.Single(_out.Lines);
    }

    private Task<int> RunAsync(params string[] arguments) => RunAsync(arguments, Stream.Null);

    private Task<int> RunAsync(string[] arguments, Stream? input = null, bool terminal = false)
    {
        (_out, _error) = (new(), new());
        return PigeonProgram.RunAsync(arguments, new()
        {
            In = input ?? Stream.Null,
            Out = _out,
            Error = _error,
            OutIsTerminal = terminal,
            Variable = name => name == "PIGEON_NODE" ? _peers.Host.Url : null,
        });
    }
}
