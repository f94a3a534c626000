using System.Collections.Immutable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The owners whose documents this peer refuses to store. Each is persisted as a local note entry that is not replicated.</summary>
/// <remarks>The notes are in the default bucket. The instances of the other buckets read them from its instance, their <c>home</c>.</remarks>
internal sealed class BlockedOwners
{
    public const string Label = "blocked";

    private const int MaxOwners = 1024;

    private readonly MeshContext _mesh;
    private readonly DocumentTable _table;
    private readonly Writers _writers;
    private readonly SortedDictionary<PeerIdentity, EntryHead> _notes;
    private readonly BlockedOwners? _home;

    public BlockedOwners(MeshContext mesh, DocumentTable table, Writers writers, BlockedOwners? home)
    {
        _mesh = mesh;
        _table = table;
        _writers = writers;
        _home = home;
        _notes = home?._notes ?? [];
        table.Replica.Added += head => Update(head, isBlocked: true);
        table.Replica.Dropped += head => Update(head, isBlocked: false);
    }

    /// <inheritdoc cref="ISyncHost.Blocked" />
    public ImmutableArray<ulong> Prefixes { get => _home?.Prefixes ?? field; private set; } = [];

    public ImmutableArray<PeerId> Owners { get => _home?.Owners ?? field; private set; } = [];

    public static bool IsNote(EntryHead head) => head is { Kind: DocumentKind.Note, Name: Label };

    public bool Blocks(EntryHead head) => _notes.Count > 0 && head.Owner is { } owner && _notes.ContainsKey(owner);

    /// <summary>Blocks an owner and drops its documents, or unblocks it. Replies with <see cref="Total"/>: the number of dropped documents.</summary>
    /// <exception cref="MeshException">The owner is this peer, or too many owners are blocked.</exception>
    public void Set(Block block, Action<object> end)
    {
        bool isBlocked = _notes.TryGetValue(block.Owner, out EntryHead? note);
        if (isBlocked == block.IsBlocked)
        {
            end(new Total(0));
            return;
        }

        if (note is not null)
        {
            _writers.Entries.Erase(Label, [note], refused => end(refused ?? (object)new Total(0)));
            return;
        }

        if (_mesh.Ports.Key?.Id.SameBytes(block.Owner) == true)
            throw new MeshException(
                MeshErrors.BadPeerId, $"peer {block.Owner} is the local peer, which cannot be blocked; delete its documents instead");
        if (_notes.Count >= MaxOwners)
            throw new MeshException(
                MeshErrors.StoreFull, $"{MaxOwners} owners are blocked, which is the limit; unblock owners whose documents no longer exist");
        // Drop first, because the note may not fit otherwise.
        int dropped = Drop(head => head.Owner?.SameBytes(block.Owner) == true);
        note = _writers.MakeNote(DhtKey.Plain(_table.Network, Label), RawJson.From(1), time: 0, item: block.Name);
        _writers.Entries.Write(Label, [note], deleted: [], refused => end(refused ?? (object)new Total(dropped + Drop(Blocks))));
    }

    /// <summary>Drops any remaining entries of blocked owners.</summary>
    /// <returns>The number of dropped documents.</returns>
    public int Sweep() => _notes.Count == 0 ? 0 : Drop(Blocks);

    private int Drop(Func<EntryHead, bool> isBlocked)
    {
        _table.Abandon(isBlocked);
        EntryHead[] heads = [.. _table.Entries.All.Where(isBlocked)];
        foreach (EntryHead head in heads)
            _table.Replica.Drop(head);
        return heads.Count(head => head is { Kind: DocumentKind.Document, IsDeleted: false });
    }

    private void Update(EntryHead head, bool isBlocked)
    {
        if (!IsNote(head) || !PeerId.TryParse(head.Item, out PeerId owner))
            return;
        if (isBlocked)
            _notes.TryAdd(owner, head);
        else
            _notes.Remove(owner);
        Owners = [.. _notes.Keys.Select(blocked => blocked.Id)];
        Prefixes = [.. Owners.Select(OwnerPrefix.Of).Distinct().Order()];
    }
}
