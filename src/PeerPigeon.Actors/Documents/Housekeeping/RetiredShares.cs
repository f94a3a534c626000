using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Retires the counter shares of departed writers without changing a value (docs/internals/decisions/0023-history-is-bounded.md).</summary>
/// <remarks>
/// Deleting a sum also deletes its later versions, and no peer knows that it has the latest. A prune therefore only writes a claim. During the
/// grace period, a later sum voids the claim, and one of several concurrent claims wins. Its writer then absorbs the shares of that prune:
/// it replaces them with one sum, which its next prune claims in turn.
/// </remarks>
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

    // The replica of all sums that replace absorbed shares.
    private static readonly ulong AbsorbedReplica = ExclusiveSums.ReplicaOf(storedName: "", "absorbed");

    /// <summary>Whether a sum still counts, and needs an earlier network key. That key may be dropped before the grace period ends.</summary>
    public bool UsesOldKey(EntryHead sum) => table.Home.IsPrivate && CounterShare.Of(table, sum) is { IsCleared: false, IsReadable: true }
        && table.Encryption.UsesOldKey(table.Cache.Load(sum).Entry);

    /// <summary>Whether a sum needs no claim. An imported amount is never absorbed, because the next import has to replace it.</summary>
    public bool IsRetired(EntryHead sum) => CounterBackups.IsImported(sum)
        || (table.Entries.At(EntryHead.PlaceOf(KeyOf(sum), DocumentKind.Cleared, ClaimPrefix + sum.Item)) is [var claim]
            && ShareOf(claim) is not null);

    /// <summary>Claims the shares of some sums of one counter, and replies with <see cref="Done"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Claim(string name, IEnumerable<EntryHead> sums, Action<object> end)
    {
        IEnumerable<EntryHead> earlier = CounterShare.AllOf(table, sums.First().Name).Select(share => share.Latest)
            .Where(sum => ExclusiveSums.IsIn(AbsorbedReplica, sum) && counters.IsOwn(sum) && !IsRetired(sum));
        long clock = writers.Run.After([]);
        Write(
            name,
            [.. sums.Concat(earlier).OrderByDescending(sum => sum.Time).DistinctBy(sum => sum.Place).Select(sum => MakeClaim(name, sum, clock))],
            end);
    }

    /// <summary>Clears the known amount of a share, adds it under the current network key, and replies with <see cref="Done"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void TakeOver(EntryHead sum, Action<object> end)
    {
        string name = sum.Description.Label!;
        DhtKey key = KeyOf(sum);
        if (CounterShare.Of(table, sum) is not { IsCleared: false, Amount: { } amount } share)
            end(new Done());
        else if (CounterBackups.IsImported(sum))
            backups.Rewrite(name, key, end);
        else
        {
            // The replacement has the marker's rank, so that after concurrent takeovers the winning sum and marker cover the same amount.
            EntryHead marker = counters.MarkerOf(name, key, share);
            EntryHead[] replacement = exclusive.Make(name, key, ExclusiveSums.ReplicaOf(sum.Name, sum.Item), (marker.Time, RandomBits), amount);
            Write(name, [.. replacement, marker, MakeClaim(name, replacement[0], writers.Run.After([]))], end);
        }
    }

    /// <summary>The writes that absorb the shares whose grace period has ended, and delete obsolete claims.</summary>
    /// <param name="now">A time that other members agree has passed.</param>
    /// <param name="timers">How long this peer has run since each claim.</param>
    public IEnumerable<DeferredWrite> Settle(long now, GraceTimers timers)
    {
        foreach (IGrouping<string, EntryHead> claims in table.Entries.All.Where(IsClaim).ToLookup(claim => claim.Name, StringComparer.Ordinal))
        {
            string? label = claims.Select(claim => ShareOf(claim)?.Latest.Description.Label).FirstOrDefault(known => known is not null);
            // Each group falls due at one time, so it has the same shares whenever it is absorbed.
            foreach (IEnumerable<EntryHead> prune in claims.Where(claim => label is not null && IsDue(claim))
                .ToLookup(claim => (claim.Clock, ShareOf(claim)!.IsContinued)))
            {
                yield return new(label!, end => Absorb(label!, [.. prune.Where(IsDue).Select(claim => ShareOf(claim)!)], end));
            }

            yield return new(label ?? claims.Key, end => Write(
                claims.Key,
                writers.Removals.Make(claims.Key, owner: null, claims.Where(IsObsolete).SelectMany(claim => claim.Causality!.Origins), []),
                end));
        }

        bool IsDue(EntryHead claim)
        {
            bool isReplicatedOwnClaim = IsOwn(claim) && !isPending(claim);
            if (!isReplicatedOwnClaim || ShareOf(claim) is not { Amount: not null })
                return false;
            return PeriodsOf(claim) is >= 1 and < 2 && timers.ElapsedOf(claim) >= GracePeriodOf(claim);
        }

        // A claim lapses if its writer has left too, so that another peer can prune the share.
        bool IsObsolete(EntryHead claim)
        {
            bool hasLapsed = claim.IsHeld && PeriodsOf(claim) >= 2;
            return hasLapsed || (IsOwn(claim) && ShareOf(claim) is null);
        }

        double PeriodsOf(EntryHead claim) => (now - claim.ClockTime) / GracePeriodOf(claim).TotalMilliseconds;

        TimeSpan GracePeriodOf(EntryHead claim) => CounterUpkeep.GracePeriodOf(ShareOf(claim), mesh.Settings.Documents.DeletionsKept);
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

    // A restored disk can absorb the same shares again. The new sum's origin depends only on them, so that it then counts once.
    private void Absorb(string name, CounterShare[] shares, Action<object> end)
    {
        if (shares.Length == 0)
        {
            end(new Done());
            return;
        }

        DhtKey key = KeyOf(shares[0].Latest);
        string identity = string.Join('\n', shares.Select(share => share.Latest.Item).Order(StringComparer.Ordinal).Prepend($"{mesh.Self}"));
        Dot origin = new(AbsorbedReplica, (long)(ExclusiveSums.ReplicaOf(key.Name, identity) % JsonNumber.MaxSafeInteger) + 1);
        decimal amount = shares.Sum(share => (decimal)share.Amount!);
        writers.Removals.Delete(
            name, key, [.. shares.SelectMany(share => share.Sums)], with: amount == 0 ? [] : [counters.MakeSum(name, key, origin, amount)],
            refused => end(refused ?? (object)new Done()));
    }

    private EntryHead MakeClaim(string name, EntryHead sum, long clock) => counters.Make(
        KeyOf(sum), new OpenedEntry(name, ClaimPrefix + sum.Item, RawJson.From(0)), DocumentKind.Cleared, (sum.Time, 1),
        new Causality(writers.Run.NextWrite(), clock) { Origins = [writers.Origins.Next(owner: null)] });

    private void Write(string name, IReadOnlyList<EntryHead> entries, Action<object> end) =>
        writers.Entries.Write(name, entries, deleted: [], refused => end(refused ?? (object)new Done()));
}
