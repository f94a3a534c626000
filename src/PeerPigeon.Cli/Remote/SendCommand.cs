using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon send</c>: broadcasts text in the active network of a running peer.</summary>
internal static class SendCommand
{
    private static readonly Argument<string> Text = new("TEXT") { Description = "Message text; quote it if it contains spaces" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("send", "Broadcast a message through a running peer.") { Text, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json };
        verb.Sections = NodeVerb.Help(
            ["pigeon send \"good morning\" --node http://127.0.0.1:8080"],
            (
                "Delivery",
                [
                    "The command completes when a link accepts the message. Without a link it waits up to outbox.age (60 s),",
                    "and then fails with outbox_expired and exit code 1.",
                ]),
            ("With --json", ["One sent line: messageId, networkName."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("send", parsed, env, async node =>
        {
            MessageRequest message = new(new AnyJson(parsed.GetValue(Text)));
            SentBody sent = await node.SendAsync<SentBody>(new(HttpMethod.Post, "api/messages", message.ToJson()));
            if (parsed.GetValue(NodeUrl.Json))
                env.WriteEvent("sent", sent);
            else
                env.Out.WriteLine($"sent in {NodeText.Of(sent.NetworkName)}");
        }));
        return verb;
    }
}
