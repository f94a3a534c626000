using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon ask</c>: sends a request through a running peer, and prints the replies.</summary>
internal static class AskCommand
{
    private static readonly Argument<string> Topic = new("TOPIC") { Description = "The topic of the handler, such as ping" };
    private static readonly Option<string?> Member = new("--to") { Description = "Ask the member with this name, id or id prefix", HelpName = "ID" };
    private static readonly Option<string?> Tag = new("--tag") { Description = "Ask only members with this tag", HelpName = "KEY=VALUE" };
    private static readonly Option<string?> Role = new("--role") { Description = "Ask only members with this role", HelpName = "ROLE" };
    private static readonly Option<bool> All = new("--all") { Description = "Ask every member that handles the topic, instead of any one" };
    private static readonly Option<bool> RequireAll = new("--require-all") { Description = "With --all, also fail if a matching member is offline" };
    private static readonly Option<int?> Timeout = CliOptions.Number("--timeout", 1, 60, "seconds", "Seconds to wait, 1 to 60 [default: 10]");
    private static readonly Option<bool> Idempotent = new("--idempotent")
    {
        Description = "Try another member if the first stops responding, although the request may have run there",
    };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("ask", "Send a request through a running peer, and print the reply.")
        {
            Topic, ValueInput.Text, Member, Tag, Role, All, RequireAll, Timeout, Idempotent, HeaderOption.Option, ValueInput.File, ValueInput.AsText,
            NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            ["pigeon ask ping '{}' --to edge-1 --node http://127.0.0.1:8080", "pigeon ask ping '{}' --all --tag role=edge"],
            ("With --all",
            [
                "One line for each member. The exit code is 1 if no member handles the topic, or if any of them fails.",
                "A member that may be running, but cannot be reached, counts as failed.",
                "A member that is offline is named, and counts as failed only with --require-all.",
            ]),
            ("With --json",
            [
                "One answer line for each member: from, fromName, and content or error (code, message).",
                "With --all, one member-absent line for each member that is offline: from, fromName and error.",
            ]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("ask", parsed, env, async node =>
        {
            AskRequest request = await ReadRequestAsync(node, parsed, env);
            bool json = parsed.GetValue(NodeUrl.Json);
            await (parsed.GetValue(All) ? AskAllAsync(node, request, parsed.GetValue(RequireAll), json, env) : AskOneAsync(node, request, json, env));
        }));
        return verb;
    }

    private static async Task<AskRequest> ReadRequestAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string? member = parsed.GetValue(Member);
        string? tag = parsed.GetValue(Tag);
        if (member is not null && (tag is not null || parsed.GetValue(All)))
            throw Usage.Error("ask", "--to selects one member; omit --tag and --all");
        if (parsed.GetValue(RequireAll) && !parsed.GetValue(All))
            throw Usage.Error("ask", "--require-all needs --all");
        if (parsed.GetValue(Idempotent) && parsed.GetValue(All))
            throw Usage.Error("ask", "--idempotent applies only to a request to one member; omit it or --all");
        if (tag is not null)
            NodeVerb.Validate("ask", () => MessagingFields.SplitTag(tag));
        if (member is not null)
            NodeVerb.Validate("ask", () => To.Parse(member));

        string topic = NodeVerb.Validate("ask", () => Payloads.CheckTopic(parsed.GetValue(Topic)!, allowsWildcards: false));
        Dictionary<string, string>? headers = HeaderOption.Read("ask", parsed);
        return new(topic, new AnyJson(await ValueInput.ReadAsync("ask", parsed, env, node.Stopping)))
        {
            // The peer resolves names itself, and can wait for a member list that is still arriving. It does not know id prefixes.
            To = member is not null && IdPrefix.IsPossible(member) ? (await node.FindAsync(member)).ToString() : member,
            Tag = tag,
            Role = parsed.GetValue(Role),
            TimeoutSeconds = parsed.GetValue(Timeout),
            Idempotent = parsed.GetValue(Idempotent),
            Headers = headers,
        };
    }

    private static async Task AskOneAsync(NodeClient node, AskRequest request, bool json, CliEnvironment env)
    {
        ReplyBody reply = await node.CallAsync(MessagingOperations.Ask, request);
        if (json)
            env.WriteEvent("answer", reply);
        else
            ValueInput.Write(BodyJson.Of(reply.Content), env);
    }

    private static async Task AskAllAsync(NodeClient node, AskRequest request, bool requiresAll, bool json, CliEnvironment env)
    {
        ReplyBody[] outcomes = (await node.CallAsync(MessagingOperations.AskAll, request with { IncludeAbsent = true })).Replies;
        ReplyBody[] replies = Array.FindAll(outcomes, reply => !IsAbsent(reply));
        ReplyBody[] absent = Array.FindAll(outcomes, IsAbsent);
        foreach (ReplyBody reply in replies)
        {
            if (json)
                env.WriteEvent("answer", reply);
            else if (reply.Error is { } error)
                env.Out.WriteLine(env.Colors.Fault($"{Sender(reply)}  ! {NodeText.Of(error.Message)} ({NodeText.Of(error.Code)})"));
            else
                env.Out.WriteLine($"{Sender(reply)}  {JsonText.Of(BodyJson.Of(reply.Content))}");
        }

        foreach (ReplyBody member in absent)
        {
            if (json)
                env.WriteEvent("member-absent", member);
            else
                env.Out.WriteLine(env.Colors.Warning($"{Sender(member)}  absent: {NodeText.Of(member.Error!.Message)}"));
        }

        if (replies.Length == 0 && absent.Length > 0)
            throw Failed($"no member that is online handles '{request.Topic}'; the output names the absent ones ({MeshErrors.NoHandler})");
        if (replies.Length == 0)
            throw Failed($"no matching member handles '{request.Topic}'; check the topic, or start a handler for it ({MeshErrors.NoHandler})");
        if (replies.Count(reply => reply.Error is not null) is > 0 and var failed)
            throw Failed($"{failed} of {replies.Length} requests failed; the output has the reasons");
        if (requiresAll && absent.Length > 0)
            throw Failed($"{absent.Length} of {outcomes.Length} members did not answer, because they are offline; the output names them");
    }

    private static bool IsAbsent(ReplyBody reply) => reply.Error?.Code == MeshErrors.UnknownPeer;

    private static string Sender(ReplyBody reply) => NodeText.Label(reply.From, reply.FromName);

    private static CliException Failed(string what) => new(ExitCodes.Failed, $"pigeon ask: {what}");
}
