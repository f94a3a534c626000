using PeerPigeon.Actors.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Stores the entries of the <see cref="AddressBook"/> as notes among the documents.</summary>
internal sealed class AddressNotes(QueueContext context)
{
    private readonly Dictionary<string, DocumentSlot[]> _slots = new(StringComparer.Ordinal);
    private Batch? _open, _running;
    private long _revision;

    /// <summary>Raised with the error of each failed commit.</summary>
    public event Action<string>? Failed;

    public bool IsCommitting => _running is not null;

    private DocumentEncryption Encryption => field ??= new(context.Mesh, context.Network);

    private RunClock Run => field ??= new(context.Clock, context.Mesh.Ports.NewRandom());

    /// <summary>The stored form of a name, which is a keyed hash in a private network.</summary>
    public string ItemOf(string name) => Encryption.HideItem(name);

    /// <returns>The latest version of each note.</returns>
    public List<DocumentEntry> Restore(IEnumerable<DocumentEntry> notes)
    {
        List<DocumentEntry> latest = [];
        foreach (IGrouping<string, DocumentEntry> versions in notes.GroupBy(note => note.Item, StringComparer.Ordinal))
        {
            _slots[versions.Key] = [.. versions.Select(note => note.Slot)];
            latest.Add(versions.MaxBy(note => note.Time)!);
            _revision = Math.Max(_revision, latest[^1].Time);
        }

        return latest;
    }

    /// <summary>Writes a note, or erases it if the value is absent. Calls back with null when that is on the disk, or with the error.</summary>
    public void Write(string item, RawJson value, Action<string?> then)
    {
        _open ??= new();
        _open.Values[item] = value;
        _open.Callbacks.Add(then);
        Commit();
    }

    /// <summary>Calls back when all earlier writes are on the disk or have failed.</summary>
    public void AfterCommit(Action then)
    {
        if ((_open ?? _running) is { } last)
            last.Callbacks.Add(_ => then());
        else
            then();
    }

    private void Commit()
    {
        if (_running is not null || _open is not { } batch)
            return;
        _running = batch;
        _open = null;
        StoredEntry[] written = [.. batch.Values.Where(note => !note.Value.IsAbsent).Select(note => RowOf(note.Key, note.Value))];
        IEnumerable<StoredEntry> erased = batch.Values.Keys.SelectMany(item => _slots.GetValueOrDefault(item, []))
            .Select(slot => new StoredEntry(slot, Entry: null, IsPending: false));
        context.Await(
            context.Mesh.Ports.Documents.WriteAsync(context.Network, [.. erased, .. written]), error => OnCommitted(batch, written, error),
            error => OnCommitted(batch, written, error));
    }

    private void OnCommitted(Batch batch, StoredEntry[] written, string? error)
    {
        _running = null;
        if (error is null)
        {
            foreach (string item in batch.Values.Keys)
                _slots.Remove(item);
            foreach (StoredEntry row in written)
                _slots[row.Slot.Item] = [row.Slot];
        }
        else
        {
            Failed?.Invoke(error);
        }

        batch.Callbacks.ForEach(then => then(error));
        Commit();
    }

    private StoredEntry RowOf(string item, RawJson value)
    {
        _revision++;
        DhtKey key = DhtKey.Plain(context.Network, QueueKey.AddressLabel);
        DocumentEntry note = DocumentEntry.Create(key, value, context.Mesh.Self, time: _revision, kind: DocumentKind.Note, item: item);
        EntryHead head = OwnEntries.Sign(context.Mesh, note.With(signature: null, new Causality(Run.NextWrite(), Clock: 0)));
        return new(head.SlotIn(context.Network), head.Entry, IsPending: false) { Index = new EntryIndex(Encryption).Encode(head) };
    }

    private sealed class Batch
    {
        public Dictionary<string, RawJson> Values { get; } = new(StringComparer.Ordinal);

        public List<Action<string?>> Callbacks { get; } = [];
    }
}
