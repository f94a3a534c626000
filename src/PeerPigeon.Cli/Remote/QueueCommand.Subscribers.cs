using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Remote;

// The durable subscribers: their table, and the subcommands unsubscribe and replay.
internal static partial class QueueCommand
{
    private static readonly Argument<string> SubscriberName = new("NAME") { Description = "The subscriber, as pigeon queue lists it" };

    private static readonly Option<string?> DeletedTopic = new("--topic")
    {
        Description = "Delete only this topic or pattern, as it is registered [default: all]", HelpName = "TOPIC",
    };

    private static readonly Option<bool> ForceDeletion = new("--force") { Description = "On a terminal, delete without asking" };

    private static readonly Option<string?> ReplaySince = new("--since")
    {
        Description = "The time of the earliest event, such as 2030-05-01T09:00+02:00", HelpName = "TIME",
    };

    private static readonly Option<bool> Again = new("--again") { Description = "Make its inbox also run the events that it has booked" };

    private static readonly Option<bool> CancelReplay = new("--cancel") { Description = "Cancel its replay instead" };

    private static Verb ReplayVerb(CliEnvironment env)
    {
        Verb verb = NodeVerb.Sub(
            "queue", "replay", "Send a subscriber the events that the peer's outbox has kept. pigeon queue shows the progress.", env, ReplayAsync,
            [SubscriberName], [ReplaySince, Again, CancelReplay, AllRooms.Option],
            ["pigeon queue replay search --since 2030-05-01T00:00Z --all-rooms", "pigeon queue replay search --cancel"],
            ["One replay-changed line: subscriber, replay (requested, cancelled, or none if there was nothing to cancel)."]);
        RefuseOtherMembers(verb, "only the publisher can replay its events; run replay at that member");
        return verb;
    }

    private static async Task ReplayAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        const string Name = "queue replay";
        ReplayRequest request = new(
            CheckSubscriber(Name, parsed.GetValue(SubscriberName)!), ReadTime(Name, parsed, ReplaySince), parsed.GetValue(Again),
            parsed.GetValue(CancelReplay));
        if (request is not ({ Cancel: true, Since: null, Again: false } or { Cancel: false, Since: not null }))
            throw Usage.Error(Name, "give either --since TIME, perhaps with --again, or only --cancel");
        ReplayChangeBody change = await node.CallAsync(QueueOperations.Replay, request);
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("replay-changed", change);
        else
            env.Out.WriteLine($"{env.RoomPrefix()}replay of {NodeText.Of(change.Subscriber)}: {NodeText.Of(change.Replay)}");
    }

    private static Verb UnsubscribeVerb(CliEnvironment env)
    {
        Verb verb = NodeVerb.Sub(
            "queue", "unsubscribe", "Delete a durable subscriber or one of its topics, and discard its events.", env, UnsubscribeAsync,
            [SubscriberName], [DeletedTopic, ForceDeletion],
            ["pigeon queue unsubscribe loyalty", "pigeon queue unsubscribe billing --topic order.quoted"],
            ["One unsubscribed line: subscriber, topics."],
            ("Effect",
            [
                "It applies to the whole network: every publisher discards the waiting and failed events. This cannot be undone.",
                "It fails while a running replica handles the topic. In a managed network, it needs the API's token.",
            ]));
        RefuseOtherMembers(verb, "a subscriber is deleted for all members at once; run unsubscribe without --member or --member-role");
        return verb;
    }

    private static async Task UnsubscribeAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        const string Name = "queue unsubscribe";
        string subscriber = CheckSubscriber(Name, parsed.GetValue(SubscriberName)!);
        string? topic = parsed.GetValue(DeletedTopic);
        if (topic is not null)
            NodeVerb.Validate(Name, () => Payloads.CheckTopic(topic, allowsWildcards: true));
        if (Confirmation.IsPossible(env) && !parsed.GetValue(ForceDeletion) && !parsed.GetValue(NodeUrl.Json))
        {
            string scope = topic is null ? "" : $"the topic '{CliOptions.Shown(topic)}' of ";
            await Confirmation.RequireAsync(
                Name, $"delete {scope}the subscriber '{CliOptions.Shown(subscriber)}', and discard those events at every publisher?", env,
                node.Stopping);
        }

        UnsubscribeRequest request = new(subscriber, topic);
        UnsubscribedBody deleted = await node.CallAsync(QueueOperations.Unsubscribe, request);
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("unsubscribed", deleted);
        else
            env.Out.WriteLine($"{NodeText.Of(deleted.Subscriber)} unsubscribed from {Join(deleted.Topics)}");
    }

    private static string CheckSubscriber(string verb, string name) => NodeVerb.Validate(verb, () => To.Subscriber(name)).SubscriberName!;

    private static void WriteSubscribers(SubscriberBody[] subscribers, CliEnvironment env)
    {
        if (subscribers.Length == 0)
            return;
        env.Out.WriteLine("subscribers:");
        WriteTable(env, ["subscriber", "waiting", "size", "oldest", "failed", "topics", "replicas"], subscribers.Select(row => (string[])
        [
            NodeText.Of(row.Name), $"{row.Waiting}", ProgressText.Bytes(row.Bytes), Duration(row.OldestAgeMs), $"{row.Failed}", Join(row.Topics),
            Join([.. row.Replicas.Select(replica => replica.Name ?? replica.PeerId)]),
        ]));
        WriteReplays(subscribers, env);
    }

    private static void WriteReplays(SubscriberBody[] subscribers, CliEnvironment env)
    {
        foreach (SubscriberBody row in subscribers.Where(row => row.Replay is not null))
        {
            string progress = row switch
            {
                { Replay: { Total: { } total, Remaining: var remaining } } => $"{remaining} of {total} left",
                { Topics: [] } => "waits for the subscriber to register",
                _ => "starting",
            };
            env.Out.WriteLine($"{env.RoomPrefix()}replay of {NodeText.Of(row.Name)}: {progress}");
        }
    }

    private static string Join(string[] texts) => NodeText.Join(texts) ?? "none";
}
