using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

// The subcommands that change the queue: add, cancel, retry and purge.
internal static partial class QueueCommand
{
    private const int DefaultExpirySeconds = 86_400;

    private static readonly Argument<string> Topic = new("TOPIC") { Description = "The topic of the handler or subscription, such as jobs.print" };

    private static readonly Argument<string[]> Ids = new("ID") { Description = "The ids of the messages", Arity = ArgumentArity.OneOrMore };

    private static readonly Argument<string[]> DeadIds = new("ID") { Description = "The ids of the dead letters", Arity = ArgumentArity.ZeroOrMore };

    private static readonly Option<bool> All = new("--all") { Description = "All dead letters" };

    private static readonly Option<int?> ExpiresIn = CliOptions.Number(
        "--expires-in", 1, QueueFields.MaxExpirySeconds, "seconds", $"Seconds that the message may wait [default: {DefaultExpirySeconds}, one day]");

    private static readonly Option<string?> DedupKey = new("--dedup-key")
    {
        Description = "Makes the command safe to repeat: with the key, addressee and topic of an earlier message, it prints that message's id",
        HelpName = "KEY",
    };

    private static readonly Option<int?> MaxAttempts = CliOptions.Number(
        "--max-attempts", 1, int.MaxValue, "attempts", "Failed attempts after which the message becomes a dead letter [default: no limit]");

    private static readonly Option<bool> StrictOrder = new("--strict-order")
    {
        Description = "While the message fails, hold back all later messages to its addressee, not only those of its topic",
    };

    private static readonly Option<int?> WorkTimeout = CliOptions.Number(
        "--work-timeout", 1, QueueFields.MaxWorkTimeoutMs / 1000, "seconds", "Seconds after which work is assigned to another worker [default: 300]");

    private static readonly Option<bool> AcceptChangedId = new("--accept-changed-id")
    {
        Description = "Send although the name now belongs to another id",
    };

    private static Verb[] ChangeVerbs(CliEnvironment env) =>
    [
        NodeVerb.Sub(
            "queue", "add", "Send a durable message to a member or a work queue, and print its id.", env, AddAsync, [Topic, ValueInput.Text],
            [
                Member, Tag, Role, AnyWorker, ExpiresIn, DedupKey, MaxAttempts, StrictOrder, WorkTimeout, AcceptChangedId, Wait, HeaderOption.Option,
                ValueInput.File, ValueInput.AsText,
            ],
            [
                "pigeon queue add reboot '{}' --to edge-1 --expires-in 3600",
                "pigeon queue add jobs.print --file job.json --tag role=printer --dedup-key job-7 --max-attempts 5",
            ],
            ["One enqueued line: messageId, to (null for work), expiresAt, duplicate. With --wait, a message-listed line follows."]),
        NodeVerb.Sub(
            "queue", "cancel", "Cancel waiting messages. The exit code is 1 if one had already finished in another way.", env,
            (node, parsed, _) => ChangeAsync("cancel", QueueState.Cancelled, node, parsed, env), [Ids], [], ["pigeon queue cancel ID"],
            ["One message-changed line for each: messageId, state."]),
        NodeVerb.Sub(
            "queue", "retry", "Enqueue dead letters again.", env,
            (node, parsed, _) => ChangeAsync("retry", QueueState.Waiting, node, parsed, env), [Ids], [], ["pigeon queue retry ID"],
            ["One message-changed line for each: messageId, state."]),
        NodeVerb.Sub(
            "queue", "purge", "Delete dead letters: by id, those of one addressee, or all.", env, PurgeAsync, [DeadIds],
            [Member, Tag, Role, AnyWorker, All],
            ["pigeon queue purge ID", "pigeon queue purge --to edge-1", "pigeon queue purge --all"], ["One purged line: count."]),
    ];

    private static async Task AddAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        const string Name = "queue add";
        JObject request = ReadAddressee(Name, parsed);
        if (request.Count == 0)
            throw Usage.Error(Name, "no addressee given; use --to NAME, --tag KEY=VALUE or --any-worker");
        request.Remove("anyWorker");
        request["topic"] = NodeVerb.Validate(Name, () => Payloads.CheckTopic(parsed.GetValue(Topic)!, allowsWildcards: false));
        request["dedupKey"] = NodeVerb.Validate(Name, () => QueueFields.CheckKey(parsed.GetValue(DedupKey)));
        request["headers"] = HeaderOption.Read(Name, parsed);
        request["expiresInSeconds"] = parsed.GetValue(ExpiresIn) ?? DefaultExpirySeconds;
        request["maxAttempts"] = parsed.GetValue(MaxAttempts);
        request["strictOrder"] = parsed.GetValue(StrictOrder);
        request["workTimeoutMs"] = parsed.GetValue(WorkTimeout) * 1000;
        request["acceptChangedId"] = parsed.GetValue(AcceptChangedId);
        request["content"] = await ValueInput.ReadAsync(Name, parsed, env, node.Stopping);

        JObject sent = await node.PostAsync("api/enqueue", request, ("messageId", JTokenType.String));
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("enqueued", sent);
        }
        else
        {
            env.Out.WriteLine(NodeJson.Text(sent["messageId"]));
            if (NodeJson.Flag(sent["duplicate"]))
                env.Error.WriteLine("pigeon queue add: this is an earlier message with the same --dedup-key; nothing was enqueued");
        }

        if (parsed.GetValue(Wait) is not null)
        {
            await env.Out.FlushAsync(node.Stopping);
            await ReportAsync(Name, node, NodeJson.Raw(sent["messageId"])!, parsed, env);
        }
    }

    private static async Task ChangeAsync(string change, QueueState wanted, NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        var finished = 0;
        foreach (string id in parsed.GetValue(Ids)!)
        {
            JObject message = await node.PostAsync($"api/queue/{change}", new JObject { ["messageId"] = id }, ("state", JTokenType.String));
            finished += Is(message, wanted) ? 0 : 1;
            if (parsed.GetValue(NodeUrl.Json))
                env.WriteEvent("message-changed", message);
            else
                env.Out.WriteLine($"{NodeJson.Text(message["messageId"])} {NodeJson.Text(message["state"])}");
        }

        if (finished > 0)
            throw new CliException(ExitCodes.Failed, $"pigeon queue {change}: {Counted.Of(finished, "message")} had already finished");
    }

    private static async Task PurgeAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string[] ids = parsed.GetValue(DeadIds) ?? [];
        JObject selection = ReadAddressee("queue purge", parsed);
        if (parsed.GetValue(All))
            selection["all"] = true;
        if (selection.Count != (ids.Length == 0 ? 1 : 0))
            throw Usage.Error("queue purge", "give either ids, or one of --to, --tag, --any-worker and --all");

        long count = 0;
        foreach (JObject request in ids.Select(id => new JObject { ["messageId"] = id }).DefaultIfEmpty(selection))
            count += Count(await node.PostAsync("api/queue/purge", request, ("purged", JTokenType.Integer)), "purged");
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("purged", ("count", count));
        else
            env.Out.WriteLine($"{Counted.Of(count, "dead letter")} purged");
    }
}
