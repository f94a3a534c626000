using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon sub</c>: prints the messages of a topic that reach a running peer.</summary>
internal static class SubscribeCommand
{
    private static readonly Argument<string> Topic = new("TOPIC")
    {
        Description = "A topic, or a pattern in which * matches one token and a final > matches one or more; quote it for the shell",
    };

    private static readonly Option<string?> Group = new("--group")
    {
        Description = "Share the topic with the other subscriptions of this group: each message goes to one of them",
        HelpName = "NAME",
    };

    private static readonly Option<bool> Monitor = new("--monitor")
    {
        Description = "On a slow line, skip messages instead of slowing publishers down; --monitor false turns it off [default: for '>', and on a terminal]",
    };

    private static readonly Option<bool> Wait = new("--wait") { Description = "Report ready only when the other members know the subscription" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("sub", "Print the messages of a topic through a running peer, until Ctrl+C.")
        {
            Topic, Group, Monitor, Wait, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            [
                "pigeon sub 'telemetry.*' --node http://127.0.0.1:8080", "pigeon sub 'telemetry.>' --json | jq .content",
                "pigeon sub orders.new --group billing",
            ],
            ("Output", ["One line for each message: topic, sender, content as JSON, and any headers. Missed messages are counted on standard error."]),
            ("Slow readers", ["Up to 32 MiB wait in the peer, and then the oldest are skipped. With --group, publishers wait for the reader instead."]),
            ("With --json",
                ["A ready line, then a message line for each: topic, from, fromName, content, headers, group, missed (messages lost before it)."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("sub", parsed, env, node => PrintAsync(node, parsed, env)));
        return verb;
    }

    private static async Task PrintAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string topic = NodeVerb.Validate("sub", () => Payloads.CheckTopic(parsed.GetValue(Topic)!, allowsWildcards: true));
        string? group = parsed.GetValue(Group);
        // A person who only watches must not slow the publishers down.
        bool? isMonitor = parsed.GetResult(Monitor) is { Implicit: false } ? parsed.GetValue(Monitor)
            : env.OutIsTerminal && group is null ? true
            : null;
        NodeVerb.Validate("sub", () => MessagingFields.SubscribeOptions(group, isMonitor));
        IAsyncEnumerable<RawJson> messages = await node.OpenAsync(
            $"api/subscribe?topic={Uri.EscapeDataString(topic)}{(group is null ? "" : $"&group={Uri.EscapeDataString(group)}")}"
            + isMonitor switch { true => "&monitor=true", false => "&monitor=false", null => "" },
            env.Out);
        if (parsed.GetValue(Wait))
            await node.CallAsync(MessagingOperations.WaitUntilKnown, new WaitUntilKnownRequest());
        bool json = parsed.GetValue(NodeUrl.Json);
        if (json)
            env.WriteEvent("ready");
        else if (env.OutIsTerminal)
            env.Out.WriteLine(env.Colors.Dim($"subscribed to {topic}; press Ctrl+C to stop"));
        await env.Out.FlushAsync(node.Stopping);
        await foreach (RawJson message in messages)
            Print(message, json, env);
    }

    private static void Print(RawJson message, bool json, CliEnvironment env)
    {
        if (message.TryGetMember("missed", out RawJson gap) && NodeJson.Number(gap.ToToken()) is > 0 and var missed)
            env.Error.WriteLine($"pigeon sub: skipped {Counted.Of(missed, "message")} that arrived too fast, were lost or could not be read as JSON");
        if (json)
        {
            env.Out.Write(JsonText.Of(RawTokens.Of(message)) + "\n");
            return;
        }

        OrderedDictionary<string, RawJson> fields = JsonChildren.FieldsOf(message);
        string headers = JsonText.Of(Field("headers")) is ['{', not '}', ..] given ? $"  {given}" : "";
        string sender = NodeText.Label(NodeJson.Raw(Field("from")), NodeJson.Raw(Field("fromName")));
        env.Out.WriteLine($"{NodeJson.Text(Field("topic"))}  {sender}  {JsonText.Of(Field("content"))}{headers}");

        JToken Field(string name) => fields.TryGetValue(name, out RawJson value) ? RawTokens.Of(value) : JValue.CreateNull();
    }
}
