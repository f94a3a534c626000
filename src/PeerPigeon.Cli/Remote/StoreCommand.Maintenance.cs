using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Remote;

// The maintenance subcommands: block, unblock, reencrypt, export and import.
internal static partial class StoreCommand
{
    private static readonly Argument<string> BlockedOwner = new("ID") { Description = "The owner: its peer id, as pigeon store usage shows it" };
    private static readonly Argument<string> ExportFile = new("FILE") { Description = "The file to write" };
    private static readonly Argument<FileInfo?> ImportFile = CliOptions.FileArgument("FILE", "A file that pigeon store export wrote");

    private static readonly Option<string?> ExportedBucket = BucketOption.One("Export only this bucket [default: all buckets that the peer keeps]");
    private static readonly Option<string?> ImportBucket = BucketOption.One("Write everything into this bucket [default: the buckets in the file]");

    private static readonly Option<bool> OwnedOnly = new("--owned-only")
    {
        Description = "Export only this peer's own documents, so that an import leaves the network's shared data as it is",
    };

    private static readonly Option<bool> ForceImport = new("--force") { Description = "On a terminal, overwrite shared data without asking" };

    private static IEnumerable<Verb> MaintenanceVerbs(CliEnvironment env) =>
    [
        NodeVerb.Sub(
            "store", "block", "Drop an owner's documents from this peer, and block new ones. Other members keep theirs.", env,
            (node, parsed, _) => BlockAsync(node, parsed, env, isBlocked: true), [BlockedOwner], [],
            ["pigeon store block 3fa1c0de9b7e4f6a8d2b5c7e9f1a3b5d7c9e1f20"], ["One blocked line: owner, blocked, dropped (documents)."]),
        NodeVerb.Sub(
            "store", "unblock", "Accept an owner's documents again.", env,
            (node, parsed, _) => BlockAsync(node, parsed, env, isBlocked: false), [BlockedOwner], [],
            ["pigeon store unblock 3fa1c0de9b7e4f6a8d2b5c7e9f1a3b5d7c9e1f20"], ["One blocked line: owner, blocked (false), dropped (0)."]),
        NodeVerb.Sub(
            "store", "reencrypt", "Re-encrypt everything this peer can write with the newest network key, and list what remains.", env,
            ReencryptAsync, [], [], ["pigeon store reencrypt"], ["One reencrypted line: rewritten, and left with kind, name, writer, bucket."],
            ("Remaining entries", ["Also run it on each peer that owns documents or has added to a counter. While anything is left, the exit code is 1."])),
        Sub(
            "store", "export", "Write the shared documents, maps, sets and counters, and this peer's own documents, to a file.", env,
            ExportAsync, [ExportFile], [ExportedBucket, OwnedOnly],
            ["pigeon store export backup.jsonl", "pigeon store export till.export --owned-only      (for the replacement of this machine)"],
            ["One skipped line for each omitted item (name, reason), then one exported line: count, skipped, file (null: none was written)."],
            (
                "Existing file",
                [
                    "A peer that has compared with no other member keeps it as FILE.compared or FILE.previous.",
                    "After a comparison, an export that lacks most of its items keeps it as FILE.larger.",
                    "An export that is empty, incomplete or lacks much of it exits with 1, and goes to FILE.unverified unless it is empty.",
                ]),
            ("File format", ["JSON Lines, not encrypted, and readable only by you. Documents of other owners are listed but not exported."])),
        Sub(
            "store", "import", "Import a file from pigeon store export into this network.", env, ImportAsync, [ImportFile],
            [ImportBucket, ForceImport], ["pigeon store import backup.jsonl"],
            ["One skipped line for each refused or expired item (name, reason), then one imported line: count, skipped."],
            (
                "Existing data",
                [
                    "Documents and fields of the same name are replaced, and counters are set to the file's values; nothing is deleted.",
                    "If you type it, the command asks first when shared data has other values than the file, except with --force or --json.",
                    "Items that were deleted since the export return. Edits that this peer has not received yet still apply when they arrive.",
                    "This peer becomes the owner of the exporter's documents. If anything is refused, the rest is written and the exit code is 1.",
                ])),
    ];

    private static async Task BlockAsync(NodeClient node, ParseResult parsed, CliEnvironment env, bool isBlocked)
    {
        PeerId owner = await node.FindAsync(parsed.GetValue(BlockedOwner)!);
        OwnerBlockedBody answer = await node.CallAsync(isBlocked ? StoreOperations.Block : StoreOperations.Unblock, new OwnerQuery(owner));
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("blocked", ("owner", owner.ToString()), ("blocked", isBlocked), ("dropped", answer.Dropped));
        else
            env.Out.WriteLine(isBlocked ? $"{owner} is blocked; {Counted.Of(answer.Dropped, "document")} dropped" : $"{owner} is not blocked");
    }

    private static async Task ReencryptAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        if (!StoreBackup.HasCompared(await StoreBackup.AwaitCatchUpAsync(node)))
            env.Error.WriteLine("pigeon store reencrypt: warning: this peer has compared with no other member; if there are any, run it again with them before you drop the key");
        ReencryptedBody result = await node.CallAsync(StoreOperations.Reencrypt);
        StaleEntryBody[] left = result.Left;
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("reencrypted", result);
        else
        {
            env.Out.WriteLine($"{result.Rewritten} re-encrypted, {left.Length} left");
            foreach (StaleEntryBody entry in left)
                env.Out.WriteLine($"{NodeText.Of(entry.Writer)}  {NodeText.Of(entry.Kind)} {NameOf(entry.Name)}{InBucket(entry)}");
        }

        if (left.Length > 0)
            throw new CliException(ExitCodes.Failed, "pigeon store reencrypt: some entries do not use this peer's current key; check that it has the newest key file, and run this command on the peers that wrote them before you drop the key");
    }

    private static string InBucket(StaleEntryBody entry) => entry.Bucket == "default" ? "" : $" in bucket {NodeText.Of(entry.Bucket)}";

    private static async Task ExportAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        StoreBackup backup = BackupOf(node, parsed, env);
        string path = UserPath.Of(parsed.GetValue(ExportFile)!);
        (int count, string? file, string? doubt) = await backup.ExportAsync(path, parsed.GetValue(ExportedBucket), parsed.GetValue(OwnedOnly));
        Report("exported", new() { ["count"] = count, ["skipped"] = backup.Skipped, ["file"] = file }, parsed, env);
        if (doubt is not null)
            throw new CliException(
                ExitCodes.Failed,
                $"pigeon store export: kept '{Printable.Of(path)}'{(file is null ? "" : $" and wrote '{Printable.Of(file)}'")}, because {doubt}");
        RequireAll("exported", backup);
    }

    private static async Task ImportAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        StoreBackup backup = BackupOf(node, parsed, env);
        bool asks = Confirmation.IsPossible(env) && !parsed.GetValue(ForceImport) && !parsed.GetValue(NodeUrl.Json);
        int count = await backup.ImportAsync(parsed.GetValue(ImportFile)!, parsed.GetValue(ImportBucket), asks ? ConfirmAsync : null);
        Report("imported", new() { ["count"] = count, ["skipped"] = backup.Skipped }, parsed, env);
        RequireAll("imported", backup);

        Task ConfirmAsync(string example) => Confirmation.RequireAsync(
            "store import",
            $"the network's shared data differs from the file and may be newer, such as {example}. An export with --owned-only would keep it. "
            + "Overwrite it for all members, and bring deleted items back?",
            env, node.Stopping);
    }

    private static StoreBackup BackupOf(NodeClient node, ParseResult parsed, CliEnvironment env) => new(node, env.Time, (name, reason) =>
    {
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("skipped", ("name", name), ("reason", reason));
        else
            env.Out.WriteLine($"skipped {Printable.Of(name)}: {Printable.Of(reason)}");
    }, warning => env.Error.WriteLine($"pigeon store: warning: {warning}"));

    private static void Report(string what, JObject result, ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent(what, result);
        else
            env.Out.WriteLine($"{result["count"]} {what}, {result["skipped"]} skipped");
    }

    private static void RequireAll(string what, StoreBackup backup)
    {
        if (backup.Failed > 0)
            throw new CliException(ExitCodes.Failed, $"pigeon store: {Counted.Of(backup.Failed, "item")} could not be {what}; the lines above say why");
    }

    private static string NameOf(string? name) => NodeText.Of(name ?? "(name encrypted with a key that this peer lacks)");
}
