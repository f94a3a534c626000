using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V020;

/// <summary>Tracks whether members of version 0.2.0 are in the network or may return, which turns compatibility mode on.</summary>
/// <remarks>
/// A replicated note for each such member records when it was last seen, so that members that never meet it also write tombstones. The note is
/// cancelled when the member is upgraded or retired. Version 0.3.0 writes one note without an id, which only an operator can cancel.
/// </remarks>
/// <param name="copies">Makes the entries that such members need.</param>
internal sealed class V020Members(MeshContext mesh, DocumentTable table, StorageMemory memory, V020Copies copies, IActorClock clock)
{
    private const string Label = "legacy-members";
    private const int MaxNotes = 256;

    private static readonly TimeSpan NoteEvery = TimeSpan.FromDays(30);

    private readonly DhtKey _key = DhtKey.Plain(table.Network, Label);
    private readonly SortedSet<ulong> _changed = [];
    private SortedDictionary<string, (EntryHead Head, bool IsActive)>? _notes;      // by item; null after a change
    private bool _wereAny, _isNoting;

    /// <summary>Whether such a member is here, or was within <c>storage.deletions-kept</c> and has been neither upgraded nor retired.</summary>
    public bool AreAny => memory.HasV020Holder || Noted.Any();

    /// <summary>The members that keep compatibility mode on. Null stands for members that version 0.3.0 has seen.</summary>
    public IEnumerable<PeerId?> Members => Noted.Union(Present, StringComparer.Ordinal)
        .Select(item => PeerId.TryParse(item, out PeerId id) ? id : default(PeerId?));

    private IEnumerable<string> Present => memory.Holders.Where(holder => !holder.Value).Select(holder => ItemOf(holder.Key));

    private IEnumerable<string> Noted => Notes.Where(note => note.Value.IsActive && !IsOutdated(note.Value.Head)).Select(note => note.Key);

    private SortedDictionary<string, (EntryHead Head, bool IsActive)> Notes => _notes ??= new(
        table.Entries.PlacesOf(Label, DocumentKind.Note).SelectMany(table.Entries.At)
            .ToDictionary(note => note.Item, note => (note, table.Cache.Find(note)?.Entry.Value.ToString() != "0"), StringComparer.Ordinal),
        StringComparer.Ordinal);

    public static bool IsNote(EntryHead head) =>
        head is { Kind: DocumentKind.Note, Name: Label } && (head.Item.Length == 0 || PeerId.TryParse(head.Item, out _));

    /// <summary>Whether it is a note that is too old to matter.</summary>
    public bool IsOutdated(EntryHead head) => IsNote(head) && AgeOf(head) >= mesh.Settings.Documents.DeletionsKept.TotalMilliseconds;

    /// <summary>Updates the notes and repairs changed places. Called when members change, and periodically.</summary>
    public void Review(Writers writers)
    {
        UpdateNotes(writers);
        bool wereAny = _wereAny;
        _wereAny = AreAny;
        if (_wereAny && !wereAny)
            _changed.UnionWith(table.Entries.All.Where(head => head.Causality is not null).Select(head => head.Place));
        for (; _changed.Count > 0; _changed.Remove(_changed.Min))
            copies.Repair(_changed.Min);
    }

    /// <summary>Declares that all such members have been upgraded or retired, and replies with whether any was noted.</summary>
    /// <exception cref="MeshException">One of them is present, or the notes cannot be written.</exception>
    public void EndCompatibility(Writers writers, Action<object> end)
    {
        if (memory.HasV020Holder)
            throw new MeshException(
                MeshErrors.Conflict,
                $"members of version 0.2.0 are in the network ({string.Join(", ", Present.Take(8))}); upgrade or stop them first");
        if (Noted.ToArray() is { Length: > 0 } noted)
            Write(writers, noted.Select(item => (item, false)), refused => end(refused ?? (object)new StorageProtocol.Changed(Existed: true)));
        else
            end(new StorageProtocol.Changed(Existed: false));
    }

    /// <inheritdoc cref="DocumentReplica.Changed" />
    /// <returns>Whether <see cref="Review"/> is due, and was not before.</returns>
    public bool OnChanged(IReadOnlyList<EntryHead> after)
    {
        if (after is [] or [{ Kind: DocumentKind.Note }] && HaveNotesChanged(after))
            _notes = null;
        bool mayNeedRepair = after is [{ IsRegister: true }, _, ..] or [{ Kind: DocumentKind.Cleared or DocumentKind.Note }];
        if (!mayNeedRepair || !AreAny)
            return false;
        bool isFirst = _changed.Count == 0;
        _changed.Add(after[0].Place);
        return isFirst;
    }

    private static string ItemOf(PeerId member) => member.ToLowerCase().ToString();

    private bool HaveNotesChanged(IReadOnlyList<EntryHead> after) =>
        _notes is not null && (after.Any(IsNote) || _notes.Values.Any(note => !note.Head.IsHeld));

    private double AgeOf(EntryHead note) => (double)clock.UnixTime - note.Time;

    private void UpdateNotes(Writers writers)
    {
        foreach (EntryHead old in Notes.Values.Select(note => note.Head).Where(IsOutdated).ToArray())
            table.Replica.Drop(old);
        // A member without a state directory has a new id at each start. Beyond the limit, the note without an id stands for such members.
        IEnumerable<string> seen = Present.Select(item => Notes.Count < MaxNotes || Notes.ContainsKey(item) ? item : "")
            .Distinct(StringComparer.Ordinal)
            .Where(item => Notes.GetValueOrDefault(item) is not { IsActive: true } note || AgeOf(note.Head) >= NoteEvery.TotalMilliseconds);
        IEnumerable<string> upgraded = Noted.Where(
            item => item == ItemOf(mesh.Self) || (PeerId.TryParse(item, out PeerId id) && memory.Holders.GetValueOrDefault(id)));
        (string, bool)[] changes = [.. seen.Select(item => (item, true)), .. upgraded.Select(item => (item, false))];
        if (_isNoting || changes.Length == 0)
            return;
        try
        {
            _isNoting = true;
            Write(writers, changes, _ => _isNoting = false);
        }
        catch (MeshException)
        {
            _isNoting = false;      // the store is full; the next review tries again
        }
    }

    private void Write(Writers writers, IEnumerable<(string Item, bool IsActive)> notes, Action<MeshProtocol.Refused?> then)
    {
        writers.Entries.Write(Label, [.. notes.Select(note => Make(note.Item, note.IsActive))], deleted: [], then);

        EntryHead Make(string item, bool isActive)
        {
            long afterStored = Notes.GetValueOrDefault(item).Head?.Time + 1 ?? 0;
            return writers.MakeNote(_key, RawJson.From(isActive ? 1 : 0), Math.Max(writers.Run.Now, afterStored), item);
        }
    }
}
