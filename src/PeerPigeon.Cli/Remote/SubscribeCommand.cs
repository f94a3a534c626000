using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon sub</c>: prints the messages of a topic that reach a running peer.</summary>
internal static class SubscribeCommand
{
    private static readonly Argument<string> Topic = new("TOPIC")
    {
        Description = "A topic, or a pattern in which * matches one token and a final > matches one or more; quote it for the shell",
    };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("sub", "Print the messages of a topic through a running peer, until Ctrl+C.") { Topic, NodeUrl.Option, NodeUrl.Json };
        verb.Sections = NodeVerb.Help(
            ["pigeon sub 'telemetry.*' --node http://127.0.0.1:8080", "pigeon sub 'telemetry.>' --json | jq .content"],
            ("Output", ["One line for each message: topic, sender and content as JSON. Skipped messages are counted on standard error."]),
            ("With --json", ["A ready line, then a message line for each: topic, from, fromName, content, missed (messages skipped before it)."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("sub", parsed, env, node => PrintAsync(node, parsed, env)));
        return verb;
    }

    private static async Task PrintAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string topic = NodeVerb.Validate("sub", () => Payloads.CheckTopic(parsed.GetValue(Topic)!, allowsWildcards: true));
        IAsyncEnumerable<JObject> messages = await node.OpenAsync($"api/subscribe?topic={Uri.EscapeDataString(topic)}");
        bool json = parsed.GetValue(NodeUrl.Json);
        if (json)
            env.WriteEvent("ready");
        else if (env.OutIsTerminal)
            env.Out.WriteLine(env.Colors.Dim($"subscribed to {topic}; press Ctrl+C to stop"));
        await env.Out.FlushAsync(node.Stopping);
        await foreach (JObject message in messages)
        {
            if (NodeJson.Number(message["missed"]) is > 0 and var missed)
                env.Error.WriteLine($"pigeon sub: skipped {Counted.Of(missed, "message")} that arrived too fast or could not be read as JSON");
            if (json)
                env.Out.Write(JsonText.Of(message) + "\n");
            else
                env.Out.WriteLine($"{NodeJson.Text(message["topic"])}  {NodeJson.Sender(message)}  {JsonText.Of(NodeJson.Content(message))}");
            await env.Out.FlushAsync(node.Stopping);
        }
    }
}
