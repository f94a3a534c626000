using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hub;

namespace PeerPigeon.Cli.Tests.Remote;

[Trait("Tier", "Commit")]
public sealed class RoomOptionTests
{
    private const string Token = "a-token-that-nobody-guesses", Room = "Müller / Söhne";

    [Fact]
    public void Every_verb_that_takes_a_node_takes_a_room()
    {
        using Screen screen = new();
        RootCommand root = PigeonProgram.Create(EnvironmentOf(screen, node: null));
        Command[] verbs = [.. Descendants(root).Where(verb => verb.Options.Contains(NodeUrl.Option))];

        Assert.NotEmpty(verbs);
        Assert.All(verbs, verb => Assert.Contains(NodeUrl.Room, verb.Options));

        static IEnumerable<Command> Descendants(Command verb) => verb.Subcommands.SelectMany(Descendants).Prepend(verb);
    }

    [Fact]
    public async Task Subscriber_is_deleted_only_in_its_room()
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        PeerPigeonApiOptions options = new() { Token = Token, AuthorizeRoom = (_, _) => ValueTask.FromResult(true) };
        await using ApiHost host = await ApiHost.StartAsync(services => services.AddPeerPigeon(), routes => routes.MapPeerPigeonApi(options));
        foreach ((string name, string network) in ((string, string)[])[(Room, "mueller"), ("globex", "globex")])
        {
            MeshHandle room = await host.Services.GetRequiredService<MeshRegistry>().OpenAsync(
                name, new MeshOptions { NetworkName = network, SignalingUrl = new Uri(hub.Urls[0]), AllowGlobalFallback = false });
            await using IAsyncDisposable handler = room.Mesh.Handle<int, int>("paid", (_, _) => Task.FromResult(0), new() { Subscriber = "billing" });
            await room.Mesh.Queue.WaitUntilSubscribedAsync().WaitAsync(TimeSpan.FromMinutes(1));
        }

        await ExpectAsync(host, 0, "billing unsubscribed from paid", "queue", "unsubscribe", "billing", "--room", Room);

        await ExpectAsync(host, 1, "has no subscriber 'billing'", "queue", "unsubscribe", "billing", "--room", Room);
        await ExpectAsync(host, 0, "billing", "queue", "--room", "globex");
    }

    [Fact]
    public async Task Verbs_act_on_the_room_and_report_one_that_they_cannot_use()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        try
        {
            PeerPigeonApiOptions options = new() { Token = Token, AuthorizeRoom = (_, room) => ValueTask.FromResult(room != "globex") };
            await using ApiHost host = await ApiHost.StartAsync(services => services.AddPeerPigeon(), routes => routes.MapPeerPigeonApi(options));
            await using MeshHandle room = await host.Services.GetRequiredService<MeshRegistry>().OpenAsync(
                Room, new MeshOptions { NetworkName = "mueller", StatePath = Path.Combine(folder.FullName, "state") });
            string backup = Path.Combine(folder.FullName, "room.backup");

            await ExpectAsync(host, 0, room.Mesh.PeerId.ToString(), "status", "--room", Room);
            await ExpectAsync(host, 0, "prices", "store", "put", "prices", "4", "--room", Room);
            await ExpectAsync(host, 0, "", "queue", "--room", Room, "list");
            await ExpectAsync(host, 0, "", "backup", backup, "--room", Room);
            await ExpectAsync(host, 1, "may not use the room 'globex'", "status", "--room", "globex");
            await ExpectAsync(host, 1, "no room 'acme' is open", "queue", "--room", "acme");
            await ExpectAsync(host, 1, "use --room NAME", "queue");
            await ExpectAsync(host, 2, "give the name of a room", "status", "--room", "");
            await ExpectAsync(host, 2, "give the name of a room", "status", "--room", "..");

            Assert.NotNull(await room.Mesh.Storage.GetAsync("prices"));
            Assert.True(File.Exists(backup));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Host_that_serves_no_rooms_is_reported_with_the_option_that_it_lacks()
    {
        await using ApiHost host = await ApiHost.StartAsync(static _ => { }, static _ => { });

        await ExpectAsync(host, 1, "AuthorizeRoom", "status", "--room", "acme");
        await ExpectAsync(host, 2, "works in one room", "queue", "--all-rooms", "cancel", "id");
    }

    [Theory]
    [InlineData("acme", "see `pigeon queue`, and retry", "see `pigeon queue --room acme`, and retry")]
    [InlineData("Acme Ltd", "run `pigeon store clear-losses`", "run `pigeon store clear-losses --room \"Acme Ltd\"`")]
    [InlineData("a$b", "see pigeon queue list --state waiting", "see pigeon queue list --room NAME --state waiting")]
    [InlineData("-x", "(`pigeon hubs`), and run `pigeon doctor`", "(`pigeon hubs --room NAME`), and run `pigeon doctor`")]
    [InlineData("acme", "see `pigeon members` and `pigeon repair` at an admin", "see `pigeon members` and `pigeon repair` at an admin")]
    public void Advice_addresses_the_room_and_is_safe_to_paste(string room, string advice, string expected) =>
        Assert.Equal(expected, RoomAdvice.For(room, advice));

    private static async Task ExpectAsync(ApiHost host, int exitCode, string text, params string[] arguments)
    {
        using Screen screen = new();
        int actual = await PigeonProgram.RunAsync(arguments, EnvironmentOf(screen, host.Url));
        string output = string.Join('\n', screen.Lines);
        Assert.True(actual == exitCode, $"{actual}: {output}");
        Assert.Contains(text, output);
    }

    private static CliEnvironment EnvironmentOf(Screen screen, string? node) => new()
    {
        In = Stream.Null,
        Out = screen,
        Error = screen,
        Variable = name => name switch { NodeUrl.Variable => node, NodeUrl.TokenVariable => Token, _ => null },
    };
}
