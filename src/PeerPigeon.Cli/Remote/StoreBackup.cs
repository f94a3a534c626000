using System.Collections.Concurrent;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Cli.Remote;

/// <summary>Exports the document store of a running peer to a <see cref="BackupFile"/>, and imports it, through the public HTTP API.</summary>
/// <param name="time">The clock for computing the remaining time to live.</param>
/// <param name="onSkipped">Called with the name and the reason for each skipped item.</param>
/// <param name="warn">Called with each warning.</param>
internal sealed class StoreBackup(NodeClient node, TimeProvider time, Action<string, string> onSkipped, Action<string> warn)
{
    // Concurrent writes share a commit.
    private const int Concurrency = 16;

    private readonly ConcurrentQueue<string> _mayDouble = [];
    private bool _reportsLoss;

    /// <summary>The number of skipped items.</summary>
    public int Skipped { get; private set; }

    /// <summary>The number of skipped items that should have been copied.</summary>
    public int Failed { get; private set; }

    /// <summary>Waits until the peer has caught up with its network.</summary>
    /// <returns>The peer's store usage report.</returns>
    /// <exception cref="CliException">Documents are still arriving after a minute.</exception>
    public static async Task<StoreBody> AwaitCatchUpAsync(NodeClient node, string? bucket = null)
    {
        StoreBody store = await node.CallAsync(StoreOperations.Usage, new StoreQuery(DocumentFields.MaxTimeoutSeconds, bucket));
        return store.CatchUp != "pending"
            ? store
            : throw new CliException(ExitCodes.Failed, "pigeon store: the peer is still catching up with its network; try again when it is ready");
    }

    /// <summary>Whether the peer has compared a bucket with another member.</summary>
    /// <param name="store">The peer's store usage report.</param>
    /// <param name="bucket">The bucket's name.</param>
    public static bool HasCompared(StoreBody store, string bucket = "default") => (Find(store, bucket)?.CatchUp ?? store.CatchUp) == "compared";

    /// <summary>Exports the store. If the result is in doubt, an existing file is kept (docs/reference/files.md).</summary>
    /// <param name="path">The file to write.</param>
    /// <param name="only">The bucket to export; null for all that the peer keeps.</param>
    /// <param name="ownedOnly">Whether to leave out shared documents and collections.</param>
    /// <returns>The number of items, the file that has them, if any, and the reason why that is not the requested file.</returns>
    public async Task<(int Count, string? File, string? Doubt)> ExportAsync(string path, string? only, bool ownedOnly)
    {
        if (File.Exists(path) && BackupTarget.FindFault(Path.GetFullPath(path)) is { } fault)
            throw new CliException(ExitCodes.UsageError, $"pigeon store export: '{CliOptions.Shown(path)}' {fault}; choose another file");
        StoreBody store = await AwaitCatchUpAsync(node, only);
        BackupSource source = await SourceAsync();
        // A peer that keeps all buckets accepts any name, and an empty export would replace the last backup.
        if (only is not (null or "default") && store.Shares.Length == 0)
            throw new CliException(ExitCodes.Failed, $"pigeon store export: bucket '{CliOptions.Shown(only)}' is empty on this peer; check its name");
        List<(string? Name, StoreShareBody[] Shares)> buckets = BucketsOf(store, only);
        PreviousBackup previous = await PreviousBackup.ReadAsync(path, node.Stopping);
        if (ownedOnly && previous.LosesShared)
        {
            throw new CliException(
                ExitCodes.Failed, $"pigeon store export: '{CliOptions.Shown(path)}' has shared data, which --owned-only omits; choose another file");
        }

        string[] names = [.. buckets.Select(bucket => bucket.Name ?? "default")];
        string? uncompared = Array.Find(names, bucket => !HasCompared(store, bucket));
        string? target = path;
        string? doubt = null;
        int written = await BackupFile.WriteAsync(
            path, BackupFile.HeaderOf(source, time.GetUtcNow(), buckets.Exists(bucket => bucket.Name is not null), hasCompared: uncompared is null),
            buckets.ToAsyncEnumerable()
                .SelectMany(bucket => ItemsAsync(source.Peer, bucket.Name, bucket.Shares, ownedOnly)
                    .Select(item => previous.Compare(In(bucket.Name, item)))),
            ChooseTargetAsync);
        return (written, target, doubt);

        async Task<string?> ChooseTargetAsync(int count)
        {
            await RequireSourceAsync(source);
            if (previous.LosesAnything && (doubt = DoubtOf(count)) is not null)
                return target = count > 0 ? $"{path}.unverified" : null;
            if (names.Select(GapIn).FirstOrDefault(gap => gap is not null) is { } gap)
                warn($"the export may lack data, because {gap}");
            KeepPrevious(path, previous, uncompared, ownedOnly, isRemoved: uncompared is not null && await IsRemovedAsync());
            return path;
        }

        string? DoubtOf(int count) => count == 0 ? "the export is empty; import the file to restore its data, or move it away"
            : Failed > 0 ? "the export is incomplete; fix the skipped items, or move the file away"
            : !ChangedBuckets().Any() ? null
            : _reportsLoss ? "the peer reports a loss, and the file may have what was lost; check pigeon status, then run pigeon store clear-losses"
            // A peer with a new disk may have compared only with members that lack the data too.
            : previous.Source is { } other && other != source && (uncompared is not null || previous.LosesMostItems || previous.LosesOwned)
                ? "it comes from another peer or network, and has data that the export lacks; import the file, or move it away"
            : uncompared is not null && previous.LosesMostItems
                ? "the peer lacks most of its items, and has compared with no other member; start one, import the file, or move it away"
            : ChangedBuckets().Select(GapIn).FirstOrDefault(gap => gap is not null);

        // The export of one bucket is expected to lack the others.
        IEnumerable<string> ChangedBuckets() => previous.ChangedBuckets.Where(bucket => (only ?? bucket) == bucket);

        string? GapIn(string bucket) => (Find(store, bucket), CliOptions.Shown(bucket)) switch
        {
            (null, var shown) => $"the peer has no bucket '{shown}'; wait until it arrives, or move the file away",
            ({ Kept: false }, var shown) => $"the peer does not keep bucket '{shown}'; add it, or move the file away",
            ({ } found, var shown) when found.Incomplete || found.Unreadable > 0 =>
                $"the peer has not stored, or cannot decrypt, all of bucket '{shown}'; check pigeon store usage, or export from another peer",
            _ => null,
        };
    }

    /// <param name="into">The bucket for all items; null for the buckets in the file.</param>
    /// <param name="confirm">Called with an example before shared data is overwritten, and throws to prevent that; null not to ask.</param>
    /// <returns>How many documents, fields, elements and counters were written.</returns>
    public async Task<int> ImportAsync(FileInfo file, string? into, Func<string, Task>? confirm)
    {
        // Files of version 0.4.0 and earlier do not say when they were written.
        long asOf = new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeMilliseconds();
        // Validate first, so that a damaged file changes nothing.
        HashSet<string?> buckets = await BackupFile.ReadAsync(file, header => asOf = NodeJson.Number(header["time"]) ?? asOf, node.Stopping)
            .Select(item => NodeJson.Raw(item["bucket"])).ToHashSetAsync(cancellationToken: node.Stopping);
        if (into is not null && buckets.Count > 1)
            throw new CliException(
                ExitCodes.UsageError,
                $"pigeon store import: the file has {buckets.Count} buckets, whose names could collide in one; omit --bucket, or export a single bucket");
        await AwaitCatchUpAsync(node, into);
        BackupSource destination = await SourceAsync();
        IAsyncEnumerable<JObject> content = BackupFile.ReadAsync(file, onHeader: null, node.Stopping).Select(item => In(into, item));
        if (confirm is not null && await new ImportPreview(node).FindOverwrittenAsync(content) is { } overwritten)
            await confirm(overwritten);
        var count = 0;
        await foreach (JObject[] items in content.Chunk(Concurrency))
        {
            await RequireSourceAsync(destination);

            // Shared documents come first: one cannot be created while an own document has its name.
            foreach (IGrouping<bool, JObject> group in items.GroupBy(item => NodeJson.Raw(item["space"]) == "shared"))
            {
                JObject[] due = [.. group.Where(IsUnexpired)];
                string?[] refusals = await Task.WhenAll(due.Select(item => RefusalOfAsync(() => WriteAsync(item, Math.Max(asOf, 1)))));
                foreach ((JObject item, _) in due.Zip(refusals).Where(written => CheckSucceeded((string)written.First["name"]!, written.Second)))
                {
                    count++;
                    await GrantAsync(item);
                }
            }
        }

        foreach (string warning in _mayDouble.Order(StringComparer.Ordinal))
            warn(warning);
        return count;
    }

    private static BucketBody? Find(StoreBody store, string bucket) => Array.Find(store.Buckets, one => one.Name == Labels.NormalizeName(bucket));

    private static string Escaped(JToken? text) => Uri.EscapeDataString((string)text!);

    public static string BucketQuery(string? bucket) => bucket is null ? "" : $"&bucket={Escaped(bucket)}";

    private static JObject In(string? bucket, JObject item)
    {
        if (bucket is not null)
            item["bucket"] = bucket;
        return item;
    }

    private static async Task<string?> RefusalOfAsync(Func<Task> request)
    {
        try
        {
            await request();
            return null;
        }
        catch (CliException refused) when (refused.ErrorCode is not null)
        {
            return refused.Detail;
        }
    }

    // The buckets to export. The default bucket has no name in the file.
    private List<(string? Name, StoreShareBody[] Shares)> BucketsOf(StoreBody store, string? only)
    {
        List<(string? Name, StoreShareBody[] Shares)> buckets = only is null ? [] : [(only, store.Shares)];
        foreach (BucketBody bucket in only is null ? store.Buckets : [])
        {
            if (bucket is { Kept: true, Name: not null })
                buckets.Add((bucket.Name, bucket.Shares));
            else if (bucket.Entries > 0 && (bucket.Name != "default" || bucket.Pending > 0))
                CheckSucceeded($"bucket {bucket.Name ?? bucket.Id}", "the peer no longer keeps it, or does not know its name");
        }

        return [.. buckets.Select(bucket => bucket.Name == "default" ? bucket with { Name = null } : bucket)];
    }

    // Renames the existing file, with a warning, if the new export may not supersede it.
    private void KeepPrevious(string path, PreviousBackup previous, string? uncompared, bool ownedOnly, bool isRemoved)
    {
        if (previous.IsUnreadable)
            warn($"the existing file is not an intact export{MoveTo(StateFiles.FreeName($"{path}.previous"))}");
        if (uncompared is not null)
        {
            // The last compared export has a name of its own, so that later uncompared exports never replace it.
            string kept = MoveTo(path + (previous.WasAlone || previous.IsEmpty ? ".previous" : ".compared"));
            if (!isRemoved)
                warn($"the peer has compared bucket '{CliOptions.Shown(uncompared)}' with no other member, so the export may lack data{kept}");
            else if (!ownedOnly || kept.Length > 0)
                warn($"the peer has been removed, so its shared data may be outdated (--owned-only omits it){kept}");
        }
        else if (previous.LosesMostItems && File.Exists(path))
        {
            // The items may have been deleted by mistake, or lost. If the store shrinks again, the largest export must survive that too.
            bool isLargest = new FileInfo($"{path}.larger") is not { Exists: true } larger || larger.Length <= new FileInfo(path).Length;
            warn($"the export lacks most of the previous items{MoveTo(path + (isLargest ? ".larger" : ".previous"))}");
        }

        string MoveTo(string target)
        {
            if (!File.Exists(path))
                return "";
            PrivateFiles.Move(path, target, overwrite: true);
            return $"; the previous file is kept as '{Printable.Of(target)}'";
        }
    }

    private async Task<bool> IsRemovedAsync()
    {
        // A peer outside a managed network refuses the request.
        RosterBody? roster = null;
        await RefusalOfAsync(async () => roster = await node.CallAsync(RosterOperations.Roster, new RosterQuery()));
        return roster?.Admission == "removed";
    }

    private async Task<BackupSource> SourceAsync()
    {
        StatusBody status = await node.CallAsync(PeerOperations.Status);
        _reportsLoss |= status.StorageLosses.Length > 0;
        return new(status.PeerId, status.OriginalNetworkName);
    }

    private async Task RequireSourceAsync(BackupSource source)
    {
        if (await SourceAsync() != source)
            throw new CliException(ExitCodes.Failed, "pigeon store: the peer has changed its id or its network meanwhile; check it, and try again");
    }

    private bool CheckSucceeded(string name, string? refusal)
    {
        Failed += refusal is null ? 0 : 1;
        return refusal is null || Skip(name, refusal);
    }

    private bool Skip(string name, string reason)
    {
        Skipped++;
        onSkipped(name, reason);
        return false;
    }

    private bool IsUnexpired(JObject item) => SecondsLeft(item) is null or > 0 || Skip((string)item["name"]!, "it has expired");

    private long? SecondsLeft(JObject item) => (NodeJson.Number(item["expires"]) - time.GetUtcNow().ToUnixTimeMilliseconds() + 999) / 1000;

    private async IAsyncEnumerable<JObject> ItemsAsync(string self, string? bucket, StoreShareBody[] shares, bool ownedOnly)
    {
        string[] owned = ["private", "public", "frozen"];
        foreach (string space in ownedOnly ? owned : owned.Prepend("shared"))
        {
            await foreach (string name in NamesAsync(bucket, space))
            {
                if (space != "shared" && !name.AsSpan(1).StartsWith(self, StringComparison.OrdinalIgnoreCase))
                    Skip(name, "it belongs to another peer");
                else if (await ReadAsync<DocumentBody>(name, $"api/storage/{Escaped(name)}?space={space}{BucketQuery(bucket)}") is { } document)
                    yield return DocumentOf(document, space == "shared" ? name : name[(self.Length + 2)..], self);
            }
        }

        if (ownedOnly)
            yield break;
        foreach (StoreShareBody share in shares.Where(share => share.Kind is "map" or "set" or "counter"))
        {
            string kind = share.Kind;
            string query = (kind == "counter" ? "entries" : "") + BucketQuery(bucket);
            if (share.Name is not { } name)
                CheckSucceeded($"a {kind}", "it is encrypted with a network key that this peer lacks");
            else if (await ReadAsync<CollectionBody>(name, $"api/{kind}s/{Escaped(name)}?{query}") is { } collection)
            {
                foreach (JObject item in ItemsOf(kind, name, BodyJson.Of(collection.Value)))
                {
                    if (collection.Entries is { } entries)
                        item["entries"] = BodyJson.Of(entries);
                    yield return item;
                }
            }
        }
    }

    private async IAsyncEnumerable<string> NamesAsync(string? bucket, string space)
    {
        for (string? after = ""; after is not null;)
        {
            DocumentsBody page = await node.GetAsync<DocumentsBody>(
                $"api/storage?space={space}&limit={DocumentFields.MaxLimit}&after={Escaped(after)}{BucketQuery(bucket)}");
            if ((space, after) is ("shared", "") && page.Unreadable > 0)
                CheckSucceeded($"{page.Unreadable} documents", "they are encrypted with a network key that this peer lacks");
            foreach (DocumentInfoBody listed in page.Documents)
                yield return listed.Name;
            after = page.Next;
        }
    }

    // Also returns null for an item that was deleted after it was listed.
    private async Task<T?> ReadAsync<T>(string name, string path)
        where T : class
    {
        try
        {
            return await node.GetAsync<T>(path);
        }
        catch (CliException refused) when (refused.ErrorCode is { } code)
        {
            CheckSucceeded(name, code == MeshErrors.NotFound ? null : refused.Detail);
            return null;
        }
    }

    private static JObject DocumentOf(DocumentBody document, string label, string self)
    {
        JObject item = new() { ["kind"] = "document", ["name"] = label, ["space"] = document.Space, ["value"] = BodyJson.Of(document.Value) };
        if (document.Expires is { } expires)
            item["expires"] = expires;
        if (document.Readers?.Where(reader => reader != self).ToArray() is { Length: > 0 } readers)
            item["readers"] = BodyJson.Of(readers);
        return item;
    }

    private static IEnumerable<JObject> ItemsOf(string kind, string name, JToken value) => value switch
    {
        JObject map => map.Properties().Select(field => new JObject { ["kind"] = kind, ["name"] = name, ["field"] = field.Name, ["value"] = field.Value }),
        _ => (value as JArray ?? [value]).Select(one => new JObject { ["kind"] = kind, ["name"] = name, ["value"] = one }),
    };

    private async Task WriteAsync(JObject item, long asOf)
    {
        string kind = (string)item["kind"]!;
        string name = Escaped(item["name"]);
        JToken value = item["value"]!;
        string bucket = BucketQuery(NodeJson.Raw(item["bucket"]));
        string dated = string.Create(CultureInfo.InvariantCulture, $"&asOf={asOf}");
        switch (kind)
        {
            case "map":
                string field = Escaped(item["field"]);
                await node.SendAsync<CollectionChangedBody>(new(HttpMethod.Put, $"api/maps/{name}?field={field}{dated}{bucket}", value));
                break;
            case "set":
                await node.SendAsync<CollectionChangedBody>(new(HttpMethod.Post, $"api/sets/{name}?{bucket}", value));
                break;
            case "counter":
                await WriteCounterAsync(item, $"api/counters/{name}?{bucket}");
                break;
            default:
                string ttl = SecondsLeft(item) is { } left ? string.Create(CultureInfo.InvariantCulture, $"&ttl={Math.Max(left, 1)}") : "";
                await node.SendAsync<DocumentBody>(new(HttpMethod.Put, $"api/storage/{name}?space={item["space"]}{ttl}{dated}{bucket}", value));
                break;
        }
    }

    private async Task WriteCounterAsync(JObject item, string path)
    {
        JObject counter = new() { ["value"] = item["value"], ["entries"] = item["entries"] };
        (long unreadable, long added) = await node.SendAsync<CounterImportedBody>(new(HttpMethod.Put, path, counter));
        string? cause = unreadable > 0 ? "its entries need a network key that the peer lacks"
            : item["entries"] is JArray { Count: > 0 } ? null
            : "the file has only its total";
        if (cause is not null && added != 0)
        {
            _mayDouble.Enqueue(string.Create(
                CultureInfo.InvariantCulture,
                $"counter '{CliOptions.Shown((string)item["name"]!)}' can count twice, because {cause}; "
                + $"if an absent member returns with the {added} that the import added, subtract that amount"));
        }
    }

    private async Task GrantAsync(JObject item)
    {
        foreach (JToken reader in item["readers"] as JArray ?? [])
        {
            string path = $"api/storage/{Escaped(item["name"])}?grant={Escaped(reader.ToString())}{BucketQuery(NodeJson.Raw(item["bucket"]))}";
            CheckSucceeded($"a read grant for {item["name"]}", await RefusalOfAsync(() => node.SendAsync<DocumentBody>(new(HttpMethod.Post, path))));
        }
    }
}
