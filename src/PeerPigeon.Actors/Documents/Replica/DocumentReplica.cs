using System.Globalization;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The replicated state of one network's documents: it merges versions and removals, in whatever order they come.</summary>
internal sealed class DocumentReplica(Capacity capacity)
{
    /// <summary>The label of the key under which removals are stored.</summary>
    public const string Removals = "removals";

    // Places with versions stripped of causality, which their owner's removals may delete without naming them.
    private readonly SortedSet<(PeerIdentity Owner, ulong Place)> _stripped = [];

    /// <summary>Raised for each removed version, before <see cref="Added"/> for the one that replaces it.</summary>
    public event Action<EntryHead>? Dropped;

    public event Action<EntryHead>? Added;

    /// <summary>Raised after the versions of a place have changed, with those before and after.</summary>
    public event Action<IReadOnlyList<EntryHead>, IReadOnlyList<EntryHead>>? Changed;

    public EntryTable Table { get; } = new();

    public Origins Origins { get; } = new();

    public Capacity Capacity => capacity;

    /// <inheritdoc cref="QueueKey.LimitFor" />
    public Func<EntryHead, long> QueueLimit { get; init; } = static _ => 0;

    public bool IsHalfFull => capacity.IsHalfFull;

    /// <summary>The item under which the removals of a replica's origins are stored.</summary>
    public static string ItemOf(ulong replica) => replica.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Whether an entry is one that a peer of this version can have written.</summary>
    public static bool IsWellFormed(EntryHead head, DhtKey key) => head.Kind switch
    {
        DocumentKind.Removal => head is { Causality.Origins.IsEmpty: true, Ended: not null, IsFrozen: false } && NamesReplica(head, key),
        DocumentKind.Cleared or DocumentKind.Note => head is { Causality: not null, IsDeleted: false },
        DocumentKind.Part => head.Causality is null,
        _ => head.Causality is null || head is { IsDeleted: false, IsFrozen: false, Causality.Origins.IsEmpty: false },
    };

    /// <summary>The values of a place, the winner first.</summary>
    public IReadOnlyList<EntryHead> Visible(ulong place) => VersionRules.Visible(Table.At(place));

    /// <summary>Returns the versions that an incoming version would replace, without changing anything.</summary>
    /// <returns>Null if it would not be kept.</returns>
    public IReadOnlyList<EntryHead>? Replaces(EntryHead incoming)
    {
        IReadOnlyList<EntryHead> held = Table.At(incoming.Place);
        // Places and ids are hashes. If two names ever hash to the same place, the stored entry stays, as it does for a duplicate id.
        if (held.Any(version => version.Id == incoming.Id || version.Name != incoming.Name || version.Kind != incoming.Kind))
            return null;
        IReadOnlyList<EntryHead> kept = VersionRules.Keep([.. held, incoming], Origins);
        return kept.Contains(incoming) ? [.. held.Except(kept)] : null;
    }

    /// <inheritdoc cref="Origins.WouldEnd" />
    public bool WouldEnd(EntryHead removal) => Origins.WouldEnd(removal, ReplicaOf(removal)!.Value);

    /// <summary>Merges a version, whether there is room or not.</summary>
    /// <returns>Whether it is kept.</returns>
    public bool Add(EntryHead incoming)
    {
        if (Replaces(incoming) is not { } replaced)
            return false;
        Change(incoming.Place, replaced, incoming);
        if (incoming.Kind != DocumentKind.Removal)
            return true;
        IEnumerable<ulong> stripped = incoming.Owner is { } owner && !Origins.HasRemovalSince(owner, incoming.Time)
            ? _stripped.GetViewBetween((owner, 0), (owner, ulong.MaxValue)).Select(entry => entry.Place)
            : [];
        foreach (ulong place in Origins.End(incoming, ReplicaOf(incoming)!.Value).Concat(stripped).ToArray())
        {
            IReadOnlyList<EntryHead> held = Table.At(place);
            if (held.Except(VersionRules.Keep(held, Origins)).ToArray() is { Length: > 0 } dead)
                Change(place, dead, added: null);
        }

        return true;
    }

    /// <summary>Drops a version locally. This is not a deletion: other members keep it.</summary>
    public void Drop(EntryHead head)
    {
        if (head.IsHeld)
            Change(head.Place, [head], added: null);
    }

    /// <summary>Whether entries fit. They always do if they are no larger than the entries they replace.</summary>
    /// <param name="replaced">The entries they replace.</param>
    /// <param name="reserved">Bytes reserved elsewhere.</param>
    /// <param name="isOwn">Whether they are a local write.</param>
    public bool HasRoom(IReadOnlyCollection<EntryHead> incoming, IReadOnlyCollection<EntryHead> replaced, long reserved = 0, bool isOwn = false)
    {
        int more = incoming.Count(head => !head.IsDeletion) - replaced.Count(head => !head.IsDeletion);
        long bytes = incoming.Sum(head => (long)head.Size) - replaced.Sum(head => (long)head.Size);
        if (incoming.FirstOrDefault(head => head.IsQueued) is { } queued)
            return bytes <= 0 || Table.QueueBytes + capacity.Whole.Former.QueueBytes + reserved + bytes <= QueueLimit(queued);
        return capacity.Allows(more, bytes <= 0 ? 0 : reserved + bytes, incoming.All(head => head.IsDeletion), isOwn);
    }

    private static bool NamesReplica(EntryHead removal, DhtKey key) =>
        key.Label == Removals && ReplicaOf(removal) is { } replica && removal.Item == ItemOf(replica);

    private static ulong? ReplicaOf(EntryHead removal) =>
        ulong.TryParse(removal.Item, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong replica) ? replica : null;

    private void Change(ulong place, IReadOnlyList<EntryHead> dropped, EntryHead? added)
    {
        IReadOnlyList<EntryHead> before = Table.At(place);
        foreach (EntryHead head in dropped)
        {
            Table.Remove(head);
            capacity.Count(head, -1);
            Dropped?.Invoke(head);
        }

        if (added is not null)
        {
            Table.Add(added);
            capacity.Count(added, 1);
            Added?.Invoke(added);
        }

        IReadOnlyList<EntryHead> after = Table.At(place);
        Origins.Move(before, after);
        if (before.Concat(after).FirstOrDefault(head => head.IsStripped) is { Owner: { } owner })
        {
            if (after.Any(head => head.IsStripped))
                _stripped.Add((owner, place));
            else
                _stripped.Remove((owner, place));
        }

        Changed?.Invoke(before, after);
    }
}
