using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon pub</c>: publishes a message on a topic through a running peer.</summary>
internal static class PublishCommand
{
    private static readonly Argument<string> Topic = new("TOPIC") { Description = "Tokens separated by dots, such as telemetry.edge-1" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("pub", "Publish a message on a topic through a running peer.")
        {
            Topic, ValueInput.Text, ValueInput.File, ValueInput.AsText, NodeUrl.Option, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            ["pigeon pub telemetry.edge-1 '{\"celsius\":21.5}' --node http://127.0.0.1:8080", "uptime | pigeon pub load.edge-1 -"],
            ("Delivery", ["The current subscribers in the home network receive the message, whose size limit is 1 MiB including the topic."]),
            ("With --json", ["One published line: topic."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("pub", parsed, env, async node =>
        {
            string topic = NodeVerb.Validate("pub", () => Payloads.CheckTopic(parsed.GetValue(Topic)!, allowsWildcards: false));
            JObject message = new() { ["topic"] = topic, ["content"] = await ValueInput.ReadAsync("pub", parsed, env, node.Stopping) };
            JObject published = await node.PostAsync("api/publish", message, ("topic", JTokenType.String));
            if (parsed.GetValue(NodeUrl.Json))
                env.WriteEvent("published", published);
            else
                env.Out.WriteLine($"published on {topic}");
        }));
        return verb;
    }
}
