using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon queue</c>: sends, inspects and manages the durable messages of a running peer.</summary>
internal static partial class QueueCommand
{
    private const string MessageListed = "message-listed";

    private const string MessageFields =
        "messageId, to, addressee, from, sender, topic, state, attempts, reason, worker, bytes, copies, hasContent, parentId, parts, "
        + "and enqueuedAt, notBefore, expiresAt and finishedAt (ms since 1970).";

    private static readonly Argument<string> Id = new("ID") { Description = "The id of the message, as pigeon queue add or list shows it" };

    private static readonly Option<string?> Member = new("--to") { Description = "The addressee: its name or whole id", HelpName = "NAME" };

    private static readonly Option<string?> Role = new("--role") { Description = "The work queue of members with this role", HelpName = "ROLE" };
    private static readonly Option<string?> Tag = new("--tag") { Description = "The work queue of members with this tag", HelpName = "KEY=VALUE" };

    private static readonly Option<bool> AnyWorker = new("--any-worker") { Description = "The work queue of all members that handle the topic" };

    private static readonly Option<bool> Subscribers = new("--subscribers") { Description = "The durable subscribers, which each get every event" };

    private static readonly Option<string?> Subscriber = new("--subscriber") { Description = "The events for one subscriber", HelpName = "NAME" };

    private static readonly Option<bool> Incoming = new("--incoming")
    {
        Description = "The incoming messages that need an operator instead: they keep failing, or their sender was removed or may have lost them",
    };

    private static readonly Option<string?> From = new("--from") { Description = "The same for one sender", HelpName = "NAME" };

    private static readonly Option<bool> Content = new("--content") { Description = "With --json, add the contents, as for an export" };

    private static readonly Option<string?> State = StateOption();

    private static readonly Option<string?> Parent = new("--parent")
    {
        Description = "Only the parts of this event or message to all", HelpName = "ID",
    };

    private static readonly Option<string?> Since = new("--since")
    {
        Description = "Only those created at or after this time, such as 2030-05-01T09:00+02:00", HelpName = "TIME",
    };

    private static readonly Option<string?> Until = new("--until") { Description = "Only those created before this time", HelpName = "TIME" };

    private static readonly Option<int?> Limit = CliOptions.Number(
        "--limit", 1, int.MaxValue, "messages", "Maximum number of messages to list [default: all]");

    private static readonly Option<int?> Wait = CliOptions.Number(
        "--wait", 1, QueueFields.MaxExpirySeconds, "seconds",
        "Seconds to wait for the outcome; the exit code is then 1 unless the message is handled");

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("queue", "Show the depth of a running peer's queues, or send and manage its durable messages.")
        {
            MemberOption.Option,
            MemberRole,
            NodeUrl.Option,
            NodeUrl.Room,
            AllRooms.Option,
            NodeUrl.Json,
            NodeVerb.Sub(
                "queue", "list", "List waiting messages, failed messages and recently finished messages, oldest first.", env, ListAsync, [],
                [
                    Member, Tag, Role, AnyWorker, Subscriber, Subscribers, Incoming, From, State, Parent, Since, Until, Limit, Content,
                    MemberOption.Option, MemberRole, AllRooms.Option,
                ],
                [
                    "pigeon queue list --to edge-1", "pigeon queue list --state dead --json", "pigeon queue list --content --json > unsent.jsonl",
                    "pigeon queue list --subscriber billing", "pigeon queue list --member shop-31",
                    "pigeon queue list --state dead --member-role shop", "pigeon queue list --state failed --since 2030-05-01T09:00Z --all-rooms",
                ],
                ["One message-listed line for each:", MessageFields], RoleHelp),
            NodeVerb.Sub(
                "queue", "show", "Show one message with its content, or wait for its outcome.", env, ShowAsync, [Id], [Wait],
                ["pigeon queue show ID", "pigeon queue show ID --wait 60"],
                ["One message-listed line:", MessageFields, "While the content is kept, also content, headers and dedupKey."]),
        };
        foreach (Verb change in ChangeVerbs(env))
            verb.Subcommands.Add(change);
        foreach (Command local in verb.Subcommands.Where(command => !command.Options.Contains(MemberOption.Option)))
            RefuseOtherMembers(local, $"another member's messages can only be listed, retried and cancelled; run {local.Name} at that member");
        verb.Subcommands.Add(UnsubscribeVerb(env));
        verb.Subcommands.Add(ReplayVerb(env));
        foreach (Command single in verb.Subcommands.Where(command => !command.Options.Contains(AllRooms.Option)))
            AllRooms.Refuse(single);
        verb.Sections = NodeVerb.Help(
            ["pigeon queue --node http://127.0.0.1:8080", "pigeon queue list --state waiting", "pigeon queue --member-role shop"],
            ("Without a verb",
            [
                "outgoing     this peer's messages, by addressee; outcomes count from those that were listed at its start",
                "incoming     the messages that wait for this peer's handlers, by sender",
                "custody      the messages that this peer keeps for other members, by addressee",
                "blocked      the topics whose messages are not getting through at this peer, if there are any",
                "held         the senders whose messages need an operator at this peer, if there are any",
                "subscribers  the network's durable subscribers and this peer's events for each, if there are any",
            ]),
            RoleHelp,
            ("With --json", ["One queue-usage line with the fields of GET /api/queue, such as outgoing, incoming, blocked and subscribers."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("queue", parsed, env, SummarizeAsync));
        return verb;
    }

    private static async Task SummarizeAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        if (ReadMemberRole("queue", parsed) is { } memberRole)
        {
            await ForRoleAsync("queue", memberRole, node, parsed, env, async member => Summarize(await ReadUsageAsync(node, member)));
            return;
        }

        QueueUsageBody usage = await ReadUsageAsync(node, MemberOption.Read("queue", parsed));
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("queue-usage", usage);
            return;
        }

        if (env.Room is not null)
        {
            env.Out.WriteLine(env.RoomPrefix() + Summarize(usage).Summary);
            WriteReplays(usage.Subscribers, env);
            return;
        }

        WriteOutgoing(usage, env);
        WriteDepths("incoming", "sender", usage.Incoming, usage.MaxBytes, env);
        WriteDepths("custody", "addressee", usage.Custody, usage.MaxBytes, env);
        if (usage.Blocked.Length > 0)
        {
            env.Out.WriteLine("blocked:");
            WriteTable(env, ["topic", "reason", "waiting", "oldest", "last error"], usage.Blocked.Select(row => (string[])
                [NodeText.Of(row.Topic), NodeText.Of(row.Reason), $"{row.Waiting}", Duration(row.OldestAgeMs), NodeText.Of(row.LastError)]));
        }

        if (usage.Held.Length > 0)
        {
            env.Out.WriteLine("held:");
            WriteTable(env, ["sender", "id", "waiting", "failed"], usage.Held.Select(row => (string[])
                [NodeText.Of(row.Member), NodeText.Of(row.PeerId), $"{row.Waiting}", $"{row.Failed}"]));
        }

        WriteSubscribers(usage.Subscribers, env);
    }

    private static void WriteOutgoing(QueueUsageBody usage, CliEnvironment env)
    {
        AddresseeBody[] rows = usage.Outgoing;
        string scheduled = usage.Scheduled > 0 ? $" ({usage.Scheduled} scheduled)" : "";
        env.Out.WriteLine($"outgoing: {rows.Sum(row => row.Waiting)} waiting{scheduled}, {Fill(rows.Sum(row => row.Bytes), usage.MaxBytes)}");
        string[] header = ["addressee", "waiting", "size", "oldest", "dead", "handled", "rejected", "expired", "cancelled", "failed"];
        WriteTable(env, header, rows.Select(row => (string[])
        [
            NodeText.Of(row.Member), $"{row.Waiting}", ProgressText.Bytes(row.Bytes), Duration(row.OldestAgeMs),
            $"{row.Dead}", $"{row.Handled}", $"{row.Rejected}", $"{row.Expired}", $"{row.Cancelled}", $"{row.Failed}",
        ]));
    }

    private static void WriteDepths(string title, string role, QueueDepthBody[] rows, long maxBytes, CliEnvironment env)
    {
        env.Out.WriteLine($"{title}: {rows.Sum(row => row.Waiting)} waiting, {Fill(rows.Sum(row => row.Bytes), maxBytes)}");
        WriteTable(env, [role, "waiting", "size", "oldest"], rows.Select(row => (string[])
            [NodeText.Of(row.Member), $"{row.Waiting}", ProgressText.Bytes(row.Bytes), Duration(row.OldestAgeMs)]));
    }

    private static string Fill(long bytes, long maxBytes) => $"{ProgressText.Bytes(bytes)} of {ProgressText.Bytes(maxBytes)}";

    private static string ReasonOf(QueuedBody message) => message.NotBefore is { } due
        ? $"due {DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(due, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())):u}"
        : NodeText.Of(message.Reason);

    private static Task<QueueUsageBody> ReadUsageAsync(NodeClient node, string? member) =>
        node.CallAsync(member is null ? QueueOperations.Usage : FleetOperations.MemberUsage, member);

    // Each page is printed as it arrives, so a long backlog needs no more memory than a short one.
    private static async Task ListAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        MessagesQuery filter = ReadSelection("queue list", parsed) with
        {
            Content = parsed.GetValue(Content), State = parsed.GetValue(State), ParentId = parsed.GetValue(Parent),
            Since = ReadTime("queue list", parsed, Since), Until = ReadTime("queue list", parsed, Until),
        };
        if (filter.Content && !parsed.GetValue(NodeUrl.Json))
            throw Usage.Error("queue list", "--content needs --json");
        int limit = parsed.GetValue(Limit) ?? int.MaxValue;
        if (ReadMemberRole("queue list", parsed) is { } role)
        {
            await ForRoleAsync("queue list", role, node, parsed, env, async member =>
            {
                List<QueuedBody> all = [];
                bool isCut = await ReadPagesAsync(node, member, filter, limit, all.AddRange);
                return new(Counted.Of(all.Count, "message") + (isCut ? ", and more beyond --limit" : ""), MessageListed, [.. all]);
            });
            return;
        }

        var count = 0;
        bool hasMore = await ReadPagesAsync(node, MemberOption.Read("queue list", parsed), filter, limit, messages =>
        {
            count += messages.Length;
            WriteMessages(messages, parsed, env);
        });
        if (count == 0 && !parsed.GetValue(NodeUrl.Json) && env.Room is null)
            env.Out.WriteLine("no messages");
        if (count == 0)
            ExplainEmptySelection("queue list", parsed, env);
        if (hasMore)
            env.Error.WriteLine("pigeon queue list: more messages follow; raise or omit --limit");
    }

    /// <returns>Whether the limit has left messages out.</returns>
    private static async Task<bool> ReadPagesAsync(NodeClient node, string? member, MessagesQuery filter, int limit, Action<QueuedBody[]> onPage)
    {
        if (filter.State != QueueFields.Failed)
            return await ReadStateAsync(node, member, filter, limit, onPage);
        foreach (string state in QueueFields.FailedStates.Except([QueueFields.Failed]))
        {
            if (limit == 0 || await ReadStateAsync(node, member, filter with { State = state }, limit, CountPage))
                return true;
        }

        return false;

        void CountPage(QueuedBody[] page)
        {
            limit -= page.Length;
            onPage(page);
        }
    }

    private static async Task<bool> ReadStateAsync(NodeClient node, string? member, MessagesQuery filter, int limit, Action<QueuedBody[]> onPage)
    {
        // Another member may take a minute for each reply, so a page and the message that shows whether more follow must fit into one.
        int pageSize = member is null ? QueueFields.DefaultLimit : AdministrationHandler.PageSize - 1;
        int left = limit;
        var hasMore = false;
        await foreach (QueuePageBody page in NodeClient.ReadAheadAsync(RequestAsync, Continue))
            onPage(page.Messages);
        return hasMore;

        string? Continue(QueuePageBody page)
        {
            left -= page.Messages.Length;
            hasMore = page is { Messages.Length: > 0, Next: not null };
            return hasMore && left > 0 ? page.Next : null;
        }

        Task<QueuePageBody> RequestAsync(string? after)
        {
            MessagesQuery query = filter with { After = after, Limit = Math.Min(left, pageSize) };
            return node.CallAsync(member is null ? QueueOperations.List : FleetOperations.MemberList, query, member);
        }
    }

    private static async Task ShowAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string id = parsed.GetValue(Id)!;
        if (id.Trim('.').Length == 0)
            throw Usage.Error("queue show", $"ID '{id}' is not a message id; use one from pigeon queue list");
        await ReportAsync("queue show", node, id, parsed, env);
    }

    private static async Task ReportAsync(string verb, NodeClient node, string id, ParseResult parsed, CliEnvironment env)
    {
        int left = parsed.GetValue(Wait) ?? 0;
        QueuedBody message;
        do
        {
            int seconds = Math.Min(left, QueueFields.MaxWaitSeconds);
            message = await node.CallAsync(QueueOperations.Get, new QueuedQuery(id, seconds > 0 ? seconds : null));
            left -= seconds;
        }
        while (left > 0 && Is(message.State, QueueState.Waiting));

        WriteMessages([message], parsed, env);
        if (!parsed.GetValue(NodeUrl.Json))
            WriteDetails(message, env);
        if (parsed.GetValue(Wait) is not null && !Is(message.State, QueueState.Handled))
            throw new CliException(ExitCodes.Failed, $"pigeon {verb}: the message was not handled; its state is {NodeText.Of(message.State)}");
    }

    private static void WriteDetails(QueuedBody message, CliEnvironment env)
    {
        Write("parts", message.Parts);
        Write("dedupKey", message.DedupKey);
        Write("headers", message.Headers is { Count: > 0 } ? message.Headers : null);
        Write("content", message.Content);
        Write("contentBase64", message.ContentBase64);

        void Write(string name, object? value)
        {
            if (BodyJson.Of(value) is { Type: not JTokenType.Null } json)
                env.Out.WriteLine($"{name}: {NodeText.Of(JsonText.Of(json))}");
        }
    }

    /// <summary>It has the one field that selects an addressee, or no field.</summary>
    private static MessagesQuery ReadAddressee(string verb, ParseResult parsed)
    {
        MessagesQuery selection = new(
            parsed.GetValue(Member), parsed.GetValue(Tag), parsed.GetValue(Role), parsed.GetValue(AnyWorker),
            parsed.GetValue(Subscriber) is { } subscriber ? CheckSubscriber(verb, subscriber) : null, parsed.GetValue(Subscribers));
        if (selection.To is { } member)
            NodeVerb.Validate(verb, () => To.Parse(member));
        if (selection.Tag is { } tag)
            NodeVerb.Validate(verb, () => MessagingFields.Tagged(tag));
        return selection.ToJson().Count <= 1
            ? selection
            : throw Usage.Error(verb, "give only one of --to, --tag, --role, --any-worker, --subscribers and --subscriber");
    }

    /// <summary>The same, or the field <c>from</c>.</summary>
    private static MessagesQuery ReadSelection(string verb, ParseResult parsed)
    {
        MessagesQuery selection = ReadAddressee(verb, parsed);
        string? sender = parsed.GetValue(From) ?? (parsed.GetValue(Incoming) ? "*" : null);
        return sender is null || selection.IsEmpty()
            ? selection with { From = sender }
            : throw Usage.Error(verb, "--incoming and --from take no addressee");
    }

    private static void WriteMessages(QueuedBody[] messages, ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(NodeUrl.Json))
        {
            foreach (QueuedBody message in messages)
                env.WriteEvent(MessageListed, message);
            return;
        }

        long now = env.Time.GetUtcNow().ToUnixTimeMilliseconds();
        bool areIncoming = messages is [{ Sender: not null }, ..];
        string[] room = env.Room is null ? [] : [NodeText.Of(env.Room)];
        string[] header =
            [.. room.Select(_ => "room"), "id", areIncoming ? "sender" : "addressee", "topic", "state", "attempts", "age", "reason"];
        WriteTable(env, header, messages.Select(message => (string[])
        [
            .. room, NodeText.Of(message.MessageId), NodeText.Of(areIncoming ? message.Sender : message.Addressee), NodeText.Of(message.Topic),
            NodeText.Of(message.State), $"{message.Attempts}", Duration(now - message.EnqueuedAt), ReasonOf(message),
        ]));
    }

    private static void WriteTable(CliEnvironment env, string[] header, IEnumerable<string[]> rows)
    {
        if (TextTable.Lines([header, .. rows]) is not [var first, _, ..] lines)
            return;
        env.Out.WriteLine(env.Colors.Dim(first));
        foreach (string line in lines.Skip(1))
            env.Out.WriteLine(line);
    }

    private static bool Is(string? state, QueueState expected) => state == expected.ToText();

    // Clamped, because the peer's clock may differ from this machine's.
    private static string Duration(long? milliseconds) =>
        milliseconds is { } known ? ProgressText.Time(TimeSpan.FromSeconds(Math.Clamp(known / 1000, 0, int.MaxValue))) : "-";

    private static Option<string?> StateOption()
    {
        Option<string?> option = new("--state")
        {
            Description = $"Only messages in this state: {string.Join(", ", QueueStateNames.All)}, or failed for dead, rejected and expired "
                + "[default: all]",
            HelpName = "STATE",
            CustomParser = static result =>
            {
                string state = result.Tokens[^1].Value;
                if (QueueStateNames.Find(state) is null && state != QueueFields.Failed)
                    result.AddError($"--state '{CliOptions.Shown(state)}' must be one of {string.Join(", ", QueueStateNames.All)}, failed");
                return state;
            },
        };
        option.CompletionSources.Add([.. QueueStateNames.All, QueueFields.Failed]);
        return option;
    }
}
