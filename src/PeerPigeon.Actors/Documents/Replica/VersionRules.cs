using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// The merge rules that decide which versions of an entry are kept and which are visible (docs/internals/protocol.md, "Causal order").
/// </summary>
/// <remarks>
/// A version is dropped only when its replacement is stored or it was deleted, so a writer that leaves during a transfer causes no data loss. A place
/// has at most one version without causality, called its old version because it has the format of 0.2.0.
/// </remarks>
internal static class VersionRules
{
    /// <summary>The maximum number of concurrent versions in a place, unless they are edits of a document.</summary>
    public const int MaxVersions = 16;

    /// <summary>The same for edits of a document. Each may be a confirmed update, and every member of a fleet can make one while offline.</summary>
    public const int MaxEdits = 1024;

    private static readonly Comparer<EntryHead> ByTime = Comparer<EntryHead>.Create(CompareByTime);
    private static readonly Comparer<EntryHead> ByRank = Comparer<EntryHead>.Create(CompareConcurrent);

    /// <summary>The versions of one place that are kept. The result does not depend on the order in which they came.</summary>
    /// <param name="versions">The versions kept so far, optionally followed by a new one.</param>
    /// <param name="origins">What has been deleted.</param>
    public static IReadOnlyList<EntryHead> Keep(IReadOnlyList<EntryHead> versions, Origins origins)
    {
        if (versions is [{ Kind: DocumentKind.Removal }, ..])
            return KeepRemovals(versions);
        List<EntryHead> alive = [.. versions.Where(version => !origins.IsDead(version))];
        if (alive is [] or [{ IsRegister: false }])
            return alive;
        if (!alive[0].IsRegister)
        {
            EntryHead last = LatestByTime(alive)!;
            return CounterRuns.AreListed(last) ? KeepForks(alive) : [last];
        }

        EntryHead? old = LatestByTime(alive.Where(version => version.Causality is null));
        List<EntryHead> kept = [.. alive.Where(version => version.Causality is not null && !IsSuperseded(version, alive, old))];
        if (kept.Count > MaxVersions && kept.Count > LimitOf(kept))
            kept = Limit(kept);
        if (old is not null && IsNeeded(old, kept, origins))
            kept.Add(old);
        return kept;
    }

    /// <summary>The values of a place: the winner, then the concurrent ones that lose to it.</summary>
    public static IReadOnlyList<EntryHead> Visible(IReadOnlyList<EntryHead> versions)
    {
        if (versions is [{ IsDeleted: false, IsExpired: false }])
            return versions;
        EntryHead? old = versions.FirstOrDefault(version => version.Causality is null);
        IEnumerable<EntryHead> values = versions.Where(version => version is { IsDeleted: false, IsExpired: false });
        return [.. values.Where(version => old is null || !IsHidden(version, old, versions)).OrderDescending(ByRank)];
    }

    /// <summary>The floor of a deletion of these versions: theirs, or the latest clock if some may have been dropped.</summary>
    public static long FloorOver(IReadOnlyCollection<EntryHead> versions) =>
        versions.Count(version => version.Causality is not null) >= MaxVersions ? versions.Max(version => version.Clock) : OwnFloorOf(versions);

    /// <summary>The same for a write. A dropped default of a document is harmless beside it, and a floor could cover an unseen update.</summary>
    public static long FloorOfWriteOver(IReadOnlyCollection<EntryHead> versions) =>
        versions.FirstOrDefault()?.Kind == DocumentKind.Document && versions.Count(IsEdit) < MaxEdits - 1
            ? OwnFloorOf(versions)
            : FloorOver(versions);

    /// <summary>The one version that wins if only time and life count, as on a legacy peer.</summary>
    public static EntryHead? LatestByTime(IEnumerable<EntryHead> versions) => versions.Max(ByTime);

    /// <summary>Whether both are the same write, possibly in different generations.</summary>
    public static bool IsSameWrite(EntryHead one, EntryHead other) =>
        one.Time == other.Time && one.Writer.SameBytes(other.Writer) && one.IsDeleted == other.IsDeleted;

    /// <summary>Positive if <paramref name="left"/> wins over a concurrent version.</summary>
    public static int CompareConcurrent(EntryHead? left, EntryHead? right)
    {
        int order = PriorityOf(left!).CompareTo(PriorityOf(right!));
        // Of two writes that required the entry to be absent, the earlier one wins.
        if (order == 0)
            order = left!.Causality?.IsProvisional == true ? right!.Clock.CompareTo(left.Clock) : left.Clock.CompareTo(right!.Clock);
        return order != 0 ? order : CompareByTime(left, right);
    }

    private static bool IsSuperseded(EntryHead version, List<EntryHead> alive, EntryHead? old)
    {
        if (old is not null && Deletes(old, version))
            return true;

        // All but the last one, which may be new, have been compared with each other before.
        EntryHead last = alive[^1];
        return version == last ? alive.Exists(other => Replaces(other, version)) : Replaces(last, version);
    }

    // The old version is hidden by a version that builds on it. It hides the earlier versions of its history, unless it is only a copy.
    private static bool IsHidden(EntryHead version, EntryHead old, IReadOnlyList<EntryHead> versions)
    {
        if (version == old)
            return versions.Any(other => other != old && Covers(other, old));
        bool isEditedByOld = !old.IsDeleted && old.Lineage == version.Lineage && !Covers(version, old);
        return isEditedByOld && !versions.Any(other => other != old && IsSameWrite(other, old));
    }

    private static int PriorityOf(EntryHead version) => version.Causality switch { { IsDefault: true } => 0, { IsProvisional: true } => 1, _ => 2 };

    private static long OwnFloorOf(IEnumerable<EntryHead> versions) =>
        versions.Select(version => version.Causality?.Floor ?? 0).DefaultIfEmpty().Max();

    private static bool IsEdit(EntryHead version) => version is { Kind: DocumentKind.Document, Causality.IsDefault: false };

    // One place is for the latest version, which can be a default.
    private static int LimitOf(List<EntryHead> versions) => Math.Clamp(versions.Count(IsEdit) + 1, MaxVersions, MaxEdits);

    // The latest version stays whatever its rank, so that a floor at its clock covers all that were dropped.
    private static List<EntryHead> Limit(List<EntryHead> versions)
    {
        EntryHead latest = versions.MaxBy(version => (version.Clock, version.Id))!;
        return [latest, .. versions.Where(version => version != latest).OrderDescending(ByRank).Take(LimitOf(versions) - 1)];
    }

    // A sum forks when its writer's disk is restored. Each branch stays until a version includes its additions.
    private static List<EntryHead> KeepForks(List<EntryHead> versions)
    {
        (EntryHead Head, CounterRuns Runs)[] all =
            [.. versions.Where(CounterRuns.AreListed).OrderDescending(ByTime).Select(version => (version, CounterRuns.Of(version)))];
        return [.. all.Where((_, index) => !IsIncluded(index)).Take(MaxVersions).Select(one => one.Head)];

        bool IsIncluded(int index) => Enumerable.Range(0, all.Length).Any(other => other != index && Supersedes(other, index));

        // Of versions that include each other, the first stays.
        bool Supersedes(int one, int other) => all[one].Runs.Includes(all[other].Runs) && (one < other || !all[other].Runs.Includes(all[one].Runs));
    }

    private static int CompareByTime(EntryHead? left, EntryHead? right)
    {
        // A re-encrypted cleared marker keeps the time of the sum it refers to.
        int order = left!.Kind == DocumentKind.Cleared
            ? (left.Time, left.Clock).CompareTo((right!.Time, right.Clock))
            : DocumentOrder.Compare(left.Position, right!.Position, left.IsFrozen);
        return order != 0 ? order : (left.Causality is not null, left.Id).CompareTo((right.Causality is not null, right.Id));
    }

    private static bool Replaces(EntryHead later, EntryHead earlier)
    {
        // The clock rules out cycles, which a malicious peer could build from version vectors alone.
        if (later.Causality is not { } causality || later.Clock < earlier.Clock)
            return false;

        // Members that re-encrypt the same version make the same dot, and one of their results is enough.
        if (later.Clock == earlier.Clock)
            return causality.Dot == earlier.Causality!.Dot && CompareByTime(later, earlier) > 0;

        if (causality.HasSeen(earlier.Causality!.Dot))
            return true;
        return !causality.IsProvisional && earlier.Clock <= causality.Floor;
    }

    private static bool Deletes(EntryHead tombstone, EntryHead version)
    {
        if (!tombstone.IsDeleted || tombstone.Life < version.Causality!.Since)
            return false;

        // A tombstone without a history stands for a floor, or version 0.2.0 has cleared a map or a set with it.
        bool hasHistory = tombstone.Parent != 0;
        return hasHistory ? tombstone.Lineage == version.Lineage : tombstone.Time > Math.Min(version.Time, version.ClockTime);
    }

    // Whether a causal version builds on an old one, or is the original of that copy.
    private static bool Covers(EntryHead causal, EntryHead old)
    {
        if (causal.Causality!.HasSeen(new Dot(old.Lineage, old.Time)))
            return true;
        if (causal.Lineage != old.Lineage)
            return false;

        // A copy has a higher life than the descendants of its original, so their times count too.
        bool isLater = CompareByTime(causal, old) > 0 || causal.Time > old.Time;
        return isLater || IsSameWrite(causal, old) || causal.Parent == EntryHead.IdOf(new PastVersion(old.Writer, old.Time));
    }

    // A later history in a higher life was begun after a deletion, whose tombstone may be gone.
    private static bool FollowsDeletionOf(EntryHead causal, EntryHead old) =>
        causal.Causality is { IsProvisional: false } later && later.Since > old.Life && causal.Time > old.Time;

    private static bool IsNeeded(EntryHead old, List<EntryHead> causal, Origins origins)
    {
        // Without causality it is indistinguishable from a replay of a deleted document. If it is live, the original arrives with the removals.
        bool mayBeReplay = old.IsStripped && origins.HasRemovalSince(old.Owner!.Value, old.Time);
        if (mayBeReplay && !causal.Exists(other => other.Lineage == old.Lineage))
            return false;
        if (old is { IsDeleted: false, IsOwned: false } && causal.Exists(other => FollowsDeletionOf(other, old)))
            return false;

        // The highest-ranking version stays, because the next write must outrank it.
        return old.IsDeleted || !causal.Exists(other => Covers(other, old)) || causal.TrueForAll(other => CompareByTime(old, other) > 0);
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
