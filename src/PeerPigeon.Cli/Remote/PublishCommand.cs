using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon pub</c>: publishes messages on a topic through a running peer.</summary>
internal static class PublishCommand
{
    public static readonly Option<bool> Lines = new("--lines")
    {
        Description = "Publish each line of standard input or --file as one message, as soon as it arrives",
    };

    private static readonly Argument<string> Topic = new("TOPIC") { Description = "Tokens separated by dots, such as telemetry.edge-1" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("pub", "Publish a message on a topic through a running peer.")
        {
            Topic, ValueInput.Text, ValueInput.File, ValueInput.AsText, Lines, HeaderOption.Option, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            [
                "pigeon pub telemetry.edge-1 '{\"celsius\":21.5}' --node http://127.0.0.1:8080", "uptime | pigeon pub load.edge-1 -",
                "tail -f app.log | pigeon pub logs.edge-1 --lines --text",
            ],
            ("Delivery", ["The current subscribers in the home network receive the message, whose size limit is 1 MiB including the topic."]),
            ("With --lines", ["Blank lines are skipped. The command stops at the first line that cannot be published, and names it."]),
            ("With --json", ["One published line for each message: topic, and with --lines also line."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("pub", parsed, env, node =>
        {
            string topic = NodeVerb.Validate("pub", () => Payloads.CheckTopic(parsed.GetValue(Topic)!, allowsWildcards: false));
            PublishRequest message = new(topic, Content: null, HeaderOption.Read("pub", parsed));
            return parsed.GetValue(Lines) ? PublishLinesAsync(node, message, parsed, env) : PublishOneAsync(node, message, parsed, env);
        }));
        return verb;
    }

    private static async Task PublishOneAsync(NodeClient node, PublishRequest message, ParseResult parsed, CliEnvironment env)
    {
        PublishedBody published = await PublishAsync(node, message, await ValueInput.ReadAsync("pub", parsed, env, node.Stopping));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("published", published);
        else
            env.Out.WriteLine($"published on {message.Topic}");
    }

    private static async Task PublishLinesAsync(NodeClient node, PublishRequest message, ParseResult parsed, CliEnvironment env)
    {
        if ((parsed.GetValue(ValueInput.Text), parsed.GetValue(ValueInput.File)) is not ((null, _) or ("-", null)))
            throw Usage.Error("pub", "--lines reads standard input or --file; omit VALUE");
        long count = 0, current = 0;
        bool hasJson = false, hasText = false;
        try
        {
            await using FileStream? file = parsed.GetValue(ValueInput.File) is { } path ? ValueInput.Open(path) : null;
            await foreach ((long line, JToken value) in ValueLines.ReadAsync(file ?? env.In, parsed.GetValue(ValueInput.AsText), node.Stopping))
            {
                current = line;
                bool wasMixed = hasJson && hasText;
                hasJson = hasJson || value is JContainer;
                hasText = hasText || value.Type == JTokenType.String;
                if (hasJson && hasText && !wasMixed)
                    env.Error.WriteLine($"pigeon pub: warning: by line {line}, the input has both JSON and text lines; --text publishes all as text");
                await PublishAsync(node, message, value);
                count++;
                if (!parsed.GetValue(NodeUrl.Json))
                    continue;
                env.WriteEvent("published", ("topic", message.Topic), ("line", line));
                await env.Out.FlushAsync(node.Stopping);
            }
        }
        catch (CliException refused)
        {
            throw new CliException(refused.ExitCode, $"{refused.Message} (at line {current}, {Progress()})", refused);
        }
        catch (Exception fault) when (fault.HResult != StandardStreams.BrokenPipe && ValueInput.Describe(fault) is { } reason)
        {
            throw Usage.Error("pub", $"{reason} ({Progress()})", fault);
        }

        if (!parsed.GetValue(NodeUrl.Json))
            env.Out.WriteLine($"published {Counted.Of(count, "message")} on {message.Topic}");

        string Progress() => $"after publishing {Counted.Of(count, "message")}";
    }

    private static Task<PublishedBody> PublishAsync(NodeClient node, PublishRequest message, JToken content) =>
        node.CallAsync(MessagingOperations.Publish, message with { Content = new(content) });
}
