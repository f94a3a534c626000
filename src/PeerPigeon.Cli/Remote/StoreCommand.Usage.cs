using System.CommandLine;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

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
                    "Other members remove the documents only if they list this peer's id in storage.operators. An owner that returns restores them.",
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
        JObject usage = await node.GetAsync("api/store" + (only is null ? "" : Query(("bucket", only))), ("shares", JTokenType.Array));
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("store-usage", usage);
            return;
        }

        env.Out.WriteLine(
            $"{Size(usage["bytes"])} of {Size(usage["maxBytes"])}, {Count(usage["entries"])} of {Count(usage["maxEntries"])} entries, "
            + $"{Count(usage["pending"])} pending; catch-up: {NodeJson.Text(usage["catchUp"])}");
        JObject[] buckets = [.. NodeJson.Objects(usage["buckets"]).Where(bucket => only is null || NodeJson.Raw(bucket["name"]) == only)];
        bool isPlain = only is null && Array.TrueForAll(buckets, bucket => NodeJson.Raw(bucket["name"]) == "default" && NodeJson.Flag(bucket["kept"]));
        foreach (JObject bucket in buckets.DefaultIfEmpty(usage))
        {
            if (!isPlain)
                env.Out.WriteLine(Describe(bucket));
            foreach (JObject share in NodeJson.Objects(bucket["shares"]))
                env.Out.WriteLine(RowOf(share));
            if (NodeJson.Flag(bucket["incomplete"]))
                env.Out.WriteLine("incomplete: this peer had no room for some entries, or has lost them; check its limits and its disk");
            if (NodeJson.Number(bucket["unreadable"]) is > 0 and var unreadable)
                env.Out.WriteLine($"unreadable entries: {unreadable}; check this peer's key file, or run pigeon store prune --unreadable");
        }

        foreach (JToken owner in usage["blocked"] as JArray ?? [])
            env.Out.WriteLine($"blocked: {NodeJson.Text(owner)}");
    }

    private static async Task PruneAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        await StoreBackup.AwaitCatchUpAsync(node);
        string query = Query(
            ("bucket", parsed.GetValue(OnlyBucket)), FlagOf("dryRun", DryRun, parsed), ("olderThan", NumberOf(parsed, OlderThan)),
            ("owner", parsed.GetValue(Departed) is { Length: > 0 } owners ? string.Join(',', owners) : null),
            FlagOf("unreadable", OnlyUnreadable, parsed), FlagOf("dropped", OnlyDropped, parsed));
        JObject result = await node.WriteAsync(HttpMethod.Post, $"api/store/prune{query}", body: null, ifVersion: null, ("removed", JTokenType.Array));
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("pruned", result);
            return;
        }

        JObject[] removed = [.. NodeJson.Objects(result["removed"])];
        foreach (JObject share in removed)
            env.Out.WriteLine($"{RowOf(share)} in bucket {NodeJson.Text(share["bucket"])}");
        env.Out.WriteLine(
            $"{ProgressText.Bytes(removed.Sum(share => NodeJson.Number(share["bytes"]) ?? 0))} "
            + (parsed.GetValue(DryRun) ? "would be removed" : "removed") + " from this peer");
        if (!parsed.GetValue(OnlyUnreadable) && !parsed.GetValue(OnlyDropped) && removed.Any(share => NodeJson.Raw(share["kind"]) == "counter"))
            env.Out.WriteLine("shares of counters keep their space for 30 days, or a year if their writer had a state directory");
        if (!NodeJson.Flag(result["operator"]) && !parsed.GetValue(OnlyUnreadable) && !parsed.GetValue(OnlyDropped))
            env.Error.WriteLine("pigeon store prune: other members keep the documents until they list this peer's id in peerpigeon.storage.operators");
    }

    private static async Task ClearLossesAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        JObject answer = await node.DeleteAsync($"{MemberOption.ApiOf("store clear-losses", parsed)}/store/losses", ("cleared", JTokenType.Array));
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent("losses-cleared", answer);
            return;
        }

        foreach (string line in answer["cleared"]!.Select(loss => $"cleared: {NodeJson.Text(loss)}").DefaultIfEmpty("no losses were reported"))
            env.Out.WriteLine(line);
    }

    private static string Describe(JObject bucket)
    {
        string[] keepers = [.. (bucket["keepers"] as JArray ?? []).Select(id => NodeJson.Peer(id)?.ToShortString()).OfType<string>()];
        string more = keepers.Length > MaxKeepersShown ? $" and {keepers.Length - MaxKeepersShown} more" : "";
        string name = NodeJson.Raw(bucket["name"]) is null ? $"#{NodeJson.Text(bucket["id"])}" : NodeJson.Text(bucket["name"]);
        string quota = NodeJson.Number(bucket["quota"]) is null ? "" : $" of {Size(bucket["quota"])}";
        return $"bucket {name}: {Size(bucket["bytes"])}{quota}, {Count(bucket["pending"])} pending; "
            + (NodeJson.Flag(bucket["kept"]) ? $"catch-up: {NodeJson.Text(bucket["catchUp"])}; " : "not kept here; ")
            + (keepers.Length == 0 ? "no known keeper" : $"kept by {string.Join(", ", keepers.Take(MaxKeepersShown))}{more}");
    }

    private static string RowOf(JObject share) => $"{Size(share["bytes"]),9}  {Count(share["entries"]),7}  " + NodeJson.Text(share["kind"]) switch
    {
        "removal" => "tombstones",
        "document" => NodeJson.Raw(share["owner"]) is null ? "shared documents" : $"documents of {NodeJson.Text(share["owner"])}",
        string kind => $"{kind} {NameOf(share)}",
    };

    private static string Size(JToken? bytes) => ProgressText.Bytes(NodeJson.Number(bytes) ?? 0);

    private static string Count(JToken? count) => (NodeJson.Number(count) ?? 0).ToString(CultureInfo.InvariantCulture);
}
