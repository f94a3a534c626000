using System.Buffers.Binary;
using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Caches the views of the entries used in comparisons with released members: all versions, or the one per place that 0.2.0 keeps.</summary>
internal sealed class DocumentViews
{
    // Members that block different owners need a view each; one that was dropped is computed again.
    private const int MaxViews = 32;

    private readonly DocumentTable _table;
    private readonly List<DocumentView> _views = [];
    private readonly HashSet<EntryHead> _withheld = [];

    public DocumentViews(DocumentTable table)
    {
        _table = table;
        table.Replica.Added += Invalidate;
        table.Replica.Dropped += head =>
        {
            _withheld.Remove(head);
            Invalidate(head);
        };
    }

    /// <summary>Raised with a leaf whose offered versions have changed.</summary>
    public event Action<int>? Invalidated;

    /// <summary>Whether a version belongs to one of some owners, which are given as sorted prefixes.</summary>
    public static bool IsOfOwner(EntryHead head, ImmutableArray<ulong> owners) =>
        !owners.IsEmpty && head.Owner is { } owner && owners.BinarySearch(PrefixOf(owner)) >= 0;

    /// <summary>The id prefix that represents an owner in <see cref="DocumentMessage.Without"/>.</summary>
    public static ulong PrefixOf(PeerId owner)
    {
        Span<byte> bytes = stackalloc byte[PeerId.ByteLength];
        owner.CopyTo(bytes);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes);
    }

    /// <param name="isCausal">Whether the member knows causality.</param>
    /// <param name="without">Owners to leave out, sorted.</param>
    public DocumentView For(bool isCausal, ImmutableArray<ulong> without)
    {
        DocumentView view = _views.Find(known => known.IsCausal == isCausal && known.Without.SequenceEqual(without))
            ?? new(_table, isCausal, without, IsOffered);
        _views.Remove(view);
        if (_views.Count == MaxViews)
            _views.RemoveAt(0);
        _views.Add(view);
        return view;
    }

    /// <summary>Hides a version from other members until it is released.</summary>
    public void Withhold(EntryHead head)
    {
        _withheld.Add(head);
        Invalidate(head);
    }

    public void Release(EntryHead head)
    {
        if (_withheld.Remove(head))
            Invalidate(head);
    }

    /// <summary>Whether other members may have a version.</summary>
    public bool IsOffered(EntryHead head) =>
        (head.Kind != DocumentKind.Note || LegacyMembers.IsNote(head) || Custody.IsNote(head) || RetirementNote.IsNote(head)
            || BucketNameNote.IsNote(head))
        && (_withheld.Count == 0 || !_withheld.Contains(head));

    private void Invalidate(EntryHead head)
    {
        foreach (DocumentView view in _views)
            view.Tree.Invalidate(DocumentStore.LeafOf(head.Place));
        Invalidated?.Invoke(DocumentStore.LeafOf(head.Place));
    }
}

/// <summary>The entries that are compared with one kind of member. Valid while one message is handled.</summary>
internal sealed class DocumentView(DocumentTable table, bool isCausal, ImmutableArray<ulong> without, Func<EntryHead, bool> isOffered)
{
    public bool IsCausal => isCausal;

    public ImmutableArray<ulong> Without => without;

    public HashTree Tree => field ??= new(InLeaf);

    public IReadOnlyList<(ulong Number, ulong Version)> InLeaf(int leaf) =>
        [.. HeadsIn(leaf).Select(head => (NumberOf(head), isCausal ? head.Id : head.Fingerprint))];

    /// <summary>The versions with these numbers.</summary>
    public IEnumerable<EntryHead> Find(IEnumerable<ulong> numbers) => numbers.GroupBy(DocumentStore.LeafOf)
        .SelectMany(leaf => HeadsIn(leaf.Key).IntersectBy(leaf, NumberOf));

    /// <summary>Whether a member whose hashes are the same has this version, or does not need it.</summary>
    public bool Includes(EntryHead head) =>
        isOffered(head) && head is not { Kind: DocumentKind.Note, Item.Length: > 0 } && !DocumentViews.IsOfOwner(head, without);

    public ulong NumberOf(EntryHead head) => isCausal ? head.Number : head.Place;

    private IEnumerable<EntryHead> HeadsIn(int leaf)
    {
        IEnumerable<EntryHead> heads = table.Entries.InLeaf(leaf).Where(Includes);
        if (isCausal)
            return heads;
        EntryHead[] winners =
            [.. heads.Where(head => head.IsLegacyKind).GroupBy(head => head.Place).Select(place => VersionRules.LegacyWinner(place)!)];
        ILookup<string, EntryHead> documents = winners.Where(head => head.Parts > 0).ToLookup(head => head.Name, StringComparer.Ordinal);
        return winners.Where(head => head.Kind != DocumentKind.Part || table.ArrivingWith(head) is not null
            || documents[head.Name].Any(document => DocumentParts.Belongs(head, document)));
    }
}
