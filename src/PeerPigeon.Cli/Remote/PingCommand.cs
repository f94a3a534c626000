using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon ping</c>: measures the round trip from a running peer to a member.</summary>
internal static class PingCommand
{
    private static readonly Argument<string> Member = new("MEMBER") { Description = "A member's name or full id" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("ping", "Show the path and the round trip from a running peer to a member, or the step that fails.")
        {
            Member, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            ["pigeon ping shop-31 --node http://127.0.0.1:8080"],
            ("Paths", ["direct or relay if there is a link to the member; forwarded if it is reached through other members; or self."]),
            ("With --json", ["One pong line: peerId, name, path and rttMs."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("ping", parsed, env, async node =>
        {
            string member = parsed.GetValue(Member)!;
            NodeVerb.Validate("ping", () => To.Parse(member));
            PongBody pong = await node.CallAsync(FleetOperations.Ping, new PingRequest(member));
            string label = NodeText.Label(pong.PeerId, pong.Name);
            if (parsed.GetValue(NodeUrl.Json))
                env.WriteEvent("pong", pong);
            else
                env.Out.WriteLine($"pong from {label}: {NodeText.Of(pong.Path)}, {ProgressText.RoundTrip(pong.RttMs)}");
        }));
        return verb;
    }
}
