using System.Collections.Immutable;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Caches the views of the entries used in comparisons with older members: all versions, or the one per place that 0.2.0 keeps.</summary>
internal sealed class DocumentViews
{
    // Members that block different owners need a view each; one that was dropped is computed again.
    private const int MaxViews = 32;

    private readonly DocumentTable _table;
    private readonly WithheldVersions _withheld;
    private readonly List<DocumentView> _views = [];

    public DocumentViews(DocumentTable table, WithheldVersions withheld)
    {
        _table = table;
        _withheld = withheld;
        withheld.Invalidated += leaf => _views.ForEach(view => view.Tree.Invalidate(leaf));
    }

    /// <summary>Returns the view for one kind of member.</summary>
    /// <param name="isCausal">Whether the member supports causality.</param>
    /// <param name="without">Owners to leave out, sorted.</param>
    public DocumentView For(bool isCausal, ImmutableArray<ulong> without)
    {
        DocumentView view = _views.Find(known => known.IsCausal == isCausal && known.Without.SequenceEqual(without))
            ?? new(_table, isCausal, without, _withheld.IsOffered);
        _views.Remove(view);
        if (_views.Count == MaxViews)
            _views.RemoveAt(0);
        _views.Add(view);
        return view;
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
    public IEnumerable<EntryHead> Find(IEnumerable<ulong> numbers) => numbers.GroupBy(DocumentSlots.LeafOf)
        .SelectMany(leaf => HeadsIn(leaf.Key).IntersectBy(leaf, NumberOf));

    /// <summary>Whether a member whose hashes are the same has this version, or does not need it.</summary>
    public bool Includes(EntryHead head) =>
        isOffered(head) && head is not { Kind: DocumentKind.Note, Item.Length: > 0 } && !OwnerPrefix.IsListed(head, without);

    public ulong NumberOf(EntryHead head) => isCausal ? head.Number : head.Place;

    private IEnumerable<EntryHead> HeadsIn(int leaf)
    {
        IEnumerable<EntryHead> heads = table.Entries.InLeaf(leaf).Where(Includes);
        if (isCausal)
            return heads;
        EntryHead[] winners =
            [.. heads.Where(head => head.IsV020Kind).GroupBy(head => head.Place).Select(place => VersionRules.V020Winner(place)!)];
        ILookup<string, EntryHead> documents = winners.Where(head => head.Parts > 0).ToLookup(head => head.Name, StringComparer.Ordinal);
        return winners.Where(head => head.Kind != DocumentKind.Part || table.ArrivingWith(head) is not null
            || documents[head.Name].Any(document => DocumentParts.Belongs(head, document)));
    }
}
