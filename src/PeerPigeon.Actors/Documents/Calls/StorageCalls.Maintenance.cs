using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

// The calls for backups, and those that work through whole buckets, in steps between which other calls run.
internal sealed partial class StorageCalls
{
    // This many writes share one commit.
    private const int WritesAtOnce = 32;

    public async Task<ReencryptionResult> ReencryptAsync(CancellationToken cancellationToken = default)
    {
        if (BoundTo is null)
            return await InCurrentNetwork().ReencryptAsync(cancellationToken);
        var rewritten = 0;
        List<StaleEntry> left = [];
        foreach (ulong id in (await AskAsync<BucketIds>(new ListBuckets(), cancellationToken)).All)
        {
            for (var branch = 0; branch < DocumentSlots.Width; branch++)
            {
                Stale stale = await AskAsync<Stale>(new FindStale(branch), id, cancellationToken);
                rewritten += await WriteAllAsync(stale.All.Select(one => one.Call).OfType<IWrite>(), id, cancellationToken);

                // Check again: a member that still has the earlier key may have written meanwhile.
                if (!stale.All.IsEmpty)
                    stale = await AskAsync<Stale>(new FindStale(branch), id, cancellationToken);
                left.AddRange(stale.All.Select(one => one.Entry));
            }
        }

        return new(rewritten, [.. left.OrderBy(entry => entry.Bucket, StringComparer.Ordinal).ThenBy(entry => entry.Name, StringComparer.Ordinal)]);
    }

    public async Task<PruneResult> PruneAsync(PruneOptions? options = null, CancellationToken cancellationToken = default)
    {
        if (BoundTo is null)
            return await InCurrentNetwork().PruneAsync(options, cancellationToken);
        options ??= new();
        if (options.Owners.Count > 0 && (options.Unreadable || options.DroppedBuckets))
        {
            throw new MeshException(
                MeshErrors.BadCommand, "owners cannot be combined with unreadable entries or dropped buckets; prune them separately");
        }

        IEnumerable<ulong?> buckets = options.AllBuckets || options.DroppedBuckets
            ? (await AskAsync<BucketIds>(new ListBuckets(), cancellationToken)).All.Cast<ulong?>()
                .Where(id => options.AllBuckets || id == Id)
            : [null];
        PruneResult result = new([], IsOperator: false);
        foreach (ulong? id in buckets)
        {
            PrunePlan plan = await AskAsync<PrunePlan>(new Prune(options), id, cancellationToken);
            if (!options.DryRun)
                await WriteAllAsync(plan.Writes, id ?? Id, cancellationToken);
            result = new(result.Removed.AddRange(plan.Shares), plan.IsOperator);
        }

        return result;
    }

    internal Task<ExportedCounter> ExportCounterAsync(string name, CancellationToken stop) =>
        AskAsync<ExportedCounter>(new ExportCounter(name), stop);

    /// <summary>Merges the exported entries of a counter, and then sets its value.</summary>
    /// <returns>The number of entries that cannot be decrypted, and the amount that was added to reach the value.</returns>
    internal async Task<(long Unreadable, long Added)> ImportCounterAsync(
        string name, IEnumerable<RawJson> entries, long value, CancellationToken stop)
    {
        StorageCalls home = InCurrentNetwork();
        MergedCounter merged = await home.AskAsync<MergedCounter>(new MergeCounter(name, [.. entries]), stop);
        return (merged.Unreadable, (await home.AskAsync<Total>(new SetCounter(name, value, merged.Shares), stop)).Value);
    }

    internal Task ImportFieldAsync(string name, string field, JToken value, long asOf, CancellationToken stop) =>
        AskAsync<Changed>(new SetItem(DocumentKind.Map, name, field, ApplicationJson.Write(value)) { AsOf = asOf }, stop);

    private async Task<int> WriteAllAsync(IEnumerable<IWrite> writes, ulong id, CancellationToken stop)
    {
        var count = 0;
        foreach (IWrite[] chunk in writes.Chunk(WritesAtOnce))
            count += (await Task.WhenAll(chunk.Select(write => AskAsync<Done>(write, id, stop)))).Length;
        return count;
    }
}
