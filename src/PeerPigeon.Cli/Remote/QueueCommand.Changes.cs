using System.CommandLine;
using System.Globalization;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Roster;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Remote;

// The subcommands that change the queue: add, cancel, reject, retry, purge, decrypt, release and discard.
internal static partial class QueueCommand
{
    private static readonly Argument<string> Topic = new("TOPIC") { Description = "The topic of the handler or subscription, such as jobs.print" };

    private static readonly Argument<string[]> Ids = new("ID") { Description = "The ids of the messages", Arity = ArgumentArity.ZeroOrMore };

    private static readonly Option<string?> CancelledTopic = new("--topic")
    {
        Description = "Instead of ids, all waiting messages of exactly this topic", HelpName = "TOPIC",
    };

    private static readonly Argument<string[]> FailedIds = new("ID") { Description = "The ids of failed messages", Arity = ArgumentArity.ZeroOrMore };

    private static readonly Argument<string[]> RejectedIds = new("ID") { Description = "The ids of the messages", Arity = ArgumentArity.OneOrMore };

    private static readonly Argument<string> OldState = new("DIR") { Description = "The replaced machine's state directory, or a copy of it" };

    private static readonly Option<bool> All = new("--all") { Description = "Those of all addressees" };

    private static readonly Option<string?> RetriedState = FailedStateOption(QueueFields.Failed), PurgedState = FailedStateOption(QueueFields.Dead);

    private static readonly Option<string?> OfTopic = new("--topic") { Description = "Only those of this topic or pattern", HelpName = "TOPIC" };

    private static readonly Option<bool> ToAll = new("--to-all")
    {
        Description = "Send it to every member, or to every one with --tag or --role, including those that are absent",
    };

    private static readonly Option<bool> NoExpiry = new("--no-expiry") { Description = "Let it wait without limit" };

    private static readonly Option<int?> NewExpiresIn = CliOptions.Number(
        "--expires-in", 1, QueueFields.MaxExpirySeconds, "seconds", "Seconds that the messages of a selection may wait [default: as before]");

    private static readonly Option<int?> ExpiresIn = CliOptions.Number(
        "--expires-in", 1, QueueFields.MaxExpirySeconds, "seconds", "Seconds that the message may wait [default: without limit]");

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
        "--work-timeout", 1, QueueFields.MaxWorkTimeoutMs / 1000, "seconds", "Seconds after which an attempt is cancelled and counts as failed");

    private static readonly Option<string?> CancelOnWorkTimeout = new Option<string?>("--cancel-on-work-timeout")
    {
        Description = "Whether --work-timeout cancels the handler [default: on]", HelpName = "on|off",
    }.AcceptOnlyFromAmong("on", "off");

    private static readonly Option<string?> NotBefore = new("--not-before")
    {
        Description = "Keep it until this time, such as 2030-05-01T09:00+02:00", HelpName = "TIME",
    };

    private static readonly Option<string?> OrderingKey = new("--ordering-key")
    {
        Description = "Run the work with this key in order, one at a time", HelpName = "KEY",
    };

    private static readonly Option<bool> AcceptChangedId = new("--accept-changed-id")
    {
        Description = "Send although the name now belongs to another id",
    };

    private static Verb[] ChangeVerbs(CliEnvironment env) =>
    [
        NodeVerb.Sub(
            "queue", "add", "Send a durable message to a member, a work queue or the subscribers, and print its id.", env, AddAsync,
            [Topic, ValueInput.Text],
            [
                Member, Tag, Role, AnyWorker, Subscribers, ToAll, ExpiresIn, NoExpiry, DedupKey, MaxAttempts, StrictOrder, WorkTimeout,
                CancelOnWorkTimeout, NotBefore, OrderingKey, AcceptChangedId, Wait, HeaderOption.Option, ValueInput.File, ValueInput.AsText,
            ],
            [
                "pigeon queue add reboot '{}' --to edge-1 --expires-in 3600",
                "pigeon queue add jobs.print --file job.json --tag role=printer --dedup-key job-7 --max-attempts 5",
                "pigeon queue add recall 4711 --to-all --tag role=shop",
                "pigeon queue add order.paid 1041 --subscribers --ordering-key order-1041",
            ],
            [
                "One enqueued line: messageId, to (null for work and events), expiresAt, duplicate, and with --to-all addressees.",
                "With --wait, a message-listed line follows.",
            ]),
        NodeVerb.Sub(
            "queue", "cancel", "Cancel waiting messages. The exit code is 1 if one had already finished in another way.", env,
            CancelAsync, [Ids], [CancelledTopic, MemberOption.Option, MemberRole],
            ["pigeon queue cancel ID", "pigeon queue cancel ID --member shop-31", "pigeon queue cancel --topic reports --member-role shop"],
            ["One message-changed line for each: messageId, state."], RoleHelp),
        NodeVerb.Sub(
            "queue", "reject", "At their addressee, reject incoming messages that keep failing.", env, RejectAsync, [RejectedIds], [],
            ["pigeon queue list --incoming", "pigeon queue reject ID"], ["One message-changed line for each: messageId, state."]),
        NodeVerb.Sub(
            "queue", "retry", "Enqueue dead, rejected or expired messages again, in order: by id, those of one addressee, or all.", env, RetryAsync,
            [FailedIds],
            [
                Member, Tag, Role, AnyWorker, Subscriber, Subscribers, All, Incoming, From, RetriedState, OfTopic, NewExpiresIn, NoExpiry,
                Since, Until, MemberOption.Option, MemberRole, AllRooms.Option,
            ],
            [
                "pigeon queue retry ID", "pigeon queue retry --all --topic sales --expires-in 604800", "pigeon queue retry --all --member shop-31",
                "pigeon queue retry --all --member-role shop", "pigeon queue retry --subscriber billing",
            ],
            ["One message-changed line for each id: messageId, state. For a selection, one retried line: count."], RoleHelp),
        NodeVerb.Sub(
            "queue", "purge", "Delete failed messages: by id, those of one addressee, or all.", env, PurgeAsync, [FailedIds],
            [Member, Tag, Role, AnyWorker, Subscriber, Subscribers, All, Incoming, From, PurgedState, OfTopic, Since, Until, AllRooms.Option],
            ["pigeon queue purge ID", "pigeon queue purge --to edge-1", "pigeon queue purge --all --state expired"], ["One purged line: count."]),
        NodeVerb.Sub(
            "queue", "decrypt", "Deliver the messages that are encrypted for a machine that this one has replaced.", env, DecryptAsync, [OldState],
            [], ["pigeon queue decrypt old-office"], ["One decrypted line: count."]),
        DecisionVerb(
            RosterOperations.Release, "At an admin, let all members deliver the messages that they hold from a removed member.", "released", env),
        DecisionVerb(
            RosterOperations.Discard, "At an admin, make all members erase the messages that they hold from a removed member.", "discarded", env),
    ];

    private static Verb DecisionVerb(Operation<FormerMemberRequest, RevisionBody> decision, string description, string done, CliEnvironment env) =>
        NodeVerb.Sub(
            "queue", decision.Command!, description, env,
            (node, parsed, _) => MemberCommands.ChangeAsync(node, decision, new(parsed.GetValue(MemberCommands.Member)!), done, parsed, env),
            [MemberCommands.Member], [], [$"pigeon queue {decision.Command} shop-31"], MemberCommands.ChangeOutput);

    private static async Task AddAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        const string Name = "queue add";
        MessagesQuery addressee = ReadAddressee(Name, parsed);
        bool isForAll = parsed.GetValue(ToAll);
        if (addressee.IsEmpty() && !isForAll)
            throw Usage.Error(Name, "no addressee given; use --to NAME, --tag KEY=VALUE, --any-worker, --subscribers or --to-all");
        if (isForAll && addressee.AnyWorker)
            throw Usage.Error(Name, "give only one of --to-all and --any-worker");
        if (isForAll && addressee.Subscribers)
            throw Usage.Error(Name, "give only one of --to-all and --subscribers");

        EnqueueRequest request = ReadMessage(Name, addressee, parsed);
        request = request with { Content = new(await ValueInput.ReadAsync(Name, parsed, env, node.Stopping)) };
        EnqueuedBody sent = await node.CallAsync(isForAll ? QueueOperations.EnqueueAll : QueueOperations.Enqueue, request);
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("enqueued", sent);
        }
        else
        {
            env.Out.WriteLine(NodeText.Of(sent.MessageId));
            if (sent.Duplicate)
                env.Error.WriteLine("pigeon queue add: this is an earlier message with the same --dedup-key; nothing was enqueued");
            if (sent.MayLackAddressees == true)
            {
                env.Error.WriteLine(
                    "pigeon queue add: warning: the message goes only to the members that the peer knows, and there may be others; "
                    + "its log has the reason");
            }
        }

        if (parsed.GetValue(Wait) is not null)
        {
            await env.Out.FlushAsync(node.Stopping);
            await ReportAsync(Name, node, sent.MessageId, parsed, env);
        }
    }

    /// <returns>Milliseconds since the Unix epoch; null without the option.</returns>
    private static long? ReadTime(string verb, ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text)
            return null;

        // Without an offset, the tool and its user could mean different time zones.
        string[] formats = ["yyyy-MM-dd'T'HH:mmzzz", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz"];
        string withOffset = text.EndsWith('Z') ? $"{text[..^1]}+00:00" : text;
        return DateTimeOffset.TryParseExact(withOffset, formats, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTimeOffset time)
            ? time.ToUnixTimeMilliseconds()
            : throw Usage.Error(
                verb,
                $"{option.Name} is '{CliOptions.Shown(text)}'; give a time with its offset, such as 2030-05-01T09:00+02:00 or 2030-05-01T07:00Z");
    }

    private static EnqueueRequest ReadMessage(string verb, MessagesQuery addressee, ParseResult parsed) =>
        new(NodeVerb.Validate(verb, () => Payloads.CheckTopic(parsed.GetValue(Topic)!, allowsWildcards: false)), Content: null)
        {
            To = addressee.To,
            Tag = addressee.Tag,
            Role = addressee.Role,
            Subscribers = addressee.Subscribers,
            DedupKey = NodeVerb.Validate(verb, () => QueueFields.CheckKey(parsed.GetValue(DedupKey))),
            Headers = HeaderOption.Read(verb, parsed),
            NotBefore = ReadTime(verb, parsed, NotBefore),
            ExpiresInSeconds = ReadLifetime(verb, parsed, ExpiresIn),
            NoExpiry = parsed.GetValue(ExpiresIn) is null,
            MaxAttempts = parsed.GetValue(MaxAttempts),
            StrictOrder = parsed.GetValue(StrictOrder),
            WorkTimeoutMs = parsed.GetValue(WorkTimeout) * 1000,
            CancelOnWorkTimeout = parsed.GetValue(CancelOnWorkTimeout) is { } cancels ? cancels == "on" : null,
            OrderingKey = NodeVerb.Validate(verb, () => QueueFields.CheckKey(parsed.GetValue(OrderingKey), "ordering")),
            AcceptChangedId = parsed.GetValue(AcceptChangedId),
        };

    private static Task RejectAsync(NodeClient node, ParseResult parsed, CliEnvironment env) =>
        ChangeAsync(new Change("reject", "rejected", QueueState.Rejected, RejectOneAsync), parsed.GetValue(RejectedIds)!, node, parsed, env);

    private static Task<QueueStateBody> RejectOneAsync(NodeClient node, string? member, string id) =>
        node.CallAsync(QueueOperations.Reject, new QueuedRequest(id));

    private static Task<QueueStateBody> CancelOneAsync(NodeClient node, string? member, string id) =>
        node.CallAsync(member is null ? QueueOperations.Cancel : FleetOperations.MemberCancel, new QueuedRequest(id), member);

    private static async Task<QueueStateBody> RetryOneAsync(NodeClient node, string? member, string id) =>
        new(id, (await RetryAtAsync(node, member, new RetryRequest(id))).State ?? "");

    private static Task<RetriedBody> RetryAtAsync(NodeClient node, string? member, RetryRequest request) =>
        node.CallAsync(member is null ? QueueOperations.Retry : FleetOperations.MemberRetry, request, member);

    private static Task CancelAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        const string Name = "queue cancel";
        string[] ids = parsed.GetValue(Ids) ?? [];
        string? topic = parsed.GetValue(CancelledTopic);
        if (ids.Length == 0 == topic is null)
            throw Usage.Error(Name, "give either the ids of the messages, or --topic");
        if (topic is not null)
            NodeVerb.Validate(Name, () => Payloads.CheckTopic(topic, allowsWildcards: false));
        Change cancel = new("cancel", "cancelled", QueueState.Cancelled, CancelOneAsync);
        return ReadMemberRole(Name, parsed) is { } role ? ChangeForRoleAsync(cancel, role, FindAsync, ids, node, parsed, env) : CancelAtOneAsync();

        async Task CancelAtOneAsync()
        {
            string[] found = await FindAsync(MemberOption.Read(Name, parsed));
            if (found.Length == 0 && !parsed.GetValue(NodeUrl.Json))
                env.Out.WriteLine("no messages");
            await ChangeAsync(cancel, found, node, parsed, env);
        }

        async Task<string[]> FindAsync(string? member)
        {
            List<QueuedBody> waiting = [];
            if (topic is not null)
                await ReadPagesAsync(node, member, new MessagesQuery(State: QueueState.Waiting.ToText()), int.MaxValue, waiting.AddRange);
            return [.. ids, .. waiting.Where(one => one.Topic == topic).Select(one => one.MessageId)];
        }
    }

    private static async Task ChangeAsync(Change change, string[] ids, NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string? member = MemberOption.Read($"queue {change.Verb}", parsed);
        var finished = 0;
        foreach (string id in ids)
        {
            QueueStateBody message = await change.ApplyAsync(node, member, id);
            finished += Is(message.State, change.State) ? 0 : 1;
            if (parsed.GetValue(NodeUrl.Json))
                env.WriteEvent("message-changed", message);
            else
                env.Out.WriteLine($"{NodeText.Of(message.MessageId)} {NodeText.Of(message.State)}");
        }

        if (finished > 0)
            throw new CliException(ExitCodes.Failed, $"pigeon queue {change.Verb}: {Counted.Of(finished, "message")} had already finished");
    }

    private static async Task RetryAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        const string Name = "queue retry";
        string? role = ReadMemberRole(Name, parsed);
        (string[] ids, RetryRequest selection) = ReadFailed(Name, parsed, RetriedState);
        Change retry = new("retry", "retried", QueueState.Waiting, RetryOneAsync);
        if (ids.Length > 0)
        {
            await (role is null ? ChangeAsync(retry, ids, node, parsed, env)
                : ChangeForRoleAsync(retry, role, _ => Task.FromResult(ids), ids, node, parsed, env));
            return;
        }

        if (role is not null)
        {
            await ForRoleAsync(Name, role, node, parsed, env, async member => Describe(await CountRetriedAsync(member)));
            return;
        }

        int count = await CountRetriedAsync(MemberOption.Read(Name, parsed));
        MemberResult result = Describe(count);
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent(result.Event, result.Lines[0]);
        else
            env.Out.WriteLine(env.RoomPrefix() + result.Summary);
        if (count == 0)
            ExplainEmptySelection(Name, parsed, env);

        async Task<int> CountRetriedAsync(string? member) => (await RetryAtAsync(node, member, selection)).Retried
            ?? throw new CliException(ExitCodes.Failed, $"pigeon {Name}: the answer has no number of retried messages; check --node");

        static MemberResult Describe(int count) => new($"{Counted.Of(count, "message")} retried", "retried", [new Total(count)]);
    }

    private static async Task PurgeAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        (string[] ids, RetryRequest selection) = ReadFailed("queue purge", parsed, PurgedState);
        PurgeRequest selected = new(
            MessageId: null, selection.To, selection.Tag, selection.Role, selection.AnyWorker, selection.Subscriber, selection.Subscribers,
            selection.From, selection.All, selection.State, selection.Topic, selection.Since, selection.Until);
        bool isOnlyDead = parsed.GetValue(PurgedState) is null or QueueFields.Dead;
        long count = 0;
        foreach (PurgeRequest request in ids.Select(id => new PurgeRequest(id)).DefaultIfEmpty(selected))
            count += (await node.CallAsync(QueueOperations.Purge, request)).Purged;
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("purged", ("count", count));
        else
            env.Out.WriteLine($"{env.RoomPrefix()}{Counted.Of(count, isOnlyDead ? "dead letter" : "message")} purged");
    }

    private static async Task DecryptAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        DecryptRequest request;
        try
        {
            using EcdsaPeerKey key = PeerState.ReadKey(parsed.GetValue(OldState)!);
            request = new(Convert.ToBase64String(key.Export()));
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            throw Usage.Error(
                "queue decrypt",
                $"'{parsed.GetValue(OldState)}' has no {PeerState.KeyFileName}; "
                + "give a state directory, or first run pigeon restore FILE --state DIR");
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            throw new CliException(ExitCodes.Failed, $"pigeon queue decrypt: {error.Message}");
        }

        long count = (await node.CallAsync(QueueOperations.Decrypt, request)).Decrypted;
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("decrypted", ("count", count));
        else
            env.Out.WriteLine($"{Counted.Of(count, "message")} decrypted");
        env.Error.WriteLine("pigeon queue decrypt: keep the directory, because members that are offline may have further messages for its key");
    }

    /// <returns>The ids, or else the selection. It has the fields of a purge, and those of a retry only if their options are given.</returns>
    private static (string[] Ids, RetryRequest Selection) ReadFailed(string verb, ParseResult parsed, Option<string?> state)
    {
        string[] ids = parsed.GetValue(FailedIds) ?? [];
        MessagesQuery chosen = ReadSelection(verb, parsed);
        if (MessagingFields.Given(("ids", ids.Length > 0), ("selection", !chosen.IsEmpty()), ("all", parsed.GetValue(All))) is not [_])
        {
            throw Usage.Error(
                verb, "give either ids, or one of --to, --tag, --any-worker, --subscriber, --subscribers, --incoming, --from and --all");
        }

        RetryRequest selection = new(
            MessageId: null, chosen.To, chosen.Tag, chosen.Role, chosen.AnyWorker, chosen.Subscriber, chosen.Subscribers, chosen.From,
            parsed.GetValue(All), parsed.GetValue(state))
        {
            Topic = parsed.GetValue(OfTopic) is { } topic ? NodeVerb.Validate(verb, () => Payloads.CheckTopic(topic, allowsWildcards: true)) : null,
            ExpiresInSeconds = ReadLifetime(verb, parsed, NewExpiresIn),
            NoExpiry = parsed.GetValue(NoExpiry),
            Since = ReadTime(verb, parsed, Since),
            Until = ReadTime(verb, parsed, Until),
        };
        return ids.Length == 0 || (selection == new RetryRequest() && !parsed.GetValue(AllRooms.Option))
            ? (ids, selection)
            : throw Usage.Error(verb, "ids take no other options; use --to or --all");
    }

    private static int? ReadLifetime(string verb, ParseResult parsed, Option<int?> expiresIn) =>
        parsed.GetValue(expiresIn) is not null && parsed.GetValue(NoExpiry)
            ? throw Usage.Error(verb, "give only one of --expires-in and --no-expiry")
            : parsed.GetValue(expiresIn);

    private static Option<string?> FailedStateOption(string defaultState) => new Option<string?>("--state")
    {
        Description = $"Only those that are dead, rejected or expired, or failed for all three [default: {defaultState}]",
        HelpName = "STATE",
    }.AcceptOnlyFromAmong([.. QueueFields.FailedStates]);

    /// <summary>A change of single messages: its subcommand, its past participle, and the state that it leads to.</summary>
    /// <param name="ApplyAsync">Takes the member, which is null for the node itself, and the id of a message.</param>
    private sealed record Change(string Verb, string Done, QueueState State, Func<NodeClient, string?, string, Task<QueueStateBody>> ApplyAsync);

    private sealed record Total(long Count) : IBody;
}
