using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary>The option and environment variables that select a running peer and its API token.</summary>
internal static class NodeUrl
{
    /// <summary>The variable with the peer's URL, used if <c>--node</c> is not given.</summary>
    public const string Variable = "PIGEON_NODE";

    /// <summary>The variable with the API token of a peer that accepts remote callers.</summary>
    public const string TokenVariable = "PIGEON_TOKEN";

    public static readonly Option<string?> Option = new("--node")
    {
        Description = $"The HTTP API of a running peer, for example http://127.0.0.1:8080 [default: the {Variable} environment variable]",
        HelpName = "URL",
    };

    public static readonly Option<string?> Room = new("--room")
    {
        Description = "Use this room of the node, instead of its default mesh",
        HelpName = "NAME",
    };

    public static readonly Option<bool> Json = new("--json") { Description = "Print only JSON Lines on standard output" };

    /// <summary>The help section on these variables.</summary>
    public static readonly (string Title, IReadOnlyList<string> Lines) Environment = (
        "Environment",
        [
            $"{Variable}   the node's URL, if --node is not given",
            $"{TokenVariable}  its token, if the node requires one",
            "NO_COLOR      disable colours",
            "Requests time out after 75 s, because a message can wait 60 s for a link.",
        ]);

    /// <summary>The base address of the API: that of the node, or of one of its rooms.</summary>
    /// <exception cref="CliException">No URL is given, or it or the room's name is invalid.</exception>
    public static Uri Of(string verb, ParseResult parsed, CliEnvironment env) =>
        parsed.GetValue(Room) is { } room ? OfRoom(verb, room, parsed, env) : OfNode(verb, parsed, env);

    /// <inheritdoc cref="Of" path="/exception" />
    public static Uri OfRoom(string verb, string room, ParseResult parsed, CliEnvironment env)
    {
        Uri node = OfNode(verb, parsed, env);

        // An unset shell variable must not turn a command for a room into one for the default mesh.
        return RoomPath.IsAddressable(room)
            ? new Uri(node, RoomPath.Of(room))
            : throw Usage.Error(verb, $"--room '{room}' cannot be part of a URL; give the name of a room, other than . and ..");
    }

    private static Uri OfNode(string verb, ParseResult parsed, CliEnvironment env)
    {
        string? given = parsed.GetValue(Option), source = "--node";
        if (given is null)
        {
            given = env.Variable(Variable);
            source = Variable;
        }

        if (string.IsNullOrEmpty(given))
        {
            throw Usage.Error(
                verb, $"no node given; start a peer with pigeon join … --http 8080, then use --node http://127.0.0.1:8080 or set {Variable}");
        }

        if (!Uri.TryCreate(given, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https") || url.Host.Length == 0)
            throw Usage.Error(
                verb,
                $"{source} '{Printable.Address(given)}' is not a URL such as http://127.0.0.1:8080; give scheme, host and port of the peer's --http");
        // Never echo credentials from the URL, here or in any later error.
        return url.UserInfo.Length == 0
            ? new Uri(url.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/")
            : throw Usage.Error(verb, $"{source}: the URL of {url.Host} contains a user name and password, which peers do not accept; omit them, and put the peer's token into {TokenVariable}");
    }
}
