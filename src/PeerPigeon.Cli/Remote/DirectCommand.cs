using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon dm</c>: sends a direct message through a running peer.</summary>
internal static class DirectCommand
{
    private static readonly Argument<string> To = new("ID")
    {
        Description = "Recipient: a member's name, its id, or a unique id prefix (8 characters; 4 if no member has a name)"
    };
    private static readonly Argument<string> Text = new("TEXT") { Description = "Message text; quote it if it contains spaces" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("dm", "Send a direct message to one member through a running peer.") { To, Text, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json };
        verb.Sections = NodeVerb.Help(
            ["pigeon dm edge-1 \"are you there?\" --node http://127.0.0.1:8080"],
            (
                "Delivery",
                [
                    "The member may be any number of hops away. A native peer must acknowledge within 10 s,",
                    "or the exit code is 1. A PeerPigeon 1.1.3 peer cannot acknowledge: the output says so, and the exit code is 0.",
                ]),
            ("With --json", ["One sent line: to, messageId, networkName, acknowledged."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("dm", parsed, env, async node =>
        {
            PeerId to = await node.FindAsync(parsed.GetValue(To)!);
            MessageRequest message = new(new AnyJson(parsed.GetValue(Text)), to.ToString());
            SentDirectBody sent = await node.SendAsync<SentDirectBody>(new(HttpMethod.Post, "api/messages", message.ToJson()));
            if (parsed.GetValue(NodeUrl.Json))
                env.WriteEvent("sent", new JObject(new JProperty("to", to.ToString()), sent.ToJson().Properties()));
            else
                env.Out.WriteLine($"{env.Colors.Name(to)}  {(sent.Acknowledged ? "delivered" : "sent; that peer cannot confirm")}");
        }));
        return verb;
    }
}
