using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>
/// The reference model of docs/build/documents.md: it computes what a device must and may read from the operations that the device knows. It keeps
/// each operation's full causal history, and shares no code with the product.
/// </summary>
internal sealed class DocumentModel
{
    // The documented limits. An item that has reached one of them is "crowded", and has weaker guarantees.
    private const int MaxVersions = 16, MaxEdits = 1024, MaxRuns = 32, MaxCreations = 16;

    private readonly Dictionary<Item, List<Operation>> _history = [];
    private readonly HashSet<Item> _crowded = [];
    private readonly HashSet<int> _doubtfulCreations = [];

    /// <summary>The oldest generation of the network key that devices still have.</summary>
    public int OldestKey { get; set; }

    /// <summary>By how much the clocks of two devices may differ.</summary>
    public TimeSpan ClockTolerance { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>The devices that have been restored. A concurrent clearing may discard their additions.</summary>
    public HashSet<int> RestoredDevices { get; } = [];

    /// <summary>How many concurrent versions of an item are kept.</summary>
    public static int MaxVersionsOf(Item item) => item.Type == ItemType.Document ? MaxEdits : MaxVersions;

    public IEnumerable<Operation> On(Item item, ImmutableHashSet<Operation> known) => _history.GetValueOrDefault(item, []).Where(known.Contains);

    /// <summary>Adds an operation, and derives from its history what it replaces.</summary>
    public void Record(Operation operation, DateTimeOffset now)
    {
        Operation[] seen = [.. On(operation.Item, operation.Seen)], heads = Heads(seen);
        operation.Replaces = operation.Kind is OperationKind.Add or OperationKind.Default ? [] : [.. heads];
        Operation[] values = Undeleted([.. operation.Replaces], seen);
        // Set additions and writes over an expiring version are creations too, so they survive a concurrent deletion.
        bool isCreation = operation.IsWrite
            && (values.Length == 0 || operation.Item.Type == ItemType.Element || values.Any(value => value.Expires is not null));
        operation.Creations = [.. values.SelectMany(value => value.Creations), .. isCreation ? [operation.Number] : (int[])[]];
        // An expired version may have been deleted already, which makes this an edit of the others.
        if (isCreation && values.Any(value => value.Expires is null) && !values.Any(value => value.Expires > now + ClockTolerance)
            && operation.Item.Type == ItemType.Document)
            _doubtfulCreations.Add(operation.Number);
        // If those others were deleted, the peer may have found nothing, and this is a creation.
        if (!isCreation && operation.IsWrite && values.All(value => value.Creations.Except(Ended(seen)).All(_doubtfulCreations.Contains)))
        {
            operation.Creations = operation.Creations.Add(operation.Number);
            _doubtfulCreations.Add(operation.Number);
        }

        operation.Runs = [.. values.SelectMany(value => value.Runs), operation.Run];
        operation.IsTimely &= seen.All(earlier => earlier.IsTimely);
        if (heads.Length >= MaxVersions || operation.Runs.Count > MaxRuns || operation.Creations.Count > MaxCreations)
            _crowded.Add(operation.Item);
        _history.TryAdd(operation.Item, []);
        _history[operation.Item].Add(operation);
    }

    /// <summary>Adds a copy of a write under a new key. It replaces only that write, and keeps its rank.</summary>
    public Operation Reencrypt(Operation write, int key, int run)
    {
        Operation copy = new(write.Number, write.Kind, write.Item, write.Device, run, write.Seen.Add(write))
        {
            Replaces = [write], Creations = write.Creations, Runs = write.Runs.Add(run), IsTimely = write.IsTimely, Expires = write.Expires,
            Key = key,
        };
        _history[write.Item].Add(copy);
        return copy;
    }

    /// <summary>The versions of an item, or the additions to a counter, that a device must have, and those that it may have.</summary>
    public (Operation[] Must, Operation[] May) Read(Item item, ImmutableHashSet<Operation> known, DateTimeOffset now) =>
        item.Type == ItemType.Counter ? Additions(item, known) : Versions(item, known, now);

    private (Operation[] Must, Operation[] May) Versions(Item item, ImmutableHashSet<Operation> known, DateTimeOffset now)
    {
        Operation[] all = [.. On(item, known)], heads = Heads(all);
        if (heads.Length >= MaxVersions)
            _crowded.Add(item);
        // Any member may delete an expired version, and with it a concurrent edit of the same document.
        HashSet<int> expired = [.. all.Where(write => write.Expires <= now + ClockTolerance).SelectMany(write => write.Creations)];
        expired.UnionWith(Ended(all).Concat(_doubtfulCreations));
        bool isCrowded = _crowded.Contains(item);
        Operation[] may =
            [.. (isCrowded ? heads : Undeleted(heads, all)).Where(write => write.Key >= OldestKey && !(write.Expires <= now - ClockTolerance))];
        return ([.. may.Where(write => !expired.IsSupersetOf(write.Creations) && (!isCrowded || SurvivesCrowd(write, all)))], may);
    }

    private (Operation[] Must, Operation[] May) Additions(Item counter, ImmutableHashSet<Operation> known)
    {
        Operation[] all = [.. On(counter, known)], clearings = [.. all.Where(one => one.Kind == OperationKind.Clear)], may = Heads(all);
        return ([.. may.Where(addition => addition.Key >= OldestKey
            && clearings.All(clearing => addition.Seen.Contains(clearing) || !RestoredDevices.Contains(addition.Device)))], may);
    }

    // The writes and additions that no operation has replaced, deleted or cleared after seeing them.
    private static Operation[] Heads(Operation[] all) =>
        [.. all.Where(one => one.IsWrite || one.Kind == OperationKind.Add).Except(all.SelectMany(one => one.Replaces))];

    // A deletion wins over concurrent edits, but not over a concurrent creation.
    private static Operation[] Undeleted(Operation[] heads, Operation[] all) =>
        Ended(all) is var ended ? [.. heads.Where(write => write.IsWrite && !ended.IsSupersetOf(write.Creations))] : [];

    private static HashSet<int> Ended(Operation[] all) => [.. all.Where(one => one.Kind == OperationKind.Delete).SelectMany(one => one.Creations)];

    // In a crowded item, a version may be lost if it is older than one that was replaced, or if too many outrank it.
    private static bool SurvivesCrowd(Operation write, Operation[] all)
    {
        Operation[] concurrent = [.. all.Where(other => other != write && !write.Seen.Contains(other))];
        int limit = write.Kind == OperationKind.Default ? MaxVersions : MaxVersionsOf(write.Item);
        return concurrent.Count(other => other.IsWrite && other.Rank.CompareTo(write.Rank) > 0) < limit - 1 && concurrent.All(other =>
            write.IsTimely && other.IsTimely && other.Replaces.All(replaced => replaced.Number < write.Number)
            && (other.Kind != OperationKind.Delete || write.Replaces.IsEmpty || write.Item.Type == ItemType.Element));
    }
}
