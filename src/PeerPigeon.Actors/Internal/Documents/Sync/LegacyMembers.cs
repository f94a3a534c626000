using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Keeps members of version 0.2.0 consistent with newer ones. They store one version per entry, chosen by life and time.</summary>
/// <remarks>
/// If they would choose a different version than the causal winner, they get a copy of the winner with a higher life. Every member creates the same
/// copy. A replicated note records when such a member was last seen, so that members that never meet it also write tombstones.
/// </remarks>
/// <param name="mesh">The context of the local mesh.</param>
/// <param name="table">The documents.</param>
/// <param name="memory">Knows the members.</param>
/// <param name="isOffered">Whether others may have a version.</param>
/// <param name="publish">Publishes an entry to the other members.</param>
/// <param name="clock">The time.</param>
internal sealed class LegacyMembers(
    MeshContext mesh, DocumentTable table, StorageMemory memory, Func<EntryHead, bool> isOffered, Action<DocumentEntry> publish, IActorClock clock)
{
    private const string Label = "legacy-members";

    private static readonly TimeSpan NoteEvery = TimeSpan.FromDays(30);

    private readonly DhtKey _key = DhtKey.Plain(table.Network, Label);
    private readonly ulong _place = EntryHead.PlaceOf(DhtKey.Plain(table.Network, Label), DocumentKind.Note);
    private readonly SortedSet<ulong> _changed = [];
    private bool _wereAny, _isNoting;

    /// <summary>Whether such a member is here, or was within <c>storage.deletions-kept</c>.</summary>
    public bool AreAny => memory.HasLegacyHolder || NoteAge < mesh.Settings.Documents.DeletionsKept.TotalMilliseconds;

    private double NoteAge => table.Entries.At(_place) is [var note] ? (double)mesh.Stamp(clock.Now) - note.Time : double.MaxValue;

    public static bool IsNote(EntryHead head) => head is { Kind: DocumentKind.Note, Name: Label, Item: "" };

    /// <summary>Refreshes the note and repairs changed places. Called when members change, and periodically.</summary>
    public void Review(Writers writers)
    {
        if (memory.HasLegacyHolder && !_isNoting && NoteAge >= NoteEvery.TotalMilliseconds)
            WriteNote(writers);
        bool wereAny = _wereAny;
        _wereAny = AreAny;
        if (_wereAny && !wereAny)
            _changed.UnionWith(table.Entries.All.Where(head => head.Causality is not null).Select(head => head.Place));
        for (; _changed.Count > 0; _changed.Remove(_changed.Min))
            Repair(_changed.Min, writers);
    }

    /// <inheritdoc cref="DocumentReplica.Changed" />
    /// <returns>Whether <see cref="Review"/> is due, and was not before.</returns>
    public bool OnChanged(IReadOnlyList<EntryHead> after) =>
        (after is [_, _, ..] or [{ Kind: DocumentKind.Cleared or DocumentKind.Note }]) && after[0].Kind != DocumentKind.Removal && AreAny
        && _changed.Add(after[0].Place) && _changed.Count == 1;

    private void WriteNote(Writers writers)
    {
        try
        {
            EntryHead note = writers.Entries.Make(Label, new(writers.Run.NextWrite(), Clock: 0), () => DocumentEntry.Create(
                _key, RawJson.From(1), mesh.Self, Math.Max(writers.Run.Now, 0), kind: DocumentKind.Note));
            _isNoting = true;
            writers.Entries.Write(Label, [note], deleted: [], _ => _isNoting = false);
        }
        catch (MeshException)
        {
            _isNoting = false;      // the store is full; the next review tries again
        }
    }

    private void Repair(ulong place, Writers writers)
    {
        EntryHead[] held = [.. table.Entries.At(place).Where(isOffered)];
        if (held is [{ Kind: DocumentKind.Cleared } marker])
            DeleteSum(marker);
        else if (held.Length > 1 && held[0].IsLegacyKind && VersionRules.Visible(held) is [var winner, ..]
            && VersionRules.LegacyWinner(held) is { } top && !VersionRules.IsSameWrite(top, winner) && top.Life <= winner.Time)
            Copy(winner, top.Life + 1, writers);
    }

    private void Copy(EntryHead winner, long life, Writers writers)
    {
        bool isOwn = mesh.Ports.Key?.Id.SameBytes(winner.Owner ?? winner.Writer) == true;
        if ((winner.Owner is not null && !isOwn) || table.Cache.Find(winner)?.Entry is not { } entry
            || entry.Value.Utf8.Length > mesh.Settings.Documents.ValueBytes)
            return;
        DocumentEntry copy = DocumentEntry.Create(
            entry.Key, entry.Value, entry.Writer, entry.Time, life, entry.IsPrivate, entry.Kind, entry.Item, entry.Parts, entry.Past);
        EntryHead head = isOwn ? writers.Entries.Make(winner.Name, causality: null, () => copy) : EntryHead.Of(new(copy, RecordProof.Unsigned));
        head.Description = winner.Description;
        Add(head);
    }

    // Version 0.2.0 has no cleared markers. A sum that has grown since it was cleared cannot be corrected for it.
    private void DeleteSum(EntryHead marker)
    {
        DhtKey key = DhtKey.Plain(table.Network, marker.Name);
        if (table.Entries.At(EntryHead.PlaceOf(key, DocumentKind.Counter, marker.Item)) is [{ IsDeleted: false } sum]
            && CounterWrites.IsCleared(sum, marker))
            Add(EntryHead.Of(new(
                DocumentEntry.Create(key, default, sum.Writer, sum.Time, sum.Life, kind: DocumentKind.Counter, item: sum.Item),
                RecordProof.Unsigned)));
    }

    private void Add(EntryHead head)
    {
        DocumentEntry entry = head.Entry!.Entry;
        if (table.Replica.Add(head))
            publish(entry);
    }
}
