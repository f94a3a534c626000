using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Retires the counter shares of departed writers without changing a value (docs/decisions/0023-history-is-bounded.md).</summary>
/// <remarks>
/// Deleting a sum also deletes its later versions, and no peer knows that it has the latest. A prune therefore only writes a claim. During the
/// grace period, a later sum voids the claim, and one of several concurrent claims wins. Its writer then absorbs the share.
/// </remarks>
/// <param name="mesh">The context of the local mesh.</param>
/// <param name="table">The documents.</param>
/// <param name="writers">Write local entries.</param>
/// <param name="counters">Writes sums and markers.</param>
/// <param name="exclusive">Writes the replacement of a share that cannot wait.</param>
/// <param name="backups">Rewrites an imported amount.</param>
/// <param name="isPending">Whether no other member is known to have a version.</param>
internal sealed class RetiredShares(
    MeshContext mesh, DocumentTable table, Writers writers, CounterWrites counters, ExclusiveSums exclusive, CounterBackups backups,
    Func<EntryHead, bool> isPending)
{
    // A claim is a cleared marker for an item that has no sum, so earlier versions replicate it and ignore it.
    private const string ClaimPrefix = "retired.";

    // An origin has 53 bits, and the time of a sum needs 42.
    private const int RandomBits = 11;

    /// <summary>Whether a sum still counts, and needs an earlier network key. That key may be dropped before the grace period ends.</summary>
    public bool UsesOldKey(EntryHead sum) => table.Home.IsPrivate && CounterShare.Of(table, sum) is { IsCleared: false, IsReadable: true }
        && table.Encryption.UsesOldKey(table.Cache.Load(sum).Entry);

    /// <summary>Whether a sum needs no claim. An imported amount is never absorbed, because the next import has to replace it.</summary>
    public bool IsRetired(EntryHead sum) => CounterBackups.IsImported(sum)
        || (table.Entries.At(EntryHead.PlaceOf(KeyOf(sum), DocumentKind.Cleared, ClaimPrefix + sum.Item)) is [var claim]
            && ShareOf(claim) is not null);

    /// <summary>Claims the shares of some sums of one counter, and replies with <see cref="Done"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Claim(string name, IEnumerable<EntryHead> sums, Action<object> end) => Write(
        name, [.. sums.OrderByDescending(sum => sum.Time).DistinctBy(sum => sum.Place).Select(sum => MakeClaim(name, sum))], end);

    /// <summary>Clears the known amount of a share, adds it under the current network key, and replies with <see cref="Done"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void TakeOver(EntryHead sum, Action<object> end)
    {
        (string name, DhtKey key) = (sum.Description.Label!, KeyOf(sum));
        if (CounterShare.Of(table, sum) is not { IsCleared: false, Amount: { } amount } share)
            end(new Done());
        else if (CounterBackups.IsImported(sum))
            backups.Rewrite(name, key, end);
        else
        {
            // Ranked as the marker is, so that of concurrent takeovers a matching pair survives.
            EntryHead marker = counters.MarkerOf(name, key, share);
            EntryHead[] replacement = exclusive.Make(name, key, ExclusiveSums.ReplicaOf(sum.Name, sum.Item), (marker.Time, RandomBits), amount);
            Write(name, [.. replacement, marker, MakeClaim(name, replacement[0])], end);
        }
    }

    /// <summary>The writes that absorb the shares whose grace period has ended, and delete obsolete claims.</summary>
    /// <param name="now">A time that other members agree has passed.</param>
    public IEnumerable<DeferredWrite> Settle(long now)
    {
        foreach (IGrouping<string, EntryHead> claims in table.Entries.All.Where(IsClaim).ToLookup(claim => claim.Name, StringComparer.Ordinal))
        {
            string? label = claims.Select(claim => ShareOf(claim)?.Latest.Description.Label).FirstOrDefault(known => known is not null);
            if (label is not null && claims.Any(IsDue))
                yield return new(label, end => counters.Absorb(label, [.. claims.Where(IsDue).Select(claim => ShareOf(claim)!)], end));
            yield return new(label ?? claims.Key, end => Write(
                claims.Key,
                writers.Removals.Make(claims.Key, owner: null, claims.Where(IsObsolete).SelectMany(claim => claim.Causality!.Origins), []),
                end));
        }

        bool IsDue(EntryHead claim) =>
            IsOwn(claim) && !isPending(claim) && ShareOf(claim) is { Amount: not null } && PeriodsOf(claim) is >= 1 and < 2;

        // A claim lapses if its writer has left too, so that another peer can prune the share.
        bool IsObsolete(EntryHead claim) => claim.IsHeld && (PeriodsOf(claim) >= 2 || (IsOwn(claim) && ShareOf(claim) is null));

        double PeriodsOf(EntryHead claim) => (now - (claim.Clock >> Causality.LogicalBits))
            / CounterUpkeep.GracePeriodOf(ShareOf(claim), mesh.Settings.Documents.DeletionsKept).TotalMilliseconds;
    }

    private static bool IsClaim(EntryHead head) => head.Kind == DocumentKind.Cleared && head.Item.StartsWith(ClaimPrefix, StringComparison.Ordinal);

    private bool IsOwn(EntryHead claim) => claim.IsHeld && claim.Writer.SameBytes(mesh.Self);

    private DhtKey KeyOf(EntryHead head) => DhtKey.Plain(table.Network, head.Name);

    // Null if the share is gone, or has changed since it was claimed.
    private CounterShare? ShareOf(EntryHead claim) =>
        table.Entries.At(EntryHead.PlaceOf(KeyOf(claim), DocumentKind.Counter, claim.Item[ClaimPrefix.Length..])) is [var sum, ..]
        && CounterShare.Of(table, sum) is { } share && share.Latest.Time <= claim.Time
            ? share
            : null;

    private EntryHead MakeClaim(string name, EntryHead sum) => counters.Make(
        KeyOf(sum), new(name, ClaimPrefix + sum.Item, RawJson.From(0)), DocumentKind.Cleared, (sum.Time, 1),
        new(writers.Run.NextWrite(), writers.Run.After([])) { Origins = [writers.Origins.Next(owner: null)] });

    private void Write(string name, IReadOnlyList<EntryHead> entries, Action<object> end) =>
        writers.Entries.Write(name, entries, deleted: [], refused => end(refused ?? (object)new Done()));
}
