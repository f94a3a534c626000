using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Roster;

/// <summary><c>pigeon repair</c>: lists the statements that the revocation of an admin has voided, and signs them again.</summary>
internal static class RepairCommand
{
    private static readonly Argument<string[]> Statements = new("STATEMENT")
    {
        Description = "The ids of void statements; without any, they are only listed",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static readonly Option<bool> All = new("--all") { Description = "All that are listed; after a theft, that includes the thief's" };
    private static readonly Option<bool> Dismiss = new("--dismiss") { Description = "Leave them void, and end their report" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("repair", "List the admissions, removals and policies that became void with their admin, or sign them again.")
        {
            Statements, All, Dismiss, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            ["pigeon repair --node http://127.0.0.1:8080", "pigeon repair 4f1c09ab77d2 90be1c3a5d10", "pigeon repair --all --dismiss"],
            ("Afterwards", ["Members that are admitted again return by themselves."]),
            ("With --json", ["One statement line for each that is listed or chosen: id, time, description and void."]));
        verb.SetAction((parsed, _) =>
        {
            string[] ids = parsed.GetValue(Statements) ?? [];
            bool isAll = parsed.GetValue(All), dismisses = parsed.GetValue(Dismiss);
            if (isAll ? ids.Length > 0 : dismisses && ids.Length == 0)
                throw Usage.Error("repair", "give either the ids of statements or --all");
            RepairRequest request = new(isAll ? null : ids, isAll, dismisses);
            return NodeVerb.RunAsync("repair", parsed, env, async node =>
            {
                bool lists = !isAll && ids.Length == 0;
                StatementBody[] statements = lists
                    ? (await MemberCommands.ReadRosterAsync(node)).Voided
                    : (await node.CallAsync(RosterOperations.Repair, request)).Statements;
                MemberCommands.WriteStatements(statements, "no void statement awaits a decision", parsed, env);
                if (!lists && statements.Length > 0 && !parsed.GetValue(NodeUrl.Json))
                    env.Out.WriteLine($"{Counted.Of(statements.Length, "statement")} {(dismisses ? "dismissed" : "signed again")}");
            });
        });
        return verb;
    }
}
