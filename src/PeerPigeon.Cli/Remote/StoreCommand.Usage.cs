using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

// The subcommands that report and reclaim space: usage, prune and clear-losses.
internal static partial class StoreCommand
{
    private const int MaxKeepersShown = 8;

    private static readonly Option<string?> OnlyBucket = BucketOption.One("Only this bucket [default: all buckets of the peer]");
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only list what would be removed" };

    private static readonly Option<int?> OlderThan = CliOptions.Number(
        "--older-than", 0, StoreMaintenance.MaxDays, "days", "Days without a write after which an absent member counts as departed [default: 30]");

    private static readonly Option<string[]> Departed = new("--owner")
    {
        Description = "Only this absent member, whenever it last wrote: its full id; repeat it for several", HelpName = "ID",
        Arity = ArgumentArity.OneOrMore,
    };

    private static readonly Option<bool> OnlyUnreadable = new("--unreadable")
    {
        Description = "Instead delete the entries that need a network key which this peer lacks, on all members",
    };

    private static readonly Option<bool> OnlyDropped = new("--dropped")
    {
        Description = "Instead erase the buckets that this peer no longer keeps, even if no other member has a copy",
    };

    private static IEnumerable<Verb> UsageVerbs(CliEnvironment env) =>
    [
        Sub(
            "store", "usage", "Show storage use by bucket, owner and collection, who keeps each bucket, and whether the peer has caught up.", env,
            UsageAsync, [], [OnlyBucket], ["pigeon store usage", "pigeon store usage --bucket prices"],
            [
                "One store-usage line: networkName, catchUp, pending, entries, maxEntries, bytes, maxBytes, blocked,",
                "shares (of one bucket) with kind, name, owner, and buckets with name, id, kept, bytes, quota, unreadable, keepers, shares.",
            ]),
        Sub(
            "store", "prune", "Remove the documents and counter shares that departed members have left behind.", env, PruneAsync, [],
            [OnlyBucket, DryRun, OlderThan, Departed, OnlyUnreadable, OnlyDropped],
            ["pigeon store prune --dry-run", "pigeon store prune --older-than 7"],
            ["One pruned line: dryRun, operator, and removed with bucket, kind, name, owner, entries, bytes."],
            (
                "Effect",
                [
                    "Other members obey only an admin, or a peer that they list in storage.operators. An owner that returns restores the documents.",
                    "Private documents without readers are also removed from members where this peer cannot list them.",
                    "Counters keep their values. This peer absorbs their shares after 30 days, or a year if the writer had a state directory.",
                    "A peer that has compared with no other member needs --owner for documents, and drops only its own unreadable copies.",
                ])),
        NodeVerb.Sub(
            "store", "clear-losses", "Stop reporting the storage losses that pigeon status lists.", env, ClearLossesAsync,
            [], [MemberOption.Option], ["pigeon store clear-losses", "pigeon store clear-losses --member shop-31"],
            ["One losses-cleared line: cleared (a list of texts)."]),
    ];

    private static async Task UsageAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string? only = parsed.GetValue(OnlyBucket);
        StoreBody usage = await node.CallAsync(StoreOperations.Usage, new StoreQuery(Bucket: only));
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("store-usage", usage);
            return;
        }

        env.Out.WriteLine(
            $"{ProgressText.Bytes(usage.Bytes)} of {ProgressText.Bytes(usage.MaxBytes)}, {usage.Entries} of {usage.MaxEntries} entries, "
            + $"{usage.Pending} pending; catch-up: {NodeText.Of(usage.CatchUp)}");
        BucketBody[] buckets = [.. usage.Buckets.Where(bucket => only is null || bucket.Name == Labels.NormalizeName(only))];
        bool isPlain = only is null && Array.TrueForAll(buckets, bucket => bucket is { Name: "default", Kept: true });
        foreach (BucketBody bucket in buckets)
        {
            if (!isPlain)
                env.Out.WriteLine(Describe(bucket));
            foreach (StoreShareBody share in bucket.Shares)
                env.Out.WriteLine(RowOf(share));
            if (bucket.Incomplete)
                env.Out.WriteLine("incomplete: this peer had no room for some entries, or has lost them; check its limits and its disk");
            if (bucket.Unreadable > 0)
                env.Out.WriteLine($"unreadable entries: {bucket.Unreadable}; check this peer's key file, or run pigeon store prune --unreadable");
        }

        foreach (string owner in usage.Blocked)
            env.Out.WriteLine($"blocked: {NodeText.Of(owner)}");
    }

    private static async Task PruneAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        await StoreBackup.AwaitCatchUpAsync(node);
        PruneQuery query = new()
        {
            DryRun = parsed.GetValue(DryRun),
            Bucket = parsed.GetValue(OnlyBucket),
            OlderThan = parsed.GetValue(OlderThan),
            Owner = parsed.GetValue(Departed) is { Length: > 0 } owners ? string.Join(',', owners) : null,
            Unreadable = parsed.GetValue(OnlyUnreadable),
            Dropped = parsed.GetValue(OnlyDropped),
        };
        PrunedBody result = await node.CallAsync(StoreOperations.Prune, query);
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("pruned", result);
            return;
        }

        foreach (StoreShareBody share in result.Removed)
            env.Out.WriteLine($"{RowOf(share)} in bucket {NodeText.Of(share.Bucket)}");
        string size = ProgressText.Bytes(result.Removed.Sum(share => share.Bytes));
        env.Out.WriteLine($"{size} {(query.DryRun ? "would be removed" : "removed")} from this peer");
        if (query.Unreadable || query.Dropped)
            return;
        if (result.Removed.Any(share => share.Kind == "counter"))
            env.Out.WriteLine("shares of counters keep their space for 30 days, or a year if their writer had a state directory");
        if (!result.Operator)
            env.Error.WriteLine("pigeon store prune: other members keep the documents until they list this peer's id in peerpigeon.storage.operators");
    }

    private static async Task ClearLossesAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string? member = MemberOption.Read("store clear-losses", parsed);
        LossesClearedBody answer = await node.CallAsync(member is null ? StoreOperations.ClearLosses : FleetOperations.MemberClearLosses, member);
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("losses-cleared", answer);
            return;
        }

        foreach (string line in answer.Cleared.Select(loss => $"cleared: {NodeText.Of(loss)}").DefaultIfEmpty("no losses were reported"))
            env.Out.WriteLine(line);
    }

    private static string Describe(BucketBody bucket)
    {
        string[] keepers = [.. bucket.Keepers.Select(id => NodeText.PeerOf(id)?.ToShortString()).OfType<string>()];
        string more = keepers.Length > MaxKeepersShown ? $" and {keepers.Length - MaxKeepersShown} more" : "";
        string name = NodeText.Of(bucket.Name ?? $"#{bucket.Id}");
        string quota = bucket.Quota is { } limit ? $" of {ProgressText.Bytes(limit)}" : "";
        return $"bucket {name}: {ProgressText.Bytes(bucket.Bytes)}{quota}, {bucket.Pending} pending; "
            + (bucket.Kept ? $"catch-up: {NodeText.Of(bucket.CatchUp)}; " : "not kept here; ")
            + (keepers.Length == 0 ? "no known keeper" : $"kept by {string.Join(", ", keepers.Take(MaxKeepersShown))}{more}");
    }

    private static string RowOf(StoreShareBody share) => $"{ProgressText.Bytes(share.Bytes),9}  {share.Entries,7}  " + share.Kind switch
    {
        "removal" => "tombstones",
        "document" => share.Owner is null ? "shared documents" : $"documents of {NodeText.Of(share.Owner)}",
        _ => $"{NodeText.Of(share.Kind)} {NameOf(share.Name)}",
    };
}
