using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The merge rules that decide which versions of an entry are kept and which are visible (docs/protocol.md, "Causal order").</summary>
/// <remarks>
/// A version is dropped only when its replacement is stored or it was deleted, so a writer that leaves during a transfer causes no data loss. A place
/// has at most one version without causality, called its legacy version.
/// </remarks>
internal static class VersionRules
{
    private static readonly Comparer<EntryHead> ByLegacyOrder = Comparer<EntryHead>.Create(CompareAsLegacy);
    private static readonly Comparer<EntryHead> ByRank = Comparer<EntryHead>.Create(CompareConcurrent);

    /// <summary>The versions of one place that are kept. The result does not depend on the order in which they came.</summary>
    /// <param name="versions">The versions kept so far, optionally followed by a new one.</param>
    /// <param name="origins">What has been deleted.</param>
    public static IReadOnlyList<EntryHead> Keep(IReadOnlyList<EntryHead> versions, Origins origins)
    {
        if (versions is [{ Kind: DocumentKind.Removal }, ..])
            return KeepRemovals(versions);
        List<EntryHead> alive = [.. versions.Where(version => !origins.IsDead(version))];
        if (alive.Count == 0 || !HasSiblings(alive[0]))
            return alive.Count <= 1 ? alive : [alive.Max(ByLegacyOrder)!];

        EntryHead? legacy = LegacyWinner(alive.Where(version => version.Causality is null));
        List<EntryHead> kept = [.. alive.Where(version => version.Causality is not null && !(legacy is not null && Deletes(legacy, version))
            && !(version == alive[^1] ? alive.Exists(other => Replaces(other, version)) : Replaces(alive[^1], version)))];
        if (legacy is not null && IsNeeded(legacy, kept, origins))
            kept.Add(legacy);
        return kept;
    }

    /// <summary>The values of a place: the winner, then the concurrent ones that lose to it.</summary>
    public static IReadOnlyList<EntryHead> Visible(IReadOnlyList<EntryHead> versions)
    {
        if (versions is [{ IsDeleted: false, IsExpired: false }])
            return versions;
        EntryHead? legacy = versions.FirstOrDefault(version => version.Causality is null);
        return [.. versions.Where(version => version is { IsDeleted: false, IsExpired: false } && !IsHidden(version)).OrderDescending(ByRank)];

        bool IsHidden(EntryHead version) => version == legacy
            ? versions.Any(other => other != legacy && Covers(other, legacy))
            : legacy is { IsDeleted: false } && legacy.Lineage == version.Lineage && !Covers(version, legacy);
    }

    /// <summary>The one version that a peer of version 0.2.0 keeps of these.</summary>
    public static EntryHead? LegacyWinner(IEnumerable<EntryHead> versions) => versions.Max(ByLegacyOrder);

    /// <summary>Whether both are the same write, possibly in different generations.</summary>
    public static bool IsSameWrite(EntryHead one, EntryHead other) =>
        one.Time == other.Time && one.Writer.SameBytes(other.Writer) && one.IsDeleted == other.IsDeleted;

    /// <summary>Positive if <paramref name="left"/> wins over a concurrent version.</summary>
    public static int CompareConcurrent(EntryHead? left, EntryHead? right)
    {
        (bool isLeftProvisional, bool isRightProvisional) = (left!.Causality?.IsProvisional == true, right!.Causality?.IsProvisional == true);
        if (isLeftProvisional != isRightProvisional)
            return isLeftProvisional ? -1 : 1;
        // Both were conditional creates, so the earlier one wins.
        int order = isLeftProvisional ? right.Clock.CompareTo(left.Clock) : left.Clock.CompareTo(right.Clock);
        return order != 0 ? order : CompareAsLegacy(left, right);
    }

    private static bool HasSiblings(EntryHead version) =>
        version is { Kind: DocumentKind.Document or DocumentKind.Map or DocumentKind.Set, IsFrozen: false };

    private static int CompareAsLegacy(EntryHead? left, EntryHead? right)
    {
        // A re-encrypted cleared marker keeps the time of the sum it refers to.
        int order = left!.Kind == DocumentKind.Cleared
            ? (left.Time, left.Clock).CompareTo((right!.Time, right.Clock))
            : DocumentOrder.Compare(left.Position, right!.Position, left.IsFrozen);
        return order != 0 ? order : (left.Causality is not null, left.Id).CompareTo((right.Causality is not null, right.Id));
    }

    // The clock rules out cycles, which a malicious peer could build from version vectors alone.
    private static bool Replaces(EntryHead later, EntryHead earlier) =>
        later.Causality is { } causality && later.Clock > earlier.Clock && causality.HasSeen(earlier.Causality!.Dot);

    // Version 0.2.0 names no history in the tombstones by which it clears a map or a set.
    private static bool Deletes(EntryHead tombstone, EntryHead version) => tombstone.IsDeleted && tombstone.Life >= version.Causality!.Since
        && (tombstone.Parent == 0 ? tombstone.Time > version.Time : tombstone.Lineage == version.Lineage);

    // Whether a causal version builds on a legacy one, or is the original of that copy.
    private static bool Covers(EntryHead causal, EntryHead legacy) =>
        causal.Causality!.HasSeen(new(legacy.Lineage, legacy.Time))
        || (causal.Lineage == legacy.Lineage
            && (CompareAsLegacy(causal, legacy) > 0 || IsSameWrite(causal, legacy)
                || causal.Parent == EntryHead.IdOf(new(legacy.Writer, legacy.Time))));

    private static bool IsNeeded(EntryHead legacy, List<EntryHead> causal, Origins origins)
    {
        // Without causality it is indistinguishable from a replay of a deleted document. If it is live, the original arrives with the removals.
        if (legacy.IsStripped && origins.HasRemovalSince(legacy.Owner!.Value, legacy.Time)
            && !causal.Exists(other => other.Lineage == legacy.Lineage))
            return false;
        // Peers of version 0.2.0 hold the highest-ranking version, so keep it: the next write must outrank it.
        return legacy.IsDeleted || !causal.Exists(other => Covers(other, legacy)) || causal.TrueForAll(other => CompareAsLegacy(legacy, other) > 0);
    }

    // A removal is dropped when later removals together cover all of its origins.
    private static List<EntryHead> KeepRemovals(IReadOnlyList<EntryHead> removals)
    {
        List<EntryHead> kept = [];
        foreach (EntryHead removal in removals.OrderByDescending(removal => (removal.Time, removal.Id)))
        {
            // All but the last one, which is new, have been compared with each other before.
            EntryHead[] later = removal == removals[^1] || removal.Ended!.Overlaps(removals[^1].Ended!)
                ? [.. kept.Where(other => other.Ended!.Overlaps(removal.Ended!))]
                : [];
            if (later.Length == 0 || !removal.Ended!.Ranges.All(new RangeSet(later.SelectMany(other => other.Ended!.Ranges)).Covers))
                kept.Add(removal);
        }

        return kept;
    }
}
