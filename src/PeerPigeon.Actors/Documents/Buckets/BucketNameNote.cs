using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Keeps a bucket's name in a replicated note, from which members that keep all buckets learn it. It is encrypted like a document.</summary>
internal sealed class BucketNameNote
{
    private const string Label = "bucket";

    private readonly StorageContext _context;
    private readonly DocumentTable _table;
    private readonly Writers _writers;
    private readonly DhtKey _key;
    private EntryHead? _current;
    private bool _isWriting;

    public BucketNameNote(StorageContext context, DocumentTable table, Writers writers)
    {
        _context = context;
        _table = table;
        _writers = writers;
        _key = DhtKey.Plain(table.Network, Label);
        table.Replica.Added += OnAdded;
    }

    private EntryHead? Held => _table.Entries.At(EntryHead.PlaceOf(_key, DocumentKind.Note)) is [var note] ? note : null;

    public static bool IsNote(EntryHead head) => head is { Kind: DocumentKind.Note, Name: Label, Item: "" };

    /// <summary>Whether a received note has the name that belongs to the bucket's id.</summary>
    public bool Accepts(EntryHead head) => IsNote(head) && !_context.Bucket.IsDefault && NameIn(head) is not null;

    /// <summary>Writes the note if it is missing, or encrypted with an earlier network key.</summary>
    public void Refresh()
    {
        if (_current?.IsHeld == true || _isWriting || _context.Bucket is not { IsDefault: false, Name: { } name })
            return;
        EntryHead? held = Held;
        if (held is not null && _table.Cache.Find(held) is { } found && !_table.Encryption.UsesOldKey(found.Entry))
        {
            _current = held;
            return;
        }

        try
        {
            long time = Math.Max(_writers.Run.Now, held?.Time + 1 ?? 0);
            RawJson value = _table.Encryption.Seal(_key, new OpenedEntry(Label, "", RawJson.FromString(name.Value)));
            EntryHead note = _writers.MakeNote(_key, value, time);
            _isWriting = true;
            _writers.Entries.Write(Label, [note], deleted: [], _ => _isWriting = false);
        }
        catch (MeshException)
        {
            _isWriting = false;      // the store is full; the next write tries again
        }
    }

    /// <summary>Makes the next <see cref="Refresh"/> check the note's key again.</summary>
    public void Invalidate() => _current = null;

    private void OnAdded(EntryHead head)
    {
        if (IsNote(head))
            _context.Bucket.Name ??= NameIn(head);
    }

    private BucketName? NameIn(EntryHead note)
    {
        if (_table.Cache.Find(note) is not { } found || _table.Encryption.OpenForMembers(found.Entry) is not { Value.IsAbsent: false } opened)
            return null;
        if (!opened.Value.TryGetString(out string? text) || BucketName.Validate(text) is not null)
            return null;
        BucketName name = BucketName.Parse(text);
        return name.IdIn(_context.Mesh.Ports.Networks?.Find(_table.Home)) == _context.Bucket.Id ? name : null;
    }
}
