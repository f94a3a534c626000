using System.Collections.Concurrent;
using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

// The queues of other members: of one with --member, or of all that have a role.
internal static partial class QueueCommand
{
    private const int MaxConcurrentMembers = 16;

    private static readonly Option<string?> MemberRole = new("--member-role")
    {
        Description = "At an admin of a managed network: run it at every member with this role", HelpName = "ROLE",
    };

    private static readonly Option<string?> UnsupportedMember = new("--member", "--member-role") { Hidden = true };

    private static readonly (string, IReadOnlyList<string>) RoleHelp = ("For a role",
    [
        $"{MaxConcurrentMembers} members are asked at a time, and each gets a result line. The exit code is 1 if any fails or cannot be reached.",
        "With --json, each line also has member and memberId, and a failure is a member-failed line with error (code, message).",
    ]);

    /// <summary>Makes a subcommand refuse the options for other members. Ahead of its name, they would otherwise be accepted and ignored.</summary>
    private static void RefuseOtherMembers(Command command, string reason)
    {
        command.Options.Add(UnsupportedMember);
        command.Validators.Add(result =>
        {
            if (Array.Exists([MemberOption.Option, MemberRole, UnsupportedMember], option => result.GetResult(option) is not null))
                result.AddError(reason);
        });
    }

    /// <summary>The role whose members are to run the verb, or null.</summary>
    private static string? ReadMemberRole(string verb, ParseResult parsed)
    {
        string? role = parsed.GetValue(MemberRole);
        return role is null || parsed.GetValue(MemberOption.Option) is null
            ? role
            : throw Usage.Error(verb, "give either one member with --member, or one role of members");
    }

    /// <summary>Explains an empty result for a subscriber's label in <c>--to</c>, or for <c>--role</c> in place of <c>--member-role</c>.</summary>
    private static void ExplainEmptySelection(string verb, ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(Member)?.StartsWith("subscriber:", StringComparison.Ordinal) == true)
            env.Error.WriteLine($"pigeon {verb}: --to selects a member; for events, use --subscriber NAME or --subscribers");
        if (parsed.GetValue(Role) is not { } role || parsed.GetValue(MemberOption.Option) is not null)
            return;
        env.Error.WriteLine(
            $"pigeon {verb}: --role selects this peer's own work for '{CliOptions.Shown(role)}', and none matches; "
            + "for the queues of the members with that role, use --member-role");
    }

    /// <summary>Runs an operation at every member of a role, and prints the results in the order of the members' names.</summary>
    /// <remarks>The operation is given the id of the member.</remarks>
    private static async Task ForRoleAsync(
        string verb, string role, NodeClient node, ParseResult parsed, CliEnvironment env, Func<string, Task<MemberResult>> operation)
    {
        FleetBody fleet = await node.CallAsync(FleetOperations.Table);
        FleetMemberBody[] members = [.. fleet.Members.Where(one => one.Roles.Contains(role)).OrderBy(one => one.Name, StringComparer.Ordinal)];
        if (members.Length == 0)
            throw new CliException(ExitCodes.Failed, $"pigeon {verb}: no member has the role '{CliOptions.Shown(role)}'; see pigeon members");

        using SemaphoreSlim slots = new(MaxConcurrentMembers);
        MemberResult[] results = await Task.WhenAll(members.Select(RunAsync));
        foreach ((FleetMemberBody member, MemberResult result) in members.Zip(results))
            WriteResult(member, result, parsed, env);
        string[] failed = [.. members.Where((_, index) => results[index].IsFailure).Select(member => NodeText.Of(member.Name))];
        if (failed.Length > 0)
        {
            throw new CliException(
                ExitCodes.Failed, $"pigeon {verb}: {failed.Length} of {members.Length} members failed: {string.Join(", ", failed)}");
        }

        async Task<MemberResult> RunAsync(FleetMemberBody member)
        {
            await slots.WaitAsync(node.Stopping);
            try
            {
                return await operation(member.PeerId);
            }
            catch (CliException failure) when (failure.ErrorCode is { } code)      // without a code, the node itself has failed
            {
                return new(failure.Detail, "member-failed", [new MemberFailure(new(code, failure.Detail))]) { IsFailure = true };
            }
            finally
            {
                slots.Release();
            }
        }
    }

    private static void WriteResult(FleetMemberBody member, MemberResult result, ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(NodeUrl.Json))
        {
            foreach (JObject line in result.Lines.Select(body => body.ToJson()))
            {
                line["member"] = member.Name;
                line["memberId"] = member.PeerId;
                env.WriteEvent(result.Event, line);
            }

            return;
        }

        string summary = $"{NodeText.Of(member.Name)}: {result.Summary}";
        env.Out.WriteLine(result.IsFailure ? env.Colors.Fault(summary) : summary);
        if (result.Event == MessageListed)
            WriteMessages([.. result.Lines.Cast<QueuedBody>()], parsed, env);
    }

    private static MemberResult Summarize(QueueUsageBody usage)
    {
        string outgoing = $"{usage.Outgoing.Sum(row => row.Waiting)} waiting, {usage.Outgoing.Sum(row => row.Failed)} failed";
        string incoming = $"{usage.Incoming.Sum(row => row.Waiting)} incoming, {Counted.Of(usage.Blocked.Length, "blocked topic")}";
        return new($"{outgoing}, {incoming}", "queue-usage", [usage]);
    }

    /// <summary>Changes messages at the members of a role. An id belongs to one of them, so it is an error only if none has it.</summary>
    private static async Task ChangeForRoleAsync(
        Change change, string role, Func<string, Task<string[]>> findIds, string[] given, NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        ConcurrentBag<string> found = [];
        await ForRoleAsync($"queue {change.Verb}", role, node, parsed, env, async member =>
        {
            List<QueueStateBody> changed = [];
            foreach (string id in await findIds(member))
            {
                try
                {
                    changed.Add(await change.ApplyAsync(node, member, id));
                    found.Add(id);
                }
                catch (CliException unknown) when (unknown.ErrorCode == MeshErrors.NotFound)
                {
                    // It is another member's message.
                }
            }

            int finished = changed.Count(message => !Is(message.State, change.State));
            string summary = $"{Counted.Of(changed.Count - finished, "message")} {change.Done}";
            return new(finished == 0 ? summary : $"{summary}, and {finished} had already finished", "message-changed", [.. changed])
            {
                IsFailure = finished > 0,
            };
        });
        if (given.Except(found, StringComparer.Ordinal).FirstOrDefault() is { } missing)
        {
            throw new CliException(
                ExitCodes.Failed,
                $"pigeon queue {change.Verb}: no member of the role has message '{CliOptions.Shown(missing)}'; see pigeon queue list");
        }
    }

    /// <summary>The result at one member: its line of text, and the name and the fields of its JSON events.</summary>
    private sealed record MemberResult(string Summary, string Event, IBody[] Lines)
    {
        public bool IsFailure { get; init; }
    }

    private sealed record MemberFailure(ReplyErrorBody Error) : IBody;
}
