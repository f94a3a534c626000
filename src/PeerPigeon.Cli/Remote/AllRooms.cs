using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary>Runs a verb in each room that the node lets this caller use.</summary>
internal static class AllRooms
{
    public static readonly Option<bool> Option = new("--all-rooms")
    {
        Description = "Run it in every room that you may use. With --json, each line also has room",
    };

    /// <summary>Makes a subcommand refuse the option, which it would otherwise accept ahead of its name.</summary>
    public static void Refuse(Command command) => command.Validators.Add(result =>
    {
        if (result.GetResult(Option) is not null)
            result.AddError($"{command.Name} works in one room; use --room");
    });

    /// <summary>Begins a line of text that reports on one room.</summary>
    public static string RoomPrefix(this CliEnvironment env) => env.Room is { } room ? $"{NodeText.Of(room)}: " : "";

    /// <summary>A room that fails does not stop the others.</summary>
    /// <exception cref="CliException">The node has no such rooms, or one has failed.</exception>
    public static async Task RunAsync(
        string verb, NodeClient node, ParseResult parsed, CliEnvironment env, Func<NodeClient, ParseResult, CliEnvironment, Task> handler)
    {
        if (parsed.GetValue(NodeUrl.Room) is not null)
            throw Usage.Error(verb, "give only one of --room and --all-rooms");
        string[] rooms = await ListAsync(verb, node);
        List<string> failed = [];
        foreach (string room in rooms)
        {
            try
            {
                using NodeClient client = new(verb, NodeUrl.OfRoom(verb, room, parsed, env), env.Variable(NodeUrl.TokenVariable), node.Stopping);
                await handler(client, parsed, env with { Room = room });
            }
            catch (CliException failure) when (failure.ErrorCode is not null)      // without a code, the node or the command line is wrong
            {
                failed.Add(NodeText.Of(room));
                env.Error.WriteLine($"pigeon {verb}: {failed[^1]}: {failure.Detail}");
            }
        }

        if (failed.Count > 0)
            throw new CliException(ExitCodes.Failed, $"pigeon {verb}: {failed.Count} of {rooms.Length} rooms failed: {string.Join(", ", failed)}");
        env.Error.WriteLine($"pigeon {verb}: ran in {Counted.Of(rooms.Length, "room")}");
    }

    private static async Task<string[]> ListAsync(string verb, NodeClient node)
    {
        try
        {
            return (await node.GetAsync<RoomsBody>(AllRoomsApi.ListPath.TrimStart('/'))).Rooms is [_, ..] rooms
                ? rooms
                : throw new CliException(ExitCodes.Failed, $"pigeon {verb}: the node has no room that this caller may use");
        }
        catch (CliException failure) when (failure.ErrorCode == MeshErrors.NotFound)
        {
            throw new CliException(
                ExitCodes.Failed, $"pigeon {verb}: the node does not list rooms; check that its host sets PeerPigeonApiOptions.AuthorizeRoom");
        }
    }
}
