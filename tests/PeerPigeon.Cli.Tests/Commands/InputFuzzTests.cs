using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Cli.Tests.Fakes;

namespace PeerPigeon.Cli.Tests.Commands;

/// <summary>
/// Fuzzes arguments, JSON commands and chat input on a real peer with a real neighbour. Every input gets a response, and the next valid command still
/// works.
/// </summary>
[Trait("Category", Fuzz.Category)]
[Trait("Category", "Long")]
public sealed class InputFuzzTests : IAsyncLifetime
{
    private const int Seed = 20_260_402;

    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private TwoPeers _peers = null!;

    public async Task InitializeAsync()
    {
        _peers = await TwoPeers.StartOwnersAsync();
        await _peers.LinkedAsync();
    }

    public async Task DisposeAsync() => await _peers.DisposeAsync();

    [Fact]
    public async Task Any_argument_succeeds_or_is_refused_in_one_line()
    {
        // The system ends an argument at its first U+0000, and a lone surrogate cannot be one.
        string[] texts =
        [
            .. Oddities.Values()
            .Select(value => JToken.Parse(value))
            .Where(value => value.Type == JTokenType.String)
            .Select(value => (string)value!)
            .Where(text => !text.Contains('\0', StringComparison.Ordinal)),
            .. Oddities.Values(), .. Oddities.Depths.Select(depth => Oddities.Nested(depth, objects: true)), "-1", "--", "@file", new('x', 70_000),
            string.Concat(Enumerable.Repeat("\u0080", 60_000)),
        ];
        var to = $"{_peers.Second.PeerId}";
        Random random = new(Seed);
        foreach (string text in texts)
        {
            string[][] verbs = [
                ["send", text], ["send", "--", text], ["dm", to, text], ["dm", text, "x"], ["dht", "put", "k", text], ["dht", "put", text, "1"],
                ["dht", "get", text], ["dht", "delete", text, "--json"], ["store", "put", text, text], ["store", "get", text],
                ["store", "list", "--prefix", text], ["store", "delete", text, "--owner", text]];
            random.Shuffle(verbs);
            foreach (string[] arguments in verbs.Take(Fuzz.Rounds(2)))
            {
                (int code, Screen output, Screen error) = await RunAsync(arguments);
                var what = $"pigeon {string.Join(' ', arguments.Select(Printable.Brief))}: {code}, {string.Join(" | ", error.Lines)}";
                Assert.True(code == 0 ? error.Lines.Count == 0 : code is 1 or 2 && error.Lines.Count == 1 && output.Lines.Count == 0, what);
                Assert.DoesNotContain("internal", string.Concat(error.Lines), StringComparison.Ordinal);
                Assert.DoesNotContain(string.Concat(error.Lines), char.IsControl);
            }

            (int good, _, Screen why) = await RunAsync(["dm", to, "still here?"]);
            Assert.True(good == 0, $"after {Printable.Brief(text)}: {string.Concat(why.Lines)}");
        }
    }

    [Theory]
    [InlineData("""{"id":ID,"cmd":"send","content":VALUE}""")]
    [InlineData("""{"id":ID,"cmd":"dm","to":"OTHER","content":VALUE}""")]
    [InlineData("""{"id":ID,"cmd":"dm","to":VALUE,"content":1}""")]
    [InlineData("""{"id":ID,"cmd":"dhtPut","key":"k","value":VALUE}""")]
    [InlineData("""{"id":ID,"cmd":"dhtPut","key":VALUE,"value":1,"ttl":VALUE}""")]
    [InlineData("""{"id":ID,"cmd":"dhtGet","key":VALUE}""")]
    [InlineData("""{"id":ID,"cmd":"binary","to":"OTHER","base64":VALUE}""")]
    [InlineData("""{"id":ID,"cmd":"fallback","allow":VALUE}""")]
    [InlineData("""{"id":ID,"cmd":"network","name":VALUE}""")]
    [InlineData("""{"id":ID,"cmd":VALUE}""")]
    [InlineData("""{"id":VALUE,"cmd":"status"}""")]
    [InlineData("VALUE")]
    public async Task Any_line_of_JSON_is_answered_by_one_reply(string form)
    {
        Random random = new(Seed);
        string[] values =
        [
            .. Oddities.Values(), .. Enumerable.Range(0, Fuzz.Rounds(40)).Select(_ => Oddities.Any(random)),
            .. Oddities.Depths.Select(depth => Oddities.Nested(depth, objects: false)),
            .. Oddities.Broken()
            .Select(Encoding.UTF8.GetString)
            .Where(text => !string.IsNullOrWhiteSpace(text) && !text.Contains('\n', StringComparison.Ordinal)),
        ];
        using Screen screen = new();
        Keyboard keyboard = new();
        using MeshCommands commands = new(_peers.First, TimeProvider.System);
        using MeshEventLines events = new(_peers.First, TimeProvider.System);
        events.Add(line => Reply(line, screen));
        using JsonCommandLoop loop = new(new LineReader(keyboard.Stream), commands, events, TimeProvider.System);
        Task<bool> running = loop.RunAsync(CancellationToken.None);
        for (var i = 0; i < values.Length; i++)
        {
            await keyboard.TypeAsync(
                form.Replace("ID", $"{i}", StringComparison.Ordinal)
                    .Replace("OTHER", $"{_peers.Second.PeerId}", StringComparison.Ordinal)
                    .Replace("VALUE", values[i], StringComparison.Ordinal));
            await screen.LineAsync(_ => screen.Lines.Count > 2 * i);
            await keyboard.TypeAsync($$"""{"id":"good","cmd":"dm","to":"{{_peers.Second.PeerId}}","content":"still here?"}""");
            await screen.LineAsync(_ => screen.Lines.Count > (2 * i) + 1);
            JObject[] replies = [.. screen.Lines.Skip(2 * i).Select(Screen.Parse)];
            Assert.True(
                replies.Length == 2 && (bool)replies[1]["ok"]!,
                $"after {Printable.Brief(values[i])}: {string.Join(" | ", replies.Select(reply => JsonText.Of(reply)))}");
            Assert.True((bool)replies[0]["ok"]! || (string?)replies[0]["error"]!["code"] != MeshErrors.Internal, JsonText.Of(replies[0]));
        }

        keyboard.Close();
        Assert.False(await running.WaitAsync(HangGuard));
        Assert.DoesNotContain(string.Concat(screen.Lines), char.IsControl);
    }

    [Fact]
    public async Task Any_chat_input_prints_no_control_characters_and_keeps_the_session_alive()
    {
        List<string> shown = [];
        using MeshCommands commands = new(_peers.First, TimeProvider.System);
        TextCommands chat = new(_peers.First, commands, line => Add(shown, line), new Transfers(TimeProvider.System), AnsiColors.None);
        string[] texts = [
            .. Oddities.Values(), .. Oddities.Values().Select(value => JToken.Parse(value).ToString()),
            .. Oddities.Depths.Select(depth => Oddities.Nested(depth, objects: false)), new('x', 300_000)];
        foreach (string text in texts)
        {
            // /connect and /disconnect are left out, because they would change the connection.
            foreach (string line in (string[])[
                text, $"/dm {_peers.Second.PeerId} {text}", $"/dm {text} x", $"/dht put k {text}", $"/dht put {text} 1", $"/dht get {text}",
                "/dht get k", $"/store put {text} {text}", $"/store get {text}", $"/store list {text}",
                $"/fallback {text}", $"/network {text}", $"/file {text} {text}", $"/{text}"])
                await chat.RunAsync(line, CancellationToken.None).WaitAsync(HangGuard);
            shown.Clear();
            await chat.RunAsync($"/dm {_peers.Second.PeerId} still here?", CancellationToken.None).WaitAsync(HangGuard);
            Assert.Equal($"→ {_peers.Second.PeerId.ToShortString()}  delivered", Assert.Single(shown));
        }

        static void Add(List<string> lines, string line)
        {
            Assert.DoesNotContain(line, char.IsControl);
            Assert.DoesNotContain("internal", line, StringComparison.Ordinal);
            lines.Add(line);
        }
    }

    // Ignore the mesh events between the replies.
    private static void Reply(string line, Screen screen)
    {
        if (line.StartsWith("""{"event":"reply",""", StringComparison.Ordinal))
            screen.WriteLine(line);
    }

    private async Task<(int Code, Screen Out, Screen Error)> RunAsync(string[] arguments)
    {
        Screen output = new(), error = new();
        CliEnvironment env = new()
        {
            In = Stream.Null, Out = output, Error = error, OutIsTerminal = true, Variable = name => name == "PIGEON_NODE" ? _peers.Host.Url : null
        };
        return (await PigeonProgram.RunAsync(arguments, env).WaitAsync(HangGuard), output, error);
    }
}
