using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Cli.Tests.Fakes;

namespace PeerPigeon.Cli.Tests.Commands;

/// <summary>The JSON and interactive document commands of <c>pigeon join</c>, on a real peer.</summary>
[Trait("Tier", "Commit")]
public sealed class DocumentCommandTests : IAsyncLifetime
{
    private readonly Screen _screen = new();
    private readonly Keyboard _keyboard = new();
    private TwoPeers _peers = null!;
    private MeshCommands _commands = null!;
    private MeshEventLines _events = null!;
    private JsonCommandLoop _loop = null!;

    public async Task InitializeAsync()
    {
        _peers = await TwoPeers.StartOwnersAsync();
        _commands = new(_peers.First, TimeProvider.System);
        _events = new(_peers.First, TimeProvider.System);
        _events.Add(_screen.WriteLine);
        _loop = new(new LineReader(_keyboard.Stream), _commands, _events, TimeProvider.System);
    }

    public async Task DisposeAsync()
    {
        _keyboard.Close();
        _loop.Dispose();
        _events.Dispose();
        _commands.Dispose();
        _screen.Dispose();
        await _peers.DisposeAsync();
    }

    [Fact]
    public async Task JSON_store_commands_return_the_same_results_as_the_HTTP_API()
    {
        _ = _loop.RunAsync(CancellationToken.None);
        Assert.Equal("gaming", (string?)(await AskAsync("""{"id":1,"cmd":"storeWatch","prefix":"list/"}"""))["result"]!["networkName"]);

        JToken written = (await AskAsync("""{"id":2,"cmd":"storePut","name":"list/milk","value":"2 l","space":"shared","ifVersion":""}"""))["result"]!;
        JObject change = await _screen.EventAsync("document-changed");
        Assert.True(JToken.DeepEquals(written, change["document"]), $"{change}");
        Assert.Equal("list/milk", (string?)change["name"]);

        Assert.True(JToken.DeepEquals(written, (await AskAsync("""{"id":3,"cmd":"storeGet","name":"list/milk"}"""))["result"]));
        JToken page = (await AskAsync("""{"id":4,"cmd":"storeList","prefix":"list/","space":"shared","limit":1}"""))["result"]!;
        Assert.Equal(("list/milk", "gaming"), ((string?)page["documents"]![0]!["name"], (string?)page["networkName"]));
        Assert.Equal(
            MeshErrors.Conflict, (string?)(await AskAsync("""{"id":5,"cmd":"storeDelete","name":"list/milk","ifVersion":"0"}"""))["error"]!["code"]);
        Assert.True((bool)(await AskAsync("""{"id":6,"cmd":"storeDelete","name":"list/milk"}"""))["result"]!["deleted"]!);
        Assert.Equal(JTokenType.Null, (await AskAsync("""{"id":7,"cmd":"storeGet","name":"list/milk"}"""))["result"]!.Type);
        await _screen.EventAsync("document-changed", deleted => (bool)deleted["isDeleted"]!);
    }

    [Theory]
    [InlineData("""{"id":1,"cmd":"storePut","name":"x"}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storePut","name":"","value":1}""", MeshErrors.BadKey)]
    [InlineData("""{"id":1,"cmd":"storePut","name":"x","value":1,"space":"all"}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storePut","name":"x","value":1,"bucket":"photos"}""", MeshErrors.BucketNotKept)]
    [InlineData("""{"id":1,"cmd":"storePut","name":"x","value":1,"default":true,"ifVersion":""}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storeWatch","bucket":"photos"}""", MeshErrors.BucketNotKept)]
    [InlineData("""{"id":1,"cmd":"storePrune","dryRun":true}""", MeshErrors.NotConnected)]
    [InlineData("""{"id":1,"cmd":"storePut","name":"x","value":1,"if_version":"0"}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storeDelete","name":"x","ifversion":"0"}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storeGet"}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storeGet","name":"x","owner":"me"}""", MeshErrors.BadPeerId)]
    [InlineData("""{"id":1,"cmd":"storeList","limit":0}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storeWatch","prefix":1}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storeGrant","name":"x"}""", MeshErrors.BadCommand)]
    [InlineData("""{"id":1,"cmd":"storeRevoke","name":"x","reader":"bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"}""", MeshErrors.NotFound)]
    public async Task Invalid_store_command_is_refused_with_its_error_code(string line, string code)
    {
        _ = _loop.RunAsync(CancellationToken.None);

        Assert.Equal(code, (string?)(await AskAsync(line))["error"]!["code"]);
    }

    [Fact]
    public async Task Interactive_store_commands_write_read_list_and_delete()
    {
        string owner = $"{_peers.First.PeerId}";
        List<string> shown = [];
        TextCommands typed = new(_peers.First, _commands, shown.Add, new(TimeProvider.System), AnsiColors.None);
        foreach ((string line, string answer) in (((string, string)[])
            [
                ("/store list", "no documents"),
                ("/store put diary dear  diary", $"@{owner}/diary written, private"),
                ("/store put --space shared list/milk {\"l\": 2}", "list/milk written, shared"),
                ("/store get list/milk", $"list/milk = {{\"l\":2}}  (by {owner[..8]})"),
                ("/store list li", "shared         7 B  list/milk"),
                ("/store delete list/milk", "list/milk deleted"),
                ("/store delete list/milk", "no document list/milk"),
                ("/store get list/milk", "no document list/milk"),
                ("/store put --space all x 1", "! 'space' is 'all'; it must be private, public, shared or frozen"),
                ("/store put x", "! use /store put N V"),
                ("/store get", "! use /store get N"),
                ("/store", "! use /store put N V"),
            ]))
        {
            shown.Clear();
            await typed.RunAsync(line, CancellationToken.None);
            Assert.Equal(answer, Assert.Single(shown));
        }
    }

    [Fact]
    public async Task Watch_with_little_memory_pauses_for_a_stalled_reader_and_then_prints_the_latest_version()
    {
        ((PeerPigeonMesh)_peers.First).View.ChangeRuntime(runtime => runtime with { Heap = new(new EmptyHeap(), TimeProvider.System) });
        using Screen printed = new();
        using StallingWriter reader = new(printed);
        await using LineWriter output = new(reader);
        using MeshEventLines events = new(_peers.First, TimeProvider.System);
        using JsonCommandLoop loop = new(new LineReader(_keyboard.Stream), _commands, events, TimeProvider.System, output);
        events.Add(output.Write);
        _ = loop.RunAsync(CancellationToken.None);
        await _keyboard.TypeAsync("""{"id":1,"cmd":"storeWatch"}""");
        await printed.ReplyAsync(1);

        await _peers.First.Storage.StoreAsync("price", 0);
        await reader.Stalled.Task.WaitAsync(TimeSpan.FromMinutes(1));
        for (var price = 1; price <= 20; price++)
            await _peers.First.Storage.StoreAsync("price", price);
        reader.Resumed.SetResult();

        await printed.EventAsync("document-changed", change => PriceIn(change) == 20);
        Assert.Equal([0, 20], printed.Lines.Select(Screen.Parse).Select(PriceIn).OfType<int>());

        static int? PriceIn(JObject line) => (int?)line["document"]?["value"];
    }

    private async Task<JObject> AskAsync(string line)
    {
        await _keyboard.TypeAsync(line);
        return await _screen.ReplyAsync(Screen.Parse(line)["id"]!);
    }

    /// <summary>Blocks at the first change of a document, like a pipe whose reader has stopped.</summary>
    private sealed class StallingWriter(TextWriter target) : TextWriter
    {
        public TaskCompletionSource Stalled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Resumed { get; } = new();

        public override Encoding Encoding => target.Encoding;

        public override void Write(char value) => target.Write(value);

        public override void Write(string? value)
        {
            if (value?.Contains("document-changed", StringComparison.Ordinal) == true && Stalled.TrySetResult())
                Resumed.Task.Wait();
            target.Write(value);
        }
    }

    private sealed class EmptyHeap() : LiveHeap(96 << 20, TimeProvider.System)
    {
        public override long ReadCommitted() => 0;
    }
}
